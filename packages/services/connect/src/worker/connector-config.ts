/** The settings that every connector has. */
import { Pattern } from '@ottla/base/pattern'
import { boolean, type ConfigKey, className, int, list, long, string } from '../config/key.ts'
import { noEffect, type OtherSettings } from '../config/other-settings.ts'
import { type ConfigDef, type ConfigDefOf, type Props, readConfig } from '../config/read.ts'
import type { Connector } from '../connector.ts'
import type { Converter } from '../converters/converter.ts'
import { converterOf } from '../converters/types.ts'
import type { WorkerConfig } from './settings.ts'

const converter = (what: string): ConfigKey<string | null> =>
  className(`The form of ${what} in the topics. Default: that of the worker.`, { default: null })

export interface CommonConfig {
  readonly name: string
  readonly 'connector.class': string
  readonly 'tasks.max': number
  readonly 'key.converter': string | null
  readonly 'value.converter': string | null
  readonly 'header.converter': string | null
  readonly transforms: readonly string[]
  readonly predicates: readonly string[]
  readonly 'errors.tolerance': string
  readonly 'errors.retry.timeout': number
  readonly 'errors.retry.delay.max.ms': number
  readonly 'errors.log.enable': boolean
  readonly 'errors.log.include.messages': boolean
}

export const commonConfig: ConfigDefOf<CommonConfig> = {
  name: string('The name of the connector.', {
    check: (name: string) => (name === '' ? 'String may not be empty' : null),
  }),
  'connector.class': className('The kind of connector.'),
  'tasks.max': int('The maximum number of tasks that share the work.', {
    default: 1,
    check: (tasks: number) => (tasks < 1 ? 'Value must be at least 1' : null),
  }),
  'key.converter': converter('keys'),
  'value.converter': converter('values'),
  'header.converter': converter('headers'),
  transforms: list('Names of transformations. They change each record, in this order.', { default: [] }),
  predicates: list('Names of predicates for transformations.', { default: [] }),
  'errors.tolerance': string('`all`: the connector goes on if a record cannot be converted or transformed.', {
    default: 'none',
    oneOf: ['none', 'all'],
  }),
  'errors.retry.timeout': long('The time for new attempts after such an error, in ms. -1: for ever.', { default: 0 }),
  'errors.retry.delay.max.ms': long('The longest pause between two attempts.', { default: 60_000 }),
  'errors.log.enable': boolean('Whether each such error is logged.', { default: false }),
  'errors.log.include.messages': boolean('Whether the log contains the topic, partition and offset.', {
    default: false,
  }),
}

export const otherCommonSettings: readonly OtherSettings[] = [
  noEffect('A worker has one version of each plugin.', [
    'connector.plugin.version',
    'key.converter.plugin.version',
    'value.converter.plugin.version',
    'header.converter.plugin.version',
  ]),
  noEffect('The connectors never start more than `tasks.max` tasks.', ['tasks.max.enforce']),
  noEffect('The values of config providers do not expire.', ['config.action.reload']),
]

export interface SinkConfig extends CommonConfig {
  readonly topics: readonly string[]
  readonly 'topics.regex': string
  readonly 'errors.deadletterqueue.topic.name': string
  readonly 'errors.deadletterqueue.topic.replication.factor': number
  readonly 'errors.deadletterqueue.context.headers.enable': boolean
}

export const sinkConfig: ConfigDefOf<SinkConfig> = {
  ...commonConfig,
  topics: list('The topics to read.', { default: [] }),
  'topics.regex': string('A pattern for the names of topics, in place of `topics`.', { default: '' }),
  'errors.deadletterqueue.topic.name': string('The topic for records that cannot be processed.', { default: '' }),
  'errors.deadletterqueue.topic.replication.factor': int('The replication factor of that topic.', { default: 3 }),
  'errors.deadletterqueue.context.headers.enable': boolean('Whether headers say why the record is there.', {
    default: false,
  }),
}

const DEAD_LETTERS = 'errors.deadletterqueue.topic.name'

/** What is wrong with the choice of topics, by setting. A sink that read its own dead letters would never end. */
export function problemsOfSink(props: Props): (readonly [name: string, message: string])[] {
  const [regex, dead] = [props['topics.regex']?.trim() ?? '', props[DEAD_LETTERS]?.trim() ?? '']
  const topics = sinkConfig.topics.read(props['topics'] ?? '')
  const both = (message: string): [string, string][] => [
    ['topics', message],
    ['topics.regex', message],
  ]
  if (regex === '' && topics.length === 0) return both('Must configure one of topics or topics.regex')
  if (regex !== '' && topics.length > 0) {
    return both('topics and topics.regex are mutually exclusive options, but both are set.')
  }
  const loop = `The DLQ topic '${dead}' may not be included in the topics that the connector reads`
  if (regex === '') return topics.includes(dead) ? [['topics', loop]] : []
  try {
    return Pattern.ofConfig(regex).matches(dead) && dead !== '' ? [['topics.regex', loop]] : []
  } catch (error) {
    return [['topics.regex', `Invalid topics.regex: ${(error as Error).message}`]]
  }
}

export interface SourceConfig extends CommonConfig {
  readonly 'topic.creation.default.partitions': number
  readonly 'topic.creation.default.replication.factor': number
  readonly 'exactly.once.support': string
}

export const sourceConfig: ConfigDefOf<SourceConfig> = {
  ...commonConfig,
  'topic.creation.default.partitions': int('The partitions of new topics. -1: the default of the cluster.', {
    default: -1,
  }),
  'topic.creation.default.replication.factor': int(
    'The replication factor of new topics. -1: the default of the cluster.',
    {
      default: -1,
    },
  ),
  'exactly.once.support': string('`required`: refuse the connector if the worker does not support exactly once.', {
    default: 'requested',
    oneOf: ['requested', 'required'],
  }),
}

/** All settings of a connector: the common ones, and its own. */
export function configOf(connector: Connector): ConfigDef {
  return { ...(connector.type === 'sink' ? sinkConfig : sourceConfig), ...connector.config }
}

export interface Converters {
  readonly key: Converter
  readonly value: Converter
  readonly header: Converter
}

/** Settings of converters begin with the name of the converter: `value.converter.schemas.enable`. */
export function convertersOf(props: Props, worker: WorkerConfig, workerProps: Props): Converters {
  const config = readConfig(commonConfig, props)
  const one = (name: 'key.converter' | 'value.converter' | 'header.converter'): Converter => {
    const own = config[name]
    return converterOf(own ?? worker[name], name, own === null ? workerProps : props)
  }
  return { key: one('key.converter'), value: one('value.converter'), header: one('header.converter') }
}
