import { BufferPool, type Clock } from '@ottla/base'
import { Batch, type EncodedRecord } from './batch.ts'
import type { ProducerSettings } from './options.ts'
import type { PartitionQueue } from './partition-queue.ts'
import type { PendingSend } from './pending-send.ts'
import type { Sender } from './sender.ts'

/** With many partitions, most batches hold a few records. Large buffers would exhaust `bufferBytes` while empty. */
const MIN_BATCH_BUFFER_BYTES = 512
/** A batch starts with room for as many bytes as its predecessor had, up to this limit, and grows on demand. */
const MAX_INITIAL_BUFFER_BYTES = 16 * 1024

/** Collects records in batches, and limits their memory. */
export class Accumulator {
  readonly #clock: Clock
  readonly #settings: ProducerSettings
  readonly #sender: Sender
  readonly #pool = new BufferPool({ minBufferBytes: MIN_BATCH_BUFFER_BYTES })
  readonly #incompleteBatches = new Set<Batch>()
  #memoryWaiters: (() => void)[] = []

  constructor(clock: Clock, settings: ProducerSettings, sender: Sender) {
    this.#clock = clock
    this.#settings = settings
    this.#sender = sender
  }

  get isFull(): boolean {
    return this.#pool.lentBytes >= this.#settings.bufferBytes
  }

  get availableBytes(): number {
    return Math.max(0, this.#settings.bufferBytes - this.#pool.lentBytes)
  }

  /** True while any batch is unacknowledged. */
  get busy(): boolean {
    return this.#incompleteBatches.size > 0
  }

  /** Calls `run` once buffer memory is available. */
  onceMemoryAvailable(run: () => void): void {
    this.#memoryWaiters.push(run)
  }

  append(queue: PartitionQueue, record: EncodedRecord, pendingSend: PendingSend, index: number): void {
    const { batchBytes } = this.#settings
    const { open } = queue
    if (open?.codec === pendingSend.codec && open.append(record, batchBytes, pendingSend, index)) {
      // The sender already tracks this batch, so wake it only when the batch is full.
      if (open.size >= batchBytes) this.#sender.wake(queue)
    } else {
      const initialBytes = Math.min(open?.size ?? queue.lastSentBytes, MAX_INITIAL_BUFFER_BYTES)
      const batch = new Batch(this.#pool, pendingSend.calledAt, pendingSend.codec, initialBytes)
      batch.append(record, batchBytes, pendingSend, index)
      queue.batches.push(batch)
      this.#incompleteBatches.add(batch)
      batch.onSettled.push(() => {
        this.#incompleteBatches.delete(batch)
        if (this.#memoryWaiters.length > 0 && !this.isFull) this.#clock.defer(this.#notifyMemoryWaiters)
      })
      this.#sender.wake(queue)
    }
  }

  /** Resolves when all current batches are confirmed or have failed. */
  async drained(): Promise<void> {
    await Promise.all(
      Array.from(this.#incompleteBatches, (batch) => new Promise<void>((resolve) => batch.onSettled.push(resolve))),
    )
  }

  readonly #notifyMemoryWaiters = (): void => {
    for (const run of this.#memoryWaiters.splice(0)) run()
  }
}
