/** Messages between the page and the worker. Both bundles include this file, so it must have no imports. */

export type ProgramName = 'producer' | 'consumer'

export type ToWorker =
  | { readonly type: 'kill' | 'restart'; readonly broker: number }
  | { readonly type: 'run'; readonly program: ProgramName; readonly code: string }
  | { readonly type: 'stop'; readonly program: ProgramName }

export interface ReplicaView {
  /** For example `orders-0`. */
  readonly partition: string
  /** As the controller sees it. A dead broker stays the leader until it is fenced. */
  readonly role: 'leader' | 'in sync' | 'out of sync'
  /** The log end offset, or the last known one for a dead broker. */
  readonly endOffset: number
}

export interface BrokerView {
  readonly id: number
  readonly state: 'starting' | 'running' | 'dead'
  readonly isActiveController: boolean
  readonly replicas: readonly ReplicaView[]
}

export interface Line {
  readonly text: string
  readonly isError: boolean
}

export interface ProgramView {
  readonly isRunning: boolean
  /** The newest lines of its output. */
  readonly lines: readonly Line[]
}

/** The worker sends this several times each second. */
export interface Snapshot {
  readonly brokers: readonly BrokerView[]
  readonly programs: Readonly<Record<ProgramName, ProgramView>>
  /** Cluster events, newest first. `atMs` is relative to startup. */
  readonly events: readonly { readonly atMs: number; readonly text: string }[]
  /** Committed record counts per poll interval, oldest first. */
  readonly committed: readonly number[]
}
