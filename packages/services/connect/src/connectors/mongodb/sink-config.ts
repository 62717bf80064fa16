import { boolean, type ConfigKey, className, list, string } from '../../config/key.ts'
import { type ConfigDefOf, type Props, readConfig, withPrefix } from '../../config/read.ts'
import { uriSetting } from './connection.ts'

export interface MongoSinkConfig {
  readonly 'connection.uri': string
  readonly database: string
  readonly collection: string
  readonly 'document.id.strategy': string
  readonly 'document.id.strategy.overwrite.existing': boolean
  readonly 'document.id.strategy.partial.value.projection.type': string
  readonly 'document.id.strategy.partial.value.projection.list': readonly string[]
  readonly 'writemodel.strategy': string
  readonly 'delete.on.null.values': boolean
  readonly 'change.data.capture.handler': string
}

const SINK_PACKAGE = 'com.mongodb.kafka.connect.sink'

/** The first class is the default. */
function choiceSetting(doc: string, space: string, names: readonly string[]): ConfigKey<string> {
  const classes = names.map((name) => `${SINK_PACKAGE}.${space}.${name}Strategy`)
  return className(doc, { default: classes[0]!, oneOf: classes })
}

/** Extracts the short name of a strategy class: `FullKey` from `….FullKeyStrategy`. */
export const strategyShortName = (name: string): string => /(\w+)Strategy$/.exec(name)![1]!

export const mongoSinkConfig: ConfigDefOf<MongoSinkConfig> = {
  'connection.uri': uriSetting,
  database: string('The database to write to.'),
  collection: string('The collection to write to. Default: the topic name.', { default: '' }),
  'document.id.strategy': choiceSetting('Where the `_id` of a document comes from.', 'processor.id.strategy', [
    'BsonOid',
    'Uuid',
    'KafkaMetaData',
    'FullKey',
    'ProvidedInKey',
    'ProvidedInValue',
    'PartialValue',
  ]),
  'document.id.strategy.overwrite.existing': boolean(
    'Whether the id strategy overwrites an existing `_id` in the record value.',
    {
      default: false,
    },
  ),
  'document.id.strategy.partial.value.projection.type': string(
    'Whether the projection list names the fields to include in the id or to exclude from it.',
    {
      default: 'AllowList',
      oneOf: ['AllowList', 'allowlist', 'BlockList', 'blocklist'],
    },
  ),
  'document.id.strategy.partial.value.projection.list': list('The fields for PartialValueStrategy.', {
    default: [],
    check: (names: readonly string[]) =>
      /[.*]/.test(names.join()) ? 'Only plain field names are supported, without . or *' : null,
  }),
  'writemodel.strategy': choiceSetting('How each record is applied to its document.', 'writemodel.strategy', [
    'DefaultWriteModel',
    'ReplaceOneDefault',
    'InsertOneDefault',
    'UpdateOneDefault',
    'UpdateOneTimestamps',
    'ReplaceOneBusinessKey',
  ]),
  'delete.on.null.values': boolean('Whether a tombstone deletes the document identified by its key.', {
    default: false,
  }),
  'change.data.capture.handler': className(
    'The handler to use if the records are change events from MongoSourceConnector.',
    {
      default: '',
      oneOf: ['', `${SINK_PACKAGE}.cdc.mongodb.ChangeStreamHandler`],
    },
  ),
}

/** `topic.override.TOPIC.SETTING` changes a setting for one topic. Throws a ConfigError. */
export function configOfTopic(props: Props, topic: string): MongoSinkConfig {
  return readConfig(mongoSinkConfig, { ...props, ...withPrefix(props, `topic.override.${topic}.`) })
}
