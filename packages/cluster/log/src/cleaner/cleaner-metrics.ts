/** The metrics of the cleaner, under Kafka's names. */
import type { Metrics } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'
import type { LogDir } from '../directory/log-dir.ts'
import type { PartitionLog } from '../partition-log.ts'
import type { LogWorld } from '../types.ts'
import type { CleanableRange } from './cleanable.ts'
import type { CompactionResult } from './compaction.ts'

export class CleanerMetrics {
  readonly #world: LogWorld
  #lastRunMs: number
  #dirtyPercent = 0
  #delaySeconds = 0
  #cleanSeconds = 0
  #recopyPercent = 0
  #bufferPercent = 0

  /** `uncleanableIn` returns the logs of a directory that cannot be compacted. */
  constructor(world: LogWorld, dirs: readonly LogDir[], uncleanableIn: (dir: LogDir) => readonly PartitionLog[]) {
    this.#world = world
    this.#lastRunMs = world.clock.monotonic()
    const { metrics } = world
    const manager = gaugeFactory(metrics, 'LogCleanerManager')
    manager('max-dirty-percent', () => this.#dirtyPercent)
    manager('time-since-last-run-ms', () => world.clock.monotonic() - this.#lastRunMs)
    for (const dir of dirs) {
      const tags = { logDirectory: dir.path }
      manager('uncleanable-partitions-count', () => uncleanableIn(dir).length, tags)
      manager('uncleanable-bytes', () => uncleanableIn(dir).reduce((sum, log) => sum + log.sizeInBytes, 0), tags)
    }
    const cleaner = gaugeFactory(metrics, 'LogCleaner')
    cleaner('max-compaction-delay-secs', () => this.#delaySeconds)
    cleaner('max-clean-time-secs', () => this.#cleanSeconds)
    cleaner('cleaner-recopy-percent', () => this.#recopyPercent)
    cleaner('max-buffer-utilization-percent', () => this.#bufferPercent)
  }

  /** Records the result of a scan for cleanable logs. */
  recordScan(cleanables: readonly CleanableRange[]): void {
    this.#lastRunMs = this.#world.clock.monotonic()
    this.#dirtyPercent = Math.floor(100 * Math.max(0, maxOf(cleanables.map(({ dirtyRatio }) => dirtyRatio))))
    this.#delaySeconds = Math.floor(Math.max(0, maxOf(cleanables.map(({ overdueMs }) => overdueMs))) / 1000)
  }

  recordCompaction({ bytesRead, bytesWritten, mapUtilization }: CompactionResult, elapsedMs: number): void {
    this.#cleanSeconds = Math.floor(elapsedMs / 1000)
    this.#recopyPercent = bytesRead === 0 ? 0 : Math.floor((100 * bytesWritten) / bytesRead)
    this.#bufferPercent = Math.floor(100 * mapUtilization)
  }
}

type Gauge = (name: string, read: () => number, tags?: Readonly<Record<string, string>>) => void

function gaugeFactory(metrics: Metrics, type: string): Gauge {
  return (name, read, tags = {}) => metrics.gauge({ group: 'kafka.log', type, name, tags }, read)
}
