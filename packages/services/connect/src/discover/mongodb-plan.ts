/** Plans MongoDB connectors, treating collections as tables. */

import { createClient, loadDriver, parseUri } from '../connectors/mongodb/connection.ts'
import { listCollections, NO_REPLICA_SET_CODE } from '../connectors/mongodb/source.ts'
import { ConfigError } from '../errors.ts'
import { hasSchemas, type Plan, type PlanOptions, safeName, textConverterProps } from './plan.ts'
import { describeRows, keyColumnsOf, rowFormatOf, rowProps, tableCopyProps } from './rows.ts'
import { selectTables } from './select-tables.ts'
import { COMPACTED_TOPIC_PROPS } from './source-topics.ts'
import type { WriteStrategy } from './write-strategy.ts'

const CONNECTOR_PACKAGE = 'com.mongodb.kafka.connect'

export async function planForMongoDb(uri: string, options: PlanOptions): Promise<readonly Plan[]> {
  const { topics, tables } = options
  const { servers, database } = parseUri(uri)
  if (database === '') throw new ConfigError('include the database in the address: mongodb://HOST/DATABASE')
  const { collections, isReplicaSet } = await inspectDatabase(uri)
  const common = { 'connection.uri': uri, database }
  if (topics.length > 0) {
    if (tables.length > 0 && tables.length !== topics.length) {
      throw new ConfigError('specify one collection for each topic, in the same order')
    }
    return topics.map((topic, index) => {
      const collection = tables[index] ?? topic
      const { summary, settings } = chooseDocumentStrategy(topic, options)
      return {
        name: safeName(`${topic}-to-${database}`),
        topics: [],
        summary: [`topic ${topic} → collection ${collection}   ${summary}`],
        config: {
          'connector.class': `${CONNECTOR_PACKAGE}.MongoSinkConnector`,
          ...common,
          collection,
          topics: topic,
          ...tableCopyProps(topic, options),
          'ottla.target.address': `${servers}/${database}`,
          ...settings,
        },
      }
    })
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
        `collection ${name} → topic ${topic}   all documents, and then every change. The topic is compacted, and a tombstone deletes a document. Dropping the collection deletes nothing`,
      ],
      config: {
        'connector.class': `${CONNECTOR_PACKAGE}.MongoSourceConnector`,
        ...common,
        ...textConverterProps(undefined),
        collection: name,
        ...(topic === `${database}.${name}` ? {} : { 'topic.namespace.map': JSON.stringify({ '*': topic }) }),
        ...COMPACTED_TOPIC_PROPS,
        'startup.mode': 'copy_existing',
        'publish.full.document.only': 'true',
        'publish.full.document.only.tombstone.on.delete': 'true',
        'output.json.formatter': `${CONNECTOR_PACKAGE}.source.json.formatter.SimplifiedJson`,
      },
    }
  })
}

function chooseDocumentStrategy(topic: string, options: PlanOptions): WriteStrategy {
  const strategies = `${CONNECTOR_PACKAGE}.sink.processor.id.strategy`
  // A record that is written again after a crash gets the same id.
  const idFromOffset = { 'document.id.strategy': `${strategies}.KafkaMetaDataStrategy` }
  const format = options.formats?.get(topic)
  // A captured collection is in Extended JSON, which only the sink itself can parse.
  const isCollection = format?.isKeyNamed === true && format.keyFields.join() === '_id' && !hasSchemas(format.key)
  const rows = isCollection ? null : rowFormatOf(topic, options)
  if (rows === null) {
    return {
      summary: `a document for each record. A record with an _id replaces its document. ${isCollection ? 'A tombstone deletes it' : 'Tombstones are skipped'}`,
      settings: { ...textConverterProps(format), ...idFromOffset, 'delete.on.null.values': String(isCollection) },
    }
  }
  const isKeyedById = keyColumnsOf(rows).join() === '_id'
  if (rows.kind === 'table' && rows.valueFields.includes('_id') && !rows.keyFields.includes('_id')) {
    throw new ConfigError(
      `cannot copy topic ${topic}: its key would overwrite its column _id. Rename the column in a query, or if it is the key, add --key-fields _id`,
    )
  }
  const idFromKey = {
    'document.id.strategy': `${strategies}.${isKeyedById ? 'ProvidedInKey' : 'FullKey'}Strategy`,
    'document.id.strategy.overwrite.existing': 'true',
    'delete.on.null.values': 'true',
  }
  return {
    summary: describeRows(rows, 'document'),
    settings: { ...(rows.kind === 'table' ? idFromKey : idFromOffset), ...rowProps(rows, { 'logical.types': 'text' }) },
  }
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
