/** Tracks records that a live search sent while their transaction was open, and resolves the outcome later. */
import type { RecordOutcome, RecordRow } from '../record-types.ts'
import type { Leaders } from './leaders.ts'
import { PartitionScan, type ScanOptions } from './scan.ts'

/** Per partition. The page retains no more than this. */
const MAX_PENDING = 50_000
/** Per partition and poll. */
const MAX_OFFSETS = 4000

export class PendingOutcomes {
  readonly #leaders: Leaders
  readonly #options: ScanOptions
  /** Ascending offsets by partition. No list is empty. */
  readonly #offsets = new Map<number, number[]>()

  constructor(leaders: Leaders, options: ScanOptions) {
    this.#leaders = leaders
    this.#options = options
  }

  add(partition: number, records: readonly RecordRow[]): void {
    const open = records.filter(({ transaction }) => transaction === 'open').map(({ offset }) => Number(offset))
    if (open.length > 0) {
      this.#offsets.set(partition, [...(this.#offsets.get(partition) ?? []), ...open].slice(-MAX_PENDING))
    }
  }

  /** Returns each outcome once. Sends no request while nothing is pending. */
  async decide(partition: number | null): Promise<RecordOutcome[]> {
    if (this.#offsets.size === 0) return []
    const { offsets: ends } = await this.#leaders.offsets(this.#options.topic, partition, 'end', true)
    return (await Promise.all(Array.from(ends, ([partitionId, end]) => this.#decideBefore(partitionId, end)))).flat()
  }

  async #decideBefore(partition: number, lastStableOffset: number): Promise<RecordOutcome[]> {
    const offsets = this.#offsets.get(partition)
    if (offsets === undefined || offsets[0]! >= lastStableOffset) return []
    const end = Math.min(lastStableOffset, offsets[0]! + MAX_OFFSETS, offsets.at(-1)! + 1)
    const scan = new PartitionScan(this.#options, partition, offsets[0]!, end)
    const records = await scan.readAll()
    // A new leader may not know the outcome yet. The next poll retries.
    if (scan.leftOut.length > 0 || records.some(({ transaction }) => transaction === 'open')) return []
    const rest = offsets.filter((offset) => offset >= end)
    if (rest.length === 0) this.#offsets.delete(partition)
    else this.#offsets.set(partition, rest)
    const resolvedOffsets = new Set(offsets.slice(0, offsets.length - rest.length))
    return records.flatMap(({ offset, transaction }) =>
      transaction !== undefined && resolvedOffsets.has(Number(offset)) ? [{ partition, offset, transaction }] : [],
    )
  }
}
