import type { Logger } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import type { Props } from '../config/read.ts'
import type { OffsetStore } from './offset-store.ts'
import type { WorkerConfig } from './settings.ts'
import type { StatusStore } from './status-store.ts'

/** The client of a worker, and its settings. */
export interface Cluster {
  readonly kafka: Kafka
  readonly worker: WorkerConfig
  /** The settings of the worker as the user has written them. */
  readonly workerProps: Props
}

/** What a task gets from its worker. */
export interface TaskHost extends Cluster {
  readonly offsets: OffsetStore
  readonly statuses: StatusStore
  readonly logger: Logger
}

/** A task of a connector. */
export interface Task {
  readonly connector: string
  readonly task: number
  readonly props: Props
  /** Aborted when the task must stop. */
  readonly signal: AbortSignal
  /** Resolves to false if the connector has newer tasks than this one. */
  readonly isCurrent: () => Promise<boolean>
  /** Shows in the status of the task why it waits for another system. null: it works again. */
  readonly reportRetry: (reason: string | null) => void
}
