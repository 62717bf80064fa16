/** The connector API. docs/integrate/custom-connectors.md has a 30-line example. */
import type { Logger } from '@ottla/base'
import type { LogIdentity } from '@ottla/client/log-position'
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
  /** In epoch milliseconds. Default: now. */
  readonly timestamp?: number
  /** @internal True if the next record or progress belongs to the same transaction of the source. */
  readonly continuesTransaction?: boolean
  /** The source partition, such as `{ file: 'a.txt' }`. */
  readonly source: Fields
  /** Where the next record begins. After a restart, `offsetOf` returns it. */
  readonly offset: Fields
  /**
   * Called when Kafka has this record and all earlier ones, or when a transformation or `errors.tolerance` has dropped
   * it. A source that reads a queue acknowledges its message here.
   */
  readonly acknowledge?: () => void
}

/** A source offset without a record. It keeps the committed offset current while there is nothing to send. */
export type SourceProgress = Pick<SourceRecord, 'source' | 'offset'>

export interface TaskContext<D extends ConfigDef> {
  readonly config: Config<D>
  /** The raw settings, including those with dynamic names. */
  readonly props: Props
  /** The name of the connector. */
  readonly name: string
  /** Aborted when the task must stop. */
  readonly signal: AbortSignal
  readonly logger: Logger
  /** Reports in the task status why the task is retrying. Pass null once it has recovered. */
  readonly reportRetry: (reason: string | null) => void
}

export interface SourceContext<D extends ConfigDef> extends TaskContext<D> {
  /** The committed offset of a source partition, or null if there is none. */
  readonly offsetOf: (source: Fields) => Fields | null
  /** Registers a listener for committed offsets. A database may then discard its log up to that offset. */
  readonly onStored: (listener: (source: Fields, offset: Fields) => void) => void
}

interface ConnectorBase<D extends ConfigDef> {
  /** The name in configurations. */
  readonly class: string
  /** Other names, for example those of Java connectors with the same settings. */
  readonly aliases?: readonly string[]
  readonly version: string
  readonly config: D
  /** How upstream settings that are missing from `config` are handled. */
  readonly otherSettings?: readonly OtherSettings[]
  /** Validates settings that depend on each other or on an external system. Returns errors by setting name. */
  readonly validate?: (
    config: Config<D>,
    props: Props,
  ) => Readonly<Record<string, string>> | Promise<Readonly<Record<string, string>>>
}

/** @internal How a connector affects its source system, and what its records omit. */
export interface Diagnosis {
  /** null if there is no replication slot, or its state is unknown. */
  readonly slot: { readonly isActive: boolean; readonly retainedBytes: number } | null
  readonly warnings: readonly string[]
}

/** Imports data into topics. */
export interface SourceConnector<D extends ConfigDef = ConfigDef> extends ConnectorBase<D> {
  readonly type: 'source'
  /** @internal Inspects the source system, whether or not a task is running. */
  readonly diagnose?: (context: Pick<TaskContext<D>, 'config' | 'props' | 'logger'>) => Promise<Diagnosis>
  /** Splits the work. Each element overrides settings for one task. Default: one task. */
  readonly taskConfigs?: (config: Config<D>, maxTasks: number) => readonly Props[] | Promise<readonly Props[]>
  /**
   * Yields records singly or in batches. The worker pulls more once it has sent most of the previous ones. Returning
   * ends the task without an error.
   */
  readonly read: (context: SourceContext<D>) => AsyncIterable<SourceRecord | readonly (SourceRecord | SourceProgress)[]>
}

/** A record for a sink. */
export interface SinkRecord {
  readonly topic: string
  /** The topic before the transformations. `partition` and `offset` belong to it. Default: `topic`. */
  readonly originalTopic?: string
  readonly partition: number
  /** Unique only with `log` and `leaderEpoch`: offsets are reused after a recreation, restore or truncation. */
  readonly offset: number
  /** The cluster and topic id that `offset` belongs to. The worker always sets it. */
  readonly log?: LogIdentity
  /** The epoch of the leader that stored the record. A record that replaces a truncated one has a higher epoch. */
  readonly leaderEpoch?: number
  /** @internal Recognizes the record in a restored or mirrored log. Computed on each access. */
  readonly fingerprint?: string
  readonly key: unknown
  readonly keySchema: Schema | null
  readonly value: unknown
  readonly valueSchema: Schema | null
  readonly headers: readonly { readonly key: string; readonly value: unknown }[]
  /** In epoch milliseconds. */
  readonly timestamp: number
}

export interface SinkContext<D extends ConfigDef> extends TaskContext<D> {
  /** Reports an errant record, so that the task can continue. Rejects if the connector does not tolerate errors. */
  readonly reject: (record: SinkRecord, error: Error) => Promise<void>
  /** Signals that a long `write` is making progress. Otherwise it must finish within `max.poll.interval.ms`. */
  readonly touch: () => void
  /** True once records have had encrypted or tagged data. The sink must then log nothing that could quote a value. */
  readonly hasSecrets?: () => boolean
  /**
   * @internal Throws a RetriableError if the partition of the current `write` is being reassigned. A sink that retries
   * within `write` calls it before each attempt, so that it does not overwrite newer values from the next owner.
   */
  readonly throwIfStale?: () => void
  /** @internal Differs between tasks and between clusters, and is stable across restarts. */
  readonly instanceId?: string
  /** @internal Reads the fingerprint of another record. Resolves to null if the log has no record at that offset. */
  readonly fingerprintAt?: (position: TopicOffset) => Promise<string | null>
  /**
   * @internal Rejects with a RetriableError unless the group confirms that this task still owns the partition of the
   * current `write`. It commits all earlier batches, so a buffering sink must not call it.
   */
  readonly confirmOwnership?: () => Promise<void>
  /**
   * @internal Set if the sink copies a table. Call it before creating or writing to the target. Rejects with a
   * ConfigError if the target must not be written, for example because it has lost its rows.
   */
  readonly checkTarget?: ((target: CopyTarget) => Promise<void>) | undefined
  /** @internal Identifies a copy among those that share its target, also after a failover. */
  readonly copyName?: string
}

/** @internal */
export type TargetState = 'missing' | 'empty' | 'populated'

/** @internal The table, index or collection that copies a table. */
export interface CopyTarget {
  /** For example, `table orders`. */
  readonly name: string
  /** The topic of its records after transformations, if that determines the target. */
  readonly topic?: string
  /** Must reflect every write that has completed before the call. */
  readonly inspect: () => Promise<TargetState>
  /** For a sink that buffers: the offset after the records that the inspected target has received from a log. */
  readonly storedOffset?: (topic: string, log: LogIdentity) => number
  /** Whether the sink omits rows without rejecting them. */
  readonly mayOmitRows?: boolean
  /** Whether the target remembers offsets, so that it ignores a replay even after it was emptied. */
  readonly ignoresReplay?: boolean
  /** Deletes every row whose key `read` does not pass on, or none if it rejects. A replay follows. */
  readonly retainOnly?: (read: ReadRows) => Promise<void>
  readonly claim?: TargetClaim | undefined
  readonly progress?: TargetProgress
}

/** @internal The table or collection in which copies keep their progress, beside their targets. */
export const PROGRESS_TABLE = 'ottla_copies'

/** @internal Evidence that goes back in time together with the rows of a target. */
export interface TargetProgress {
  readonly read: (topicId: string) => Promise<TargetEvidence>
  /** For a target that stores no offsets: a number that its writes raise, and that only a rollback lowers. */
  readonly readSequence?: () => Promise<number>
  /**
   * Called within a write. Sets the stored offset to `to`, unless it is below `from`. Resolves to false if the user may
   * not store offsets.
   */
  readonly advance?: (log: LogIdentity, from: number, to: number) => Promise<boolean>
}

/** @internal */
export interface TargetEvidence {
  /** Ids that change if a restore replaces the target. Those that are unknown are absent. */
  readonly instance: Readonly<Record<string, string>>
  /** By partition. */
  readonly offsets?: ReadonlyMap<number, number>
  /** See `readSequence`. */
  readonly sequence?: number
  /** Why evidence is unavailable, and the remedy. */
  readonly problem?: string
}

/** @internal A text that is stored with the target, where the sinks of every cluster see it, whatever their address. */
export interface TargetClaim {
  readonly read: () => Promise<string | null>
  /** Never called within a write. */
  readonly write: (claim: string) => Promise<void>
}

/** @internal Passes on the rows of a topic in batches. A key can occur several times. */
export type ReadRows = (each: (rows: readonly SinkRecord[]) => Promise<void>) => Promise<void>

export interface TopicOffset {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

export interface SinkTask {
  /** Throws a RetriableError if the same records should be written again later. Any other error ends the task. */
  write(records: readonly SinkRecord[]): void | Promise<void>
  /**
   * Called before the worker commits offsets. All records must be durable when it resolves, unless it returns the
   * offsets to commit: those of the first records that are still buffered.
   */
  flush?(): void | readonly TopicOffset[] | Promise<void | readonly TopicOffset[]>
  /**
   * Another task will read these partitions from their committed offsets, so a buffering sink must discard their
   * records.
   */
  onPartitionsRevoked?(partitions: readonly Omit<TopicOffset, 'offset'>[]): void
  /**
   * The topic was deleted or recreated, or the partition was truncated, so its offsets may be reused. A buffering sink
   * must store the partition's records now, because they cannot be read again. `onPartitionsRevoked` follows. May throw
   * a RetriableError. Default: `flush`.
   */
  onLogChanged?(partition: Omit<TopicOffset, 'offset'>): void | Promise<void>
  /** @internal Called periodically if the sink copies a table, to run `checkTarget`. May throw a RetriableError. */
  checkCopy?(topic: string): Promise<void>
  /** Called once when the task stops. Close connections here. */
  close?(): void | Promise<void>
}

/** Exports data from topics. */
export interface SinkConnector<D extends ConfigDef = ConfigDef> extends ConnectorBase<D> {
  readonly type: 'sink'
  /** Converter settings that override the worker's, unless the user sets them. */
  readonly defaults?: Props
  /** Called again after a backoff if it throws a RetriableError. */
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
