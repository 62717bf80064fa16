/** Commits source offsets periodically, but only after all preceding records are acknowledged. */
import type { Clock, Timer } from '@ottla/base'
import type { Fields } from '../data/values.ts'
import type { SourceOffset } from './offset-store.ts'

export class SourceOffsetCommitter {
  readonly #clock: Clock
  readonly #intervalMs: number
  readonly #write: (offsets: readonly SourceOffset[]) => Promise<void>
  /** Called with each stored offset. */
  readonly listeners: ((source: Fields, offset: Fields) => void)[] = []
  /** The committable offsets, by source partition. */
  #committable = new Map<string, SourceOffset>()
  /** Resolves when all earlier records are stored. */
  #recordsAcknowledged: Promise<void> = Promise.resolve()
  /** Not a mutex: a failed write must also fail all later writes and `close`, because its offsets are lost. */
  #pendingWrite: Promise<void> = Promise.resolve()
  #inFlight = 0
  #timer: Timer | null = null
  #error: Error | null = null
  /** Called when a record or an offset could not be stored. `throwError` has the reason. */
  onFailure: () => void = () => {}

  constructor(clock: Clock, intervalMs: number, write: (offsets: readonly SourceOffset[]) => Promise<void>) {
    this.#clock = clock
    this.#intervalMs = intervalMs
    this.#write = write
    this.#schedule()
  }

  /**
   * `stored` resolves when the records preceding the offsets are acknowledged, and `onStored` is called once all
   * earlier records are too. Applies backpressure if too many records are in flight.
   */
  async add(
    stored: Promise<unknown>,
    offsets: readonly SourceOffset[],
    records: number,
    limit: number,
    onStored: () => void,
  ): Promise<void> {
    this.#inFlight += records
    const earlier = this.#recordsAcknowledged
    const finish = async (): Promise<void> => {
      try {
        await stored
        await earlier
        if (this.#error !== null) return
        for (const entry of offsets) this.#committable.set(JSON.stringify(entry.partition), entry)
        onStored()
      } catch (error) {
        this.#fail(error as Error)
      } finally {
        this.#inFlight -= records
      }
    }
    this.#recordsAcknowledged = finish()
    // Keep the newest records in flight, so that the producer stays busy while the source reads.
    if (this.#inFlight > limit) await earlier
  }

  /** Reports offsets that were committed in the same transaction as their records. */
  stored(offsets: readonly SourceOffset[]): void {
    for (const { partition, offset } of offsets) {
      for (const listener of this.listeners) listener(partition, offset!)
    }
  }

  /** Throws the error of a record that could not be stored. */
  throwError(): void {
    if (this.#error !== null) throw this.#error
  }

  /** Resolves when the records so far are stored, or have failed. */
  settled(): Promise<void> {
    return this.#recordsAcknowledged
  }

  /** Waits for all records, and stores the last offsets. */
  async close(): Promise<void> {
    this.#timer?.cancel()
    this.#timer = null
    await this.#recordsAcknowledged
    await this.#flush()
  }

  #fail(error: Error): void {
    this.#error ??= error
    this.onFailure()
  }

  #schedule(): void {
    this.#timer = this.#clock.schedule(this.#intervalMs, () => {
      this.#schedule()
      this.#flush().catch((error: unknown) => this.#fail(error as Error))
    })
  }

  async #flush(): Promise<void> {
    const offsets = [...this.#committable.values()]
    this.#committable = new Map()
    this.#pendingWrite = this.#pendingWrite.then(async () => {
      if (offsets.length === 0) return
      await this.#write(offsets)
      this.stored(offsets)
    })
    await this.#pendingWrite
  }
}
