/** Reports what is wrong with the files of an open log. `PartitionLog` documents the methods. */
import { DiskError } from '@ottla/base'
import type { LogCore } from '../log-core.ts'
import type { FileReads } from '../read/file-reads.ts'
import { LOG_SUFFIX } from '../segment/format.ts'
import type { LogConfig } from '../types.ts'
import type { Anomaly } from './decision.ts'

export class LogIntegrity {
  readonly #log: LogCore
  readonly #files: FileReads
  /** Found during recovery, and not yet reported. */
  #anomalies: readonly Anomaly[]

  constructor(log: LogCore, files: FileReads, anomalies: readonly Anomaly[]) {
    this.#log = log
    this.#files = files
    this.#anomalies = anomalies
  }

  get hasAnomalies(): boolean {
    return this.#anomalies.length > 0
  }

  reportAnomalies({ cleanupCompact }: LogConfig): void {
    const anomalies = this.#anomalies.filter(({ mayBeCompaction }) => !(mayBeCompaction && cleanupCompact))
    this.#anomalies = []
    for (const { problem, gapEnd } of anomalies) {
      if (gapEnd !== undefined) this.#files.markGapBefore(gapEnd)
      this.#log.reportDamage(problem, 'the files of a log are damaged')
    }
  }

  async failIfUnlinked(): Promise<void> {
    const log = this.#log
    const segment = log.segments.oldestUnfinished
    const { generation } = log.lease
    const isOpen = (): boolean =>
      log.readable &&
      log.lease.isValid(generation) &&
      segment === log.segments.oldestUnfinished &&
      segment.file !== null
    if (!isOpen()) return
    const path = segment.path(log.dir, LOG_SUFFIX)
    try {
      if ((await log.disk.stat(path)) === null) throw new DiskError('append to the deleted file', path, 'ENOENT')
    } catch (error) {
      if (isOpen()) log.onDiskError(error as Error)
    }
  }
}
