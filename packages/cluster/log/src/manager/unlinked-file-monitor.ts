import type { PartitionLog } from '../partition-log.ts'

export const UNLINKED_FILE_CHECK_INTERVAL_MS = 1000
const MAX_CHECKS_PER_ROUND = 100
/** Even skipping an idle log has a cost, which thousands of them would incur every second. */
const MAX_VISITS_PER_ROUND = 1000

/** Runs `PartitionLog.failIfUnlinked` on the logs that are being written, in turn and at a bounded rate. */
export class UnlinkedFileMonitor {
  readonly #logs: () => Iterable<PartitionLog>
  readonly #checkedOffsets = new WeakMap<PartitionLog, number>()
  #queue: PartitionLog[] = []

  constructor(logs: () => Iterable<PartitionLog>) {
    this.#logs = logs
  }

  async check(): Promise<void> {
    if (this.#queue.length === 0) this.#queue = [...this.#logs()].reverse()
    for (let visits = 0, checks = 0; visits < MAX_VISITS_PER_ROUND && checks < MAX_CHECKS_PER_ROUND; visits++) {
      const log = this.#queue.pop()
      if (log === undefined) return
      if (log.endOffset === (this.#checkedOffsets.get(log) ?? 0)) continue
      checks++
      this.#checkedOffsets.set(log, log.endOffset)
      await log.failIfUnlinked()
    }
  }
}
