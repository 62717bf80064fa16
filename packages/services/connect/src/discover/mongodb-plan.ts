/** Plans MongoDB connectors, treating collections as tables. */
import { createClient, loadDriver, parseUri } from '../connectors/mongodb/connection.ts'
import { listCollections, NO_REPLICA_SET_CODE } from '../connectors/mongodb/source.ts'
import { ConfigError } from '../errors.ts'
import { type Plan, type PlanOptions, safeName, textConverterProps } from './plan.ts'
import { selectTables } from './select-tables.ts'

const CONNECTOR_PACKAGE = 'com.mongodb.kafka.connect'

export async function planForMongoDb(uri: string, { topics, tables, formats }: PlanOptions): Promise<readonly Plan[]> {
  const { database } = parseUri(uri)
  if (database === '') throw new ConfigError('include the database in the address: mongodb://HOST/DATABASE')
  const { collections, isReplicaSet } = await inspectDatabase(uri)
  const common = { 'connection.uri': uri, database }
  if (topics.length > 0) {
    if (tables.length > 0 && tables.length !== topics.length) {
      throw new ConfigError('specify one collection for each topic, in the same order')
    }
    return topics.map((topic, index) => ({
      name: safeName(`${topic}-to-${database}`),
      topics: [],
      summary: [
        `topic ${topic} → collection ${tables[index] ?? topic}   a document for each record. A record with an _id replaces its document`,
      ],
      config: {
        'connector.class': `${CONNECTOR_PACKAGE}.MongoSinkConnector`,
        ...common,
        ...textConverterProps(formats?.get(topic)),
        collection: tables[index] ?? topic,
        topics: topic,
        // A record that is written again after a crash gets the same id.
        'document.id.strategy': `${CONNECTOR_PACKAGE}.sink.processor.id.strategy.KafkaMetaDataStrategy`,
      },
    }))
  }
  if (!isReplicaSet) throw new ConfigError(NO_REPLICA_SET_CODE)
  return selectTables(
    collections.map((name) => ({ name, isReadable: true })),
    tables,
    database,
  ).map(({ name }) => {
    const topic = safeName(`${database}.${name}`)
    return {
      name: topic,
      topics: [topic],
      summary: [
        `collection ${name} → topic ${topic}   all documents, and then every change. A deleted document is a record without a value`,
      ],
      config: {
        'connector.class': `${CONNECTOR_PACKAGE}.MongoSourceConnector`,
        ...common,
        ...textConverterProps(undefined),
        collection: name,
        ...(topic === `${database}.${name}` ? {} : { 'topic.namespace.map': JSON.stringify({ '*': topic }) }),
        'startup.mode': 'copy_existing',
        'publish.full.document.only': 'true',
        'publish.full.document.only.tombstone.on.delete': 'true',
        'output.json.formatter': `${CONNECTOR_PACKAGE}.source.json.formatter.SimplifiedJson`,
      },
    }
  })
}

async function inspectDatabase(
  uri: string,
): Promise<{ readonly collections: readonly string[]; readonly isReplicaSet: boolean }> {
  const { servers, database } = parseUri(uri)
  const driver = await loadDriver()
  try {
    const client = await createClient(driver, uri)
    try {
      const hello = await client.db('admin').command({ hello: 1 })
      return { collections: await listCollections(client, database), isReplicaSet: 'operationTime' in hello }
    } finally {
      await client.close()
    }
  } catch (error) {
    throw new ConfigError(
      `cannot connect to ${servers}: ${(error as Error).message}. Start the server, or correct the address, username or password`,
    )
  }
}
