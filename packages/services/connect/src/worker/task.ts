import type { Clock, Logger } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import type { Props } from '../config/read.ts'
import type { OffsetStore } from './offset-store.ts'
import type { WorkerConfig } from './settings.ts'
import type { StatusStore } from './status-store.ts'
import type { TableDescriptors } from './table-descriptors.ts'

/** The client of a worker, and its settings. */
export interface WorkerContext {
  readonly kafka: Kafka
  readonly worker: WorkerConfig
  /** The worker's raw settings. */
  readonly workerProps: Props
}

/** The services that a worker provides to its tasks. */
export interface TaskHost extends WorkerContext {
  readonly offsets: OffsetStore
  readonly statuses: StatusStore
  readonly tables: TableDescriptors
  readonly clock: Clock
  readonly logger: Logger
}

export interface Task {
  readonly connector: string
  readonly task: number
  readonly props: Props
  /** The connector's settings, with their references unresolved. */
  readonly writtenProps: Props
  /** Aborted when the task must stop. */
  readonly signal: AbortSignal
  /** Resolves to false if the connector has newer tasks than this one. */
  readonly isCurrent: () => Promise<boolean>
  /** Reports in the task status why the task is retrying. Pass null once it has recovered. */
  readonly reportRetry: (reason: string | null) => void
  /** Makes the status FAILED because a part of the work has stopped, while the task continues the rest. */
  readonly reportFailure: (reason: string | null) => void
}
