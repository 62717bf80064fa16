/** Rebuilds the producer state at startup from the latest valid snapshot and the batches after it. */
import { batchBaseOffset, batchMagic } from '@ottla/protocol'
import { decodeProducerSnapshot } from '../producer/producer-snapshot.ts'
import { ProducerState } from '../producer/producer-state.ts'
import { applyBatch } from '../producer/replay.ts'
import { SNAPSHOT_SUFFIX, segmentFileName } from '../segment/format.ts'
import type { OpenLogOptions } from '../types.ts'
import type { PartitionFiles } from './partition-files.ts'

export class ProducerRecovery {
  readonly producers: ProducerState = new ProducerState()
  /** Batches from this offset on are not in the snapshot. */
  replayFrom = 0
  readonly #files: PartitionFiles

  constructor(files: PartitionFiles) {
    this.#files = files
  }

  /** Loads the newest snapshot from `from` to `limit`, and removes damaged ones. Resolves to false if there is none. */
  async load(from: number, limit: number, { config, world }: OpenLogOptions): Promise<boolean> {
    for (const offset of this.#files.offsetsOf(SNAPSHOT_SUFFIX).reverse()) {
      if (offset < from || offset > limit) continue
      const name = segmentFileName(offset, SNAPSHOT_SUFFIX)
      const bytes = await this.#files.read(name)
      const entries = bytes === null ? null : decodeProducerSnapshot(bytes)
      if (entries !== null) {
        this.producers.load(entries, world.clock.now(), config.producerIdExpirationMs)
        this.replayFrom = offset
        return true
      }
      await this.#files.remove(name)
    }
    return false
  }

  /** Applies a batch. Returns the transaction that it aborts, or null. Batches of magic 0 and 1 have no producers. */
  observe(buffer: Buffer, position: number): ReturnType<typeof applyBatch> {
    if (batchMagic(buffer, position) < 2 || batchBaseOffset(buffer, position) < this.replayFrom) return null
    return applyBatch(this.producers, buffer, position)
  }

  /** Removes snapshots after the end of the log. Resolves to the offset of the newest remaining one, or -1. */
  async finish(endOffset: number): Promise<number> {
    const offsets = this.#files.offsetsOf(SNAPSHOT_SUFFIX)
    for (const offset of offsets) {
      if (offset > endOffset) await this.#files.remove(segmentFileName(offset, SNAPSHOT_SUFFIX))
    }
    return offsets.filter((offset) => offset <= endOffset).at(-1) ?? -1
  }
}
