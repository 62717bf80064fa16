/** The settings that every connector has. */
import { boolean, type ConfigKey, className, int, list, long, string } from '../config/key.ts'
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
