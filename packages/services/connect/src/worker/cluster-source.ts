/** The internal API for sources that also read from Kafka. It is not available to user connectors. */

import type { Clock } from '@ottla/base'
import type { ConsumerRecord, Kafka, RecordMetadata } from '@ottla/client'
import type { ConfigDef, Props } from '../config/read.ts'
import type {
  Connector,
  SourceConnector,
  SourceContext,
  SourceProgress,
  SourceRecord,
  TaskContext,
} from '../connector.ts'
import type { CompactedTopics } from './compacted-topics.ts'
import type { Task } from './task.ts'

export type RawRecord = Pick<ConsumerRecord, 'partition' | 'offset' | 'timestamp' | 'key' | 'value' | 'headers'>

/** Records as bytes. Without transformations, and with ByteArrayConverter, they go to the producer as they are. */
export interface RawRecords extends SourceProgress {
  readonly topic: string
  readonly records: readonly RawRecord[]
  /** The approximate memory of the records. */
  readonly bytes: number
  /** True for records about the task itself. They are never transformed or converted. */
  readonly isReport?: boolean
  /** Called when records are stored. With exactly-once, that is after the commit. */
  readonly onAcknowledged?: (records: readonly RawRecord[], metadata: readonly RecordMetadata[]) => void
}

export interface WorkerClient {
  /** The client of the worker. */
  readonly kafka: Kafka
  readonly clock: Clock
}

export interface ReadContext extends WorkerClient {
  readonly compactedTopics: CompactedTopics
  readonly reportFailure: Task['reportFailure']
  /** Identifies the store of the worker's source offsets. Rejects with a RetriableError. */
  readonly offsetsTopicId: () => Promise<string>
  /** Resolves when all records so far are acknowledged, or after the graceful shutdown timeout. */
  readonly whenSent: () => Promise<void>
}

export type PlanContext<D extends ConfigDef> = TaskContext<D> & WorkerClient & { readonly maxTasks: number }

export interface ClusterSource<D extends ConfigDef = ConfigDef>
  extends Omit<SourceConnector<D>, 'type' | 'taskConfigs' | 'read'> {
  /** Runs on one worker for the connector's lifetime, and restarts on errors. Each yield replaces the task configs. */
  readonly plan: (context: PlanContext<D>) => AsyncIterable<readonly Props[]>
  readonly read: (
    context: SourceContext<D> & ReadContext,
  ) => AsyncIterable<readonly (RawRecords | SourceRecord | SourceProgress)[]>
}

export function clusterSource<D extends ConfigDef>(connector: ClusterSource<D>): Connector {
  return { type: 'source', ...connector } as unknown as Connector
}

/** undefined for connectors with static task configs. */
export function planOf(connector: Connector): ClusterSource['plan'] | undefined {
  return (connector as Partial<Pick<ClusterSource, 'plan'>>).plan
}
