/** The settings of MongoDB's own connectors that Ottla does not define. */
import { implemented, noEffect, type OtherSettings, refused } from '../../config/other-settings.ts'
import type { Props } from '../../config/read.ts'

const SINK_PACKAGE = 'com.mongodb.kafka.connect.sink'

const SHARED_SETTINGS: readonly OtherSettings[] = [
  implemented('The value must match `errors.tolerance`.', ['mongo.errors.tolerance']),
  noEffect('Use `errors.log.enable` instead.', ['mongo.errors.log.enable']),
  noEffect("Only identifies the connector in the server's log.", ['provider']),
  refused('The connector does not request a specific API version.', ['server.api.*'], ['false']),
  refused('Specify tlsCAFile and tlsCertificateKeyFile in connection.uri.', ['connection.ssl.*']),
  refused('Specify the credentials in connection.uri.', ['mongo.custom.auth.mechanism.*', 'mongodbaws.*'], ['false']),
]

/** These can also be overridden per topic. */
const REFUSED_BY_SINK: readonly OtherSettings[] = [
  refused(
    'Include the document id in the record key.',
    ['delete.writemodel.strategy'],
    [`${SINK_PACKAGE}.writemodel.strategy.DeleteOneDefaultStrategy`],
  ),
  refused('UUIDs are always stored as strings.', ['document.id.strategy.uuid.format'], ['string']),
  refused(
    'Use transformations such as ReplaceField.',
    [
      'post.processor.chain',
      'key.projection.type',
      'key.projection.list',
      'value.projection.type',
      'value.projection.list',
      'document.id.strategy.partial.key.projection.type',
      'document.id.strategy.partial.key.projection.list',
      'field.renamer.mapping',
      'field.renamer.regexp',
    ],
    [`${SINK_PACKAGE}.processor.DocumentIdAdder`, 'none', '[]'],
  ),
  refused(
    'Use one topic for each collection.',
    ['namespace.mapper'],
    [`${SINK_PACKAGE}.namespace.mapping.DefaultNamespaceMapper`],
  ),
  refused('Create the collection yourself, and use InsertOneDefaultStrategy.', ['timeseries.timefield']),
]

export const otherMongoSinkSettings: readonly OtherSettings[] = [
  ...SHARED_SETTINGS,
  ...REFUSED_BY_SINK.map((setting) => ({
    ...setting,
    names: setting.names.flatMap((name) => [name, `topic.override.*.${name}`]),
  })),
  implemented('`topic.override.TOPIC.SETTING` changes a setting for one topic.', ['topic.override.*']),
  noEffect('The sink writes in order, without rate limiting. `consumer.override.max.poll.records` limits a batch.', [
    'max.batch.size',
    'bulk.write.ordered',
    'rate.limiting.*',
    'max.num.retries',
    'retries.defer.timeout',
  ]),
  noEffect('These settings configure unsupported features.', ['namespace.mapper.*', 'timeseries.*']),
]

export const otherMongoSourceSettings: readonly OtherSettings[] = [
  ...SHARED_SETTINGS,
  noEffect('The source copies collections sequentially, in batches of `poll.max.batch.size`.', [
    'batch.size',
    'startup.mode.copy.existing.max.threads',
    'startup.mode.copy.existing.queue.size',
    'startup.mode.copy.existing.allow.disk.use',
    'copy.existing.max.threads',
    'copy.existing.queue.size',
    'copy.existing.allow.disk.use',
  ]),
  noEffect('The source keeps its offset current without a heartbeat topic.', [
    'heartbeat.interval.ms',
    'heartbeat.topic.name',
  ]),
  noEffect('These settings configure unsupported features.', [
    'output.schema.*',
    'startup.mode.timestamp.start.at.operation.time',
    'errors.deadletterqueue.topic.name',
    'mongo.errors.deadletterqueue.topic.name',
  ]),
  refused('Compare strings exactly in `pipeline`.', ['collation']),
  refused('The source does not emit expanded events.', ['change.stream.show.expanded.events'], ['false']),
  refused(
    'Use the RegexRouter transformation.',
    ['topic.mapper'],
    ['com.mongodb.kafka.connect.source.topic.mapping.DefaultTopicMapper'],
  ),
]

export function validateTolerance(props: Props): Readonly<Record<string, string>> {
  const { 'errors.tolerance': common = 'none', 'mongo.errors.tolerance': own = common } = props
  return own.toLowerCase() === common ? {} : { 'mongo.errors.tolerance': 'Set errors.tolerance to the same value' }
}
