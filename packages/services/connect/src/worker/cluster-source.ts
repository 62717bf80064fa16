/** What the worker offers to the sources that read another Kafka cluster. It is not for the connectors of users. */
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

export type RawRecord = Pick<ConsumerRecord, 'partition' | 'offset' | 'timestamp' | 'key' | 'value' | 'headers'>

/** Records as bytes. Without transformations, and with ByteArrayConverter, they go to the producer as they are. */
export interface RawRecords extends SourceProgress {
  readonly topic: string
  readonly records: readonly RawRecord[]
  /** About the memory that the records need. */
  readonly bytes: number
  /** True for records about the task itself. They are never transformed or converted. */
  readonly isReport?: boolean
  /** Called when records are stored. With exactly-once, that is after the commit. */
  readonly onPlaced?: (records: readonly RawRecord[], placed: readonly RecordMetadata[]) => void
}

export interface WorkerClient {
  /** The client of the worker. */
  readonly kafka: Kafka
}

export interface ReadContext extends WorkerClient {
  /** Resolves when `onPlaced` was called for the records so far, or after the time for a graceful shutdown. */
  readonly whenSent: () => Promise<void>
}

export type PlanContext<D extends ConfigDef> = TaskContext<D> & WorkerClient & { readonly maxTasks: number }

export interface ClusterSource<D extends ConfigDef = ConfigDef>
  extends Omit<SourceConnector<D>, 'type' | 'taskConfigs' | 'read'> {
  /** Runs as long as the connector, on one worker. Each result replaces the tasks. After an error, it starts again. */
  readonly plan: (context: PlanContext<D>) => AsyncIterable<readonly Props[]>
  readonly read: (
    context: SourceContext<D> & ReadContext,
  ) => AsyncIterable<readonly (RawRecords | SourceRecord | SourceProgress)[]>
}

export function clusterSource<D extends ConfigDef>(connector: ClusterSource<D>): Connector {
  return { type: 'source', ...connector } as unknown as Connector
}

/** undefined for a connector that divides its work once. */
export function planOf(connector: Connector): ClusterSource['plan'] | undefined {
  return (connector as Partial<Pick<ClusterSource, 'plan'>>).plan
}
