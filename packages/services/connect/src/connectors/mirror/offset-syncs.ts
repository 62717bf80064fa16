/**
 * Offset syncs map source offsets to target offsets. Ottla's cover a run of records that is contiguous on both sides,
 * so offsets within a run translate exactly.
 */
import type { Clock, Timer } from '@ottla/base'
import type { Kafka, RecordMetadata, TopicPartition } from '@ottla/client'
import { TopicReader } from '@ottla/client/internal'
import type { RawRecord } from '../../worker/cluster-source.ts'
import { type OffsetRun, type OffsetSync, readOffsetSync } from './formats.ts'
import type { SourcePosition } from './source-position.ts'

const FLUSH_DELAY_MS = 1000
/** Per partition. Beyond this, old runs are thinned out, and offsets between them translate conservatively. */
const MAX_RUNS = 512

/** Formats a partition as in `task.assigned.partitions`. */
export const keyOf = ({ topic, partition }: TopicPartition): string => `${topic}-${partition}`

export class OffsetSyncWriter {
  readonly #clock: Clock
  readonly #maxLag: number
  readonly #write: (syncs: readonly OffsetSync[]) => void
  /** The latest run of each partition, and how many of its records the last sync covered. */
  readonly #currentRuns = new Map<string, { run: OffsetSync; written: number }>()
  #timer: Timer | null = null

  constructor(clock: Clock, maxLag: number, write: (syncs: readonly OffsetSync[]) => void) {
    this.#clock = clock
    this.#maxLag = maxLag
    this.#write = write
  }

  /** Records that `records` of the source partition `from` were written at the given target offsets. */
  add(
    from: TopicPartition,
    records: readonly RawRecord[],
    metadata: readonly Pick<RecordMetadata, 'offset'>[],
    position?: SourcePosition,
  ): void {
    const syncs: OffsetSync[] = []
    const open = this.#currentRuns.get(keyOf(from))
    let { upstream, downstream, count } = open?.run ?? { upstream: -1, downstream: -1, count: 0 }
    let written = open?.written ?? 0
    const run = (): OffsetSync => ({ topic: from.topic, partition: from.partition, upstream, downstream, count })
    for (let at = 0; at < records.length; at++) {
      const source = records[at]!.offset
      const target = metadata[at]!.offset
      if (target === null) continue
      const isFirst = count === 0
      if (source !== upstream + 1 || target !== downstream + 1) {
        if (count > written) syncs.push(run())
        count = written = 0
      }
      upstream = source
      downstream = target
      count++
      // Apache Kafka translates nothing before the oldest sync.
      if (isFirst) written = syncs.push(run())
    }
    if (count > written && count - written >= this.#maxLag) {
      syncs.push(run())
      written = count
    }
    // Only the latest sync of a partition needs the position.
    const withPosition = (sync: OffsetSync): OffsetSync => ({ ...sync, ...(position && { position }) })
    this.#currentRuns.set(keyOf(from), { run: withPosition(run()), written })
    if (syncs.length > 0) this.#write(syncs.with(-1, withPosition(syncs.at(-1)!)))
    if (count > written) this.#timer ??= this.#clock.schedule(FLUSH_DELAY_MS, () => this.flush())
  }

  flush(): void {
    this.#timer?.cancel()
    this.#timer = null
    const behind = [...this.#currentRuns.values()].filter(({ run, written }) => run.count > written)
    for (const state of behind) state.written = state.run.count
    if (behind.length > 0) this.#write(behind.map(({ run }) => run))
  }
}

export class OffsetSyncs {
  /** The runs of a partition are in the order of their offsets on both sides, and do not overlap. */
  readonly #runs = new Map<string, OffsetRun[]>()
  readonly #positions = new Map<string, SourcePosition | undefined>()
  #reader: TopicReader | null = null

  /** Reads the syncs appended since the last call. */
  async catchUp(kafka: Kafka, topic: string, signal: AbortSignal): Promise<void> {
    this.#reader ??= new TopicReader(kafka.engine, {
      topic,
      apply: (record) => {
        const sync = readOffsetSync(record)
        if (sync !== null) this.add(sync)
      },
      reset: () => {
        this.#runs.clear()
        this.#positions.clear()
      },
    })
    await this.#reader.catchUp({ signal })
  }

  add(sync: OffsetSync): void {
    const { upstream, downstream, count } = sync
    const first = upstream - count + 1
    const firstCopy = downstream - count + 1
    let runs = this.#runs.get(keyOf(sync)) ?? []
    // A run has grown, or records were copied again after a restart. The latest copy wins.
    while (runs.length > 0 && runs.at(-1)!.upstream >= first) {
      const old = runs.pop()!
      const cut = old.upstream - first + 1
      if (cut < old.count) runs.push({ upstream: first - 1, downstream: old.downstream - cut, count: old.count - cut })
    }
    // The target has lost records, which invalidates all earlier runs.
    if ((runs.at(-1)?.downstream ?? -1) >= firstCopy) runs = []
    runs.push({ upstream, downstream, count })
    if (runs.length > MAX_RUNS) runs = runs.filter((_, index) => index % 2 === 0 || index > MAX_RUNS / 2)
    this.#runs.set(keyOf(sync), runs)
    this.#positions.set(keyOf(sync), sync.position)
  }

  /** The position in the latest sync. Apache Kafka writes none. */
  positionOf(partition: TopicPartition): SourcePosition | null {
    return this.#positions.get(keyOf(partition)) ?? null
  }

  /**
   * A consumer that starts at the result gets every record from `offset` on. null if no sync is old enough. Between
   * two runs nothing is known, so the result is the end of the first one.
   */
  translate(partition: TopicPartition, offset: number): number | null {
    const run = this.#runs.get(keyOf(partition))?.findLast(({ upstream, count }) => upstream - count < offset)
    return run === undefined ? null : run.downstream + Math.min(offset - run.upstream, 1)
  }

  /** The offset after the last record of the source that is known to be in the target. */
  copiedTo(partition: TopicPartition): number | null {
    const last = this.#runs.get(keyOf(partition))?.at(-1)
    return last === undefined ? null : last.upstream + 1
  }
}
