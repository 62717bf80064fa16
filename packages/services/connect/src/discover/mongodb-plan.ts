/** Plans MongoDB connectors, treating collections as tables. */
import { clientOf, loadDriver, partsOf } from '../connectors/mongodb/connection.ts'
import { collectionsOf, NO_REPLICA_SET } from '../connectors/mongodb/source.ts'
import { ConfigError } from '../errors.ts'
import { chosen } from './chosen.ts'
import { asText, type Plan, safeName, type Wishes } from './plan.ts'

const CONNECTOR = 'com.mongodb.kafka.connect'

export async function planForMongoDb(uri: string, { topics, tables, formats }: Wishes): Promise<readonly Plan[]> {
  const { database } = partsOf(uri)
  if (database === '') throw new ConfigError('name the database in the address: mongodb://HOST/DATABASE')
  const { collections, isReplicaSet } = await factsOf(uri)
  const common = { 'connection.uri': uri, database }
  if (topics.length > 0) {
    if (tables.length > 0 && tables.length !== topics.length)
      throw new ConfigError('name one collection for each topic, in the same order')
    return topics.map((topic, at) => ({
      name: safeName(`${topic}-to-${database}`),
      topics: [],
      says: [
        `topic ${topic} → collection ${tables[at] ?? topic}   a document for each record. A record with an _id replaces its document`,
      ],
      config: {
        'connector.class': `${CONNECTOR}.MongoSinkConnector`,
        ...common,
        ...asText(formats?.get(topic)),
        collection: tables[at] ?? topic,
        topics: topic,
        // A record that is written again after a crash gets the same id.
        'document.id.strategy': `${CONNECTOR}.sink.processor.id.strategy.KafkaMetaDataStrategy`,
      },
    }))
  }
  if (!isReplicaSet) throw new ConfigError(NO_REPLICA_SET)
  return chosen(
    collections.map((name) => ({ name, isReadable: true })),
    tables,
    database,
  ).map(({ name }) => {
    const topic = safeName(`${database}.${name}`)
    return {
      name: topic,
      topics: [topic],
      says: [
        `collection ${name} → topic ${topic}   all documents, and then every change. A deleted document is a record without a value`,
      ],
      config: {
        'connector.class': `${CONNECTOR}.MongoSourceConnector`,
        ...common,
        ...asText(undefined),
        collection: name,
        ...(topic === `${database}.${name}` ? {} : { 'topic.namespace.map': JSON.stringify({ '*': topic }) }),
        'startup.mode': 'copy_existing',
        'publish.full.document.only': 'true',
        'publish.full.document.only.tombstone.on.delete': 'true',
        'output.json.formatter': `${CONNECTOR}.source.json.formatter.SimplifiedJson`,
      },
    }
  })
}

async function factsOf(
  uri: string,
): Promise<{ readonly collections: readonly string[]; readonly isReplicaSet: boolean }> {
  const { servers, database } = partsOf(uri)
  const driver = await loadDriver()
  try {
    const client = clientOf(driver, uri)
    try {
      const hello = await client.db('admin').command({ hello: 1 })
      return { collections: await collectionsOf(client, database), isReplicaSet: 'operationTime' in hello }
    } finally {
      await client.close()
    }
  } catch (error) {
    throw new ConfigError(
      `${servers} cannot be used: ${(error as Error).message}. Start the server, or correct the address, the name or the password`,
    )
  }
}
