import type { MetadataRecord } from '@ottla/protocol'
import type { Decision } from '@ottla/state-machine'
import type { ControllerShard } from './shard.ts'

export interface ControllerRuntime {
  /**
   * Runs the operation and appends its records. Resolves to its reply when they are committed. Rejects with
   * OperationError.
   */
  write<T>(operation: (now: number) => Decision<MetadataRecord, T>): Promise<T>
}

/** The active controller for one leader epoch of the quorum. Handlers run their operations on it. */
export class Controller {
  readonly shard: ControllerShard
  readonly #runtime: ControllerRuntime

  constructor(shard: ControllerShard, runtime: ControllerRuntime) {
    this.shard = shard
    this.#runtime = runtime
  }

  /**
   * Call this when the shard is loaded and before the first request. It writes the bootstrap records into an empty log.
   */
  activate(): Promise<void> {
    return this.#runtime.write(() => this.shard.activate())
  }

  /** Resolves with the operation's reply when its records are committed. Rejects with OperationError. */
  run<T>(operation: (shard: ControllerShard, nowMs: number) => Decision<MetadataRecord, T>): Promise<T> {
    return this.#runtime.write((nowMs) => operation(this.shard, nowMs))
  }
}
