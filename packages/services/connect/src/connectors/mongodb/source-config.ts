import { boolean, type ConfigKey, className, int, long, string } from '../../config/key.ts'
import type { ConfigDefOf } from '../../config/read.ts'
import { uriSetting } from './connection.ts'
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

const jsonSetting = (doc: string, start: '[' | '{'): ConfigKey<string> =>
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

const formatSetting = (what: string): ConfigKey<string> =>
  string(`The format of ${what}: JSON strings or BSON bytes.`, { default: 'json', oneOf: ['json', 'bson'] })

const FORMATTER_CLASSES = FORMATTERS.map((name) => `com.mongodb.kafka.connect.source.json.formatter.${name}`)

export const mongoSourceConfig: ConfigDefOf<MongoSourceConfig> = {
  'connection.uri': uriSetting,
  database: string('The database to watch. Default: all.', { default: '' }),
  collection: string('The collection to watch. Default: all.', { default: '' }),
  pipeline: jsonSetting(
    'Aggregation stages that filter or modify change events, such as `[{"$match": {"operationType": "insert"}}]`.',
    '[',
  ),
  'topic.prefix': string('The topic name prefix, which precedes the database and collection names.', {
    default: '',
  }),
  'topic.suffix': string('The topic name suffix.', { default: '' }),
  'topic.separator': string('The separator between the parts of a topic name.', { default: '.' }),
  'topic.namespace.map': jsonSetting(
    'Maps databases and collections to topic names, such as `{"shop.orders": "orders"}`.',
    '{',
  ),
  'startup.mode': string('With `copy_existing`, the connector copies existing documents before streaming changes.', {
    default: 'latest',
    oneOf: ['', 'latest', 'copy_existing'],
  }),
  'copy.existing': boolean('The legacy form of `startup.mode=copy_existing`.', { default: false, importance: 'LOW' }),
  'startup.mode.copy.existing.pipeline': jsonSetting('Aggregation stages that select the documents to copy.', '['),
  'startup.mode.copy.existing.namespace.regex': string(
    'A pattern for the collections to copy, matched against `DATABASE.COLLECTION`.',
    {
      default: '',
    },
  ),
  'copy.existing.pipeline': jsonSetting('The legacy name of `startup.mode.copy.existing.pipeline`.', '['),
  'copy.existing.namespace.regex': string('The legacy name of `startup.mode.copy.existing.namespace.regex`.', {
    default: '',
  }),
  'change.stream.full.document': string('Whether update events include the full document.', {
    default: '',
    oneOf: ['', 'default', 'updateLookup', 'whenAvailable', 'required'],
  }),
  'change.stream.full.document.before.change': string(
    'Whether events include the document as it was before the change.',
    {
      default: '',
      oneOf: ['', 'off', 'whenAvailable', 'required'],
    },
  ),
  'change.stream.document.key.as.key': boolean(
    'Whether to use the document key as the record key, instead of the event id. With `copy_existing`, it omits the shard key, so `_id` must be unique across shards.',
    {
      default: true,
    },
  ),
  'publish.full.document.only': boolean('Whether to publish only the document instead of the entire change event.', {
    default: false,
  }),
  'publish.full.document.only.tombstone.on.delete': boolean(
    'Whether to publish a tombstone when a document is deleted.',
    {
      default: false,
    },
  ),
  'output.format.key': formatSetting('keys'),
  'output.format.value': formatSetting('values'),
  'output.json.formatter': className('How JSON represents types such as dates and ids.', {
    default: FORMATTER_CLASSES[0]!,
    oneOf: FORMATTER_CLASSES,
  }),
  'poll.max.batch.size': int('The number of documents to read per batch.', { default: 1000 }),
  'poll.await.time.ms': long('How long the server waits for the next change before it responds.', {
    default: 5000,
  }),
  'offset.partition.name': string('The name of the stored offset. With a new name, the connector starts over.', {
    default: '',
  }),
}

/** The keys of `topic.namespace.map` are names. Patterns are not supported. */
export function validateMongoSourceConfig(config: MongoSourceConfig): Readonly<Record<string, string>> {
  if (config.database === '' && config.collection !== '') {
    return { database: 'A database is required when a collection is set' }
  }
  if (!Object.keys(parseNamespaceMap(config)).some((name) => name.startsWith('/'))) return {}
  return { 'topic.namespace.map': 'Ottla does not support patterns here. Use the transformation RegexRouter' }
}

export function copiesExisting(config: MongoSourceConfig): boolean {
  return config['startup.mode'] === 'copy_existing' || config['copy.existing']
}

export function parseNamespaceMap(config: MongoSourceConfig): Readonly<Record<string, string>> {
  return JSON.parse(config['topic.namespace.map'].trim() || '{}') as Record<string, string>
}
