import { boolean, type ConfigKey, className, int, long, string } from '../../config/key.ts'
import type { ConfigDefOf } from '../../config/read.ts'
import { uriKey } from './connection.ts'
import { FORMATTERS } from './json.ts'

export interface MongoSourceConfig {
  readonly 'connection.uri': string
  readonly database: string
  readonly collection: string
  readonly pipeline: string
  readonly 'topic.prefix': string
  readonly 'topic.suffix': string
  readonly 'topic.separator': string
  readonly 'topic.namespace.map': string
  readonly 'startup.mode': string
  readonly 'copy.existing': boolean
  readonly 'startup.mode.copy.existing.pipeline': string
  readonly 'startup.mode.copy.existing.namespace.regex': string
  readonly 'copy.existing.pipeline': string
  readonly 'copy.existing.namespace.regex': string
  readonly 'change.stream.full.document': string
  readonly 'change.stream.full.document.before.change': string
  readonly 'change.stream.document.key.as.key': boolean
  readonly 'publish.full.document.only': boolean
  readonly 'publish.full.document.only.tombstone.on.delete': boolean
  readonly 'output.format.key': string
  readonly 'output.format.value': string
  readonly 'output.json.formatter': string
  readonly 'poll.max.batch.size': number
  readonly 'poll.await.time.ms': number
  readonly 'offset.partition.name': string
}

const json = (doc: string, start: '[' | '{'): ConfigKey<string> =>
  string(doc, {
    default: '',
    check: (value: string) => {
      if (value.trim() === '') return null
      try {
        JSON.parse(value)
      } catch (error) {
        return `Must be JSON, with double quotes around names: ${(error as Error).message}`
      }
      return value.trim().startsWith(start) ? null : `Must begin with ${start}`
    },
  })

const format = (what: string): ConfigKey<string> =>
  string(`The form of ${what}: a string with JSON, or bytes with BSON.`, { default: 'json', oneOf: ['json', 'bson'] })

const FORMATTER_CLASSES = FORMATTERS.map((name) => `com.mongodb.kafka.connect.source.json.formatter.${name}`)

export const mongoSourceConfig: ConfigDefOf<MongoSourceConfig> = {
  'connection.uri': uriKey,
  database: string('The database to follow. Default: all.', { default: '' }),
  collection: string('The collection to follow. Default: all.', { default: '' }),
  pipeline: json('Stages that filter or change the events, such as `[{"$match": {"operationType": "insert"}}]`.', '['),
  'topic.prefix': string('The first part of the names of topics. The database and the collection follow.', {
    default: '',
  }),
  'topic.suffix': string('The last part of the names of topics.', { default: '' }),
  'topic.separator': string('The separator between these parts.', { default: '.' }),
  'topic.namespace.map': json('Other names for databases and collections, such as `{"shop.orders": "orders"}`.', '{'),
  'startup.mode': string('`copy_existing`: the connector first sends the documents that are there.', {
    default: 'latest',
    oneOf: ['', 'latest', 'copy_existing'],
  }),
  'copy.existing': boolean('The legacy form of `startup.mode=copy_existing`.', { default: false, importance: 'LOW' }),
  'startup.mode.copy.existing.pipeline': json('Stages that choose the documents to copy.', '['),
  'startup.mode.copy.existing.namespace.regex': string('A pattern for the collections to copy, with their database.', {
    default: '',
  }),
  'copy.existing.pipeline': json('The legacy name of `startup.mode.copy.existing.pipeline`.', '['),
  'copy.existing.namespace.regex': string('The legacy name of `startup.mode.copy.existing.namespace.regex`.', {
    default: '',
  }),
  'change.stream.full.document': string('Whether the event of an update has the whole document.', {
    default: '',
    oneOf: ['', 'default', 'updateLookup', 'whenAvailable', 'required'],
  }),
  'change.stream.full.document.before.change': string('Whether an event has the earlier document.', {
    default: '',
    oneOf: ['', 'off', 'whenAvailable', 'required'],
  }),
  'change.stream.document.key.as.key': boolean('Whether the key is that of the document, and not that of the event.', {
    default: true,
  }),
  'publish.full.document.only': boolean('Whether the value is the document, and not the whole event.', {
    default: false,
  }),
  'publish.full.document.only.tombstone.on.delete': boolean('Whether a deleted document is a tombstone.', {
    default: false,
  }),
  'output.format.key': format('keys'),
  'output.format.value': format('values'),
  'output.json.formatter': className('How JSON shows types such as dates and ids.', {
    default: FORMATTER_CLASSES[0]!,
    oneOf: FORMATTER_CLASSES,
  }),
  'poll.max.batch.size': int('The number of documents to read per batch.', { default: 1000 }),
  'poll.await.time.ms': long('The time that the server waits for the next change before it responds.', {
    default: 5000,
  }),
  'offset.partition.name': string('The name of the stored offset. With a new name, the connector starts over.', {
    default: '',
  }),
}

/** The keys of `topic.namespace.map` are names. Patterns are not supported. */
export function validateMongoSourceConfig(config: MongoSourceConfig): Readonly<Record<string, string>> {
  if (config.database === '' && config.collection !== '') return { database: 'Name the database of the collection' }
  if (!Object.keys(parseNamespaceMap(config)).some((name) => name.startsWith('/'))) return {}
  return { 'topic.namespace.map': 'Ottla does not support patterns here. Use the transformation RegexRouter' }
}

export function parseNamespaceMap(config: MongoSourceConfig): Readonly<Record<string, string>> {
  return JSON.parse(config['topic.namespace.map'].trim() || '{}') as Record<string, string>
}
