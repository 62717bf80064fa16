/** Replays a whole log into a shard before the shard serves its first request. */
import { type Clock, TimeSlicer } from '@ottla/base'
import type { ReadBatch, ReplicatedLog } from './replicated-log.ts'
import type { ReplayContext, Shard } from './shard.ts'

export const NO_PRODUCER: ReplayContext = { producerId: -1, producerEpoch: -1 }

export class ShardLoader<R> {
  readonly #log: ReplicatedLog<R>
  readonly #shard: Shard<R>
  readonly #slicer: TimeSlicer
  /** The shard has replayed all records below this offset. */
  #replayedOffset = 0
  #stopped = false
  #wake: () => void = () => {}

  constructor(log: ReplicatedLog<R>, shard: Shard<R>, clock: Clock) {
    this.#log = log
    this.#shard = shard
    this.#slicer = TimeSlicer.of(clock)
  }

  /**
   * Resolves to the end of the log when the shard has replayed the whole log, or to null if `stop` was called. Rejects
   * with the error of the log or of the shard.
   *
   * It waits until every record in the log is committed or lost. Records of an earlier leader may be committed only
   * now. The shard must know them before it decides anything.
   */
  async run(): Promise<number | null> {
    await this.#replaySnapshot()
    while (!this.#stopped) {
      await this.#replayTo(this.#log.committedOffset)
      if (this.#stopped) break
      if (this.#replayedOffset >= this.#log.endOffset) return this.#replayedOffset
      if (this.#log.committedOffset <= this.#replayedOffset) await this.#nextChange()
    }
    return null
  }

  /** Call it when the end of the log or its committed offset has moved. */
  logChanged(): void {
    this.#wake()
  }

  stop(): void {
    this.#stopped = true
    this.#wake()
  }

  async #replaySnapshot(): Promise<void> {
    const snapshot = (await this.#log.loadSnapshot?.()) ?? null
    if (snapshot === null || this.#stopped) return
    const { timeline } = this.#shard
    const { lastContainedOffset, records } = snapshot
    timeline.advance(lastContainedOffset)
    await this.#slicer.forEach(records, (record) => {
      if (!this.#stopped) this.#shard.replay(lastContainedOffset, record, NO_PRODUCER)
    })
    if (this.#stopped) return
    this.#replayedOffset = lastContainedOffset + 1
    timeline.commitTo(this.#replayedOffset)
  }

  async #replayTo(committed: number): Promise<void> {
    for await (const batch of this.#log.read(this.#replayedOffset)) {
      await this.#slicer.run(() => {
        if (!this.#stopped) this.#replayBatch(batch)
      })
      if (this.#stopped) return
    }
    // Compaction may have removed the last records.
    if (!this.#stopped) this.#replayedOffset = Math.max(this.#replayedOffset, committed)
  }

  #replayBatch(batch: ReadBatch<R>): void {
    const { marker, records, producerId, producerEpoch } = batch
    const { timeline } = this.#shard
    if (marker !== null) {
      timeline.advance(batch.baseOffset)
      this.#shard.replayMarker?.(producerId, producerEpoch, marker.committed)
    }
    const context = batch.isTransactional ? { producerId, producerEpoch } : NO_PRODUCER
    for (const { offset, record } of records) {
      // The first batch may begin below the requested offset.
      if (offset < this.#replayedOffset) continue
      timeline.advance(offset)
      this.#shard.replay(offset, record, context)
    }
    this.#replayedOffset = Math.max(this.#replayedOffset, batch.endOffset)
    // `read` returns only committed records, so this batch is never undone.
    timeline.commitTo(this.#replayedOffset)
  }

  #nextChange(): Promise<void> {
    return new Promise((resolve) => {
      this.#wake = resolve
    })
  }
}
