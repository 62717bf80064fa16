import type { PartitionLog } from '../partition-log.ts'

export const UNLINKED_FILE_CHECK_INTERVAL_MS = 1000
const MAX_CHECKS_PER_ROUND = 100

/** Runs `PartitionLog.failIfUnlinked` on the logs that are being written, in turn and at a bounded rate. */
export class UnlinkedFileMonitor {
  readonly #logs: () => Iterable<PartitionLog>
  readonly #checkedOffsets = new WeakMap<PartitionLog, number>()
  #queue: PartitionLog[] = []

  constructor(logs: () => Iterable<PartitionLog>) {
    this.#logs = logs
  }

  async check(): Promise<void> {
    if (this.#queue.length === 0) {
      this.#queue = [...this.#logs()].filter((log) => log.endOffset !== (this.#checkedOffsets.get(log) ?? 0))
    }
    for (const log of this.#queue.splice(0, MAX_CHECKS_PER_ROUND)) {
      this.#checkedOffsets.set(log, log.endOffset)
      await log.failIfUnlinked()
    }
  }
}
