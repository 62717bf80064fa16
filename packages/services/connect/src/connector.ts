/** How a connector is written. docs/connectors.md shows one in 30 lines. */
import type { Logger } from '@ottla/base'
import type { OtherSettings } from './config/other-settings.ts'
import type { Config, ConfigDef, Props } from './config/read.ts'
import type { Schema } from './data/schema.ts'
import type { Fields } from './data/values.ts'

/**
 * A record that a source has read. Values without a schema are JSON: objects, arrays, strings, numbers, booleans and
 * null.
 */
export interface SourceRecord {
  readonly topic: string
  /** The partition of the topic. By default, it depends on the key. */
  readonly partition?: number
  readonly key?: unknown
  readonly keySchema?: Schema
  readonly value: unknown
  readonly valueSchema?: Schema
  readonly headers?: Readonly<Record<string, unknown>>
  /** In ms since 1970. Default: now. */
  readonly timestamp?: number
  /** The part of the source, such as `{ file: 'a.txt' }`. */
  readonly source: Fields
  /** Where the next record begins. After a restart, `offsetOf` returns it. */
  readonly offset: Fields
  /**
   * Called when Kafka has this record and all earlier ones, or when a transformation or `errors.tolerance` has dropped
   * it. A source that reads a queue acknowledges its message here.
   */
  readonly acknowledge?: () => void
}

/**
 * How far a source has read, without a record. It keeps the stored offset new while the source finds nothing to send.
 */
export type SourceProgress = Pick<SourceRecord, 'source' | 'offset'>

export interface TaskContext<D extends ConfigDef> {
  readonly config: Config<D>
  /** All settings as the user has written them, for those whose names are not fixed. */
  readonly props: Props
  /** The name of the connector. */
  readonly name: string
  /** Aborted when the task must stop. */
  readonly signal: AbortSignal
  readonly logger: Logger
  /** Shows in the status of the task why it waits for the other system. null: it works again. */
  readonly reportRetry: (reason: string | null) => void
}

export interface SourceContext<D extends ConfigDef> extends TaskContext<D> {
  /** The offset of the last record of this part that was stored. null: begin at the start. */
  readonly offsetOf: (source: Fields) => Fields | null
  /** Called when records are stored, and their offsets too. A database may then forget its log up to there. */
  readonly onStored: (listener: (source: Fields, offset: Fields) => void) => void
}

interface ConnectorBase<D extends ConfigDef> {
  /** The name in configurations. */
  readonly class: string
  /** Other names, for example those of Java connectors with the same settings. */
  readonly aliases?: readonly string[]
  readonly version: string
  readonly config: D
  /** What happens with the settings of the original that `config` does not have. */
  readonly otherSettings?: readonly OtherSettings[]
  /** Checks settings that depend on each other, or on another system. Returns what is wrong with each of them. */
  readonly validate?: (
    config: Config<D>,
    props: Props,
  ) => Readonly<Record<string, string>> | Promise<Readonly<Record<string, string>>>
}

/** Brings data into topics. */
export interface SourceConnector<D extends ConfigDef = ConfigDef> extends ConnectorBase<D> {
  readonly type: 'source'
  /** Divides the work. Each result replaces settings of one task. Default: one task. */
  readonly taskConfigs?: (config: Config<D>, maxTasks: number) => readonly Props[] | Promise<readonly Props[]>
  /**
   * Reads records, one at a time or many. The worker asks for the next ones when it has sent most of the earlier ones.
   * The task ends without an error if this function returns.
   */
  readonly read: (context: SourceContext<D>) => AsyncIterable<SourceRecord | readonly (SourceRecord | SourceProgress)[]>
}

/** A record for a sink. */
export interface SinkRecord {
  readonly topic: string
  /** The topic before the transformations. `partition` and `offset` belong to it. Default: `topic`. */
  readonly originalTopic?: string
  readonly partition: number
  readonly offset: number
  readonly key: unknown
  readonly keySchema: Schema | null
  readonly value: unknown
  readonly valueSchema: Schema | null
  readonly headers: readonly { readonly key: string; readonly value: unknown }[]
  /** In ms since 1970. */
  readonly timestamp: number
}

export interface SinkContext<D extends ConfigDef> extends TaskContext<D> {
  /** Puts one bad record aside, and goes on. Rejects if the connector does not tolerate errors. */
  readonly reject: (record: SinkRecord, error: Error) => Promise<void>
  /** Tells the group that a long `write` still works. Otherwise it must end within `max.poll.interval.ms`. */
  readonly touch: () => void
}

export interface TopicOffset {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

export interface SinkTask {
  /** Throws a RetriableError if the same records should be written again later. Any other error ends the task. */
  write(records: readonly SinkRecord[]): void | Promise<void>
  /**
   * Called before the worker commits offsets. When it resolves, all records must be stored. A sink that stores them
   * later returns how far it is: the offsets of the next records.
   */
  flush?(): void | readonly TopicOffset[] | Promise<void | readonly TopicOffset[]>
  /**
   * Another task gets these partitions, and reads them from the committed offsets on. A sink that stores records later
   * must drop those that it still has.
   */
  onPartitionsRevoked?(partitions: readonly Omit<TopicOffset, 'offset'>[]): void
  /** Called once when the task stops. Close connections here. */
  close?(): void | Promise<void>
}

/** Brings data out of topics. */
export interface SinkConnector<D extends ConfigDef = ConfigDef> extends ConnectorBase<D> {
  readonly type: 'sink'
  /** Settings of converters that replace those of the worker, unless the user gives them. */
  readonly defaults?: Props
  readonly open: (context: SinkContext<D>) => SinkTask | Promise<SinkTask>
}

export type Connector = SourceConnector | SinkConnector

/** Defines a source. The types of its settings come from `config`. */
export function sourceConnector<D extends ConfigDef>(connector: Omit<SourceConnector<D>, 'type'>): Connector {
  return { type: 'source', ...connector } as unknown as SourceConnector
}

/** Defines a sink. The types of its settings come from `config`. */
export function sinkConnector<D extends ConfigDef>(connector: Omit<SinkConnector<D>, 'type'>): Connector {
  return { type: 'sink', ...connector } as unknown as SinkConnector
}
