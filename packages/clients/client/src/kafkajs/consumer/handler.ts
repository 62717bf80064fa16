import type { Clock } from '@ottla/base'
import type { Batch as EngineBatch, RecordBatch } from '../../consumer/batch.ts'
import { isNotMember, type OffsetAndMetadata } from '../../consumer/group/group-offsets.ts'
import type { ConsumerRecord } from '../../consumer/record.ts'
import type { Logger } from '../types/client.ts'
import type { ConsumerEvents, ConsumerRunConfig } from '../types/consumer.ts'
import { batchOf, messageOf } from './batch.ts'
import { offsetsOf, type Progress, type Track } from './progress.ts'

type Batch = EngineBatch<ConsumerRecord>

/** The functions of the consumer that handlers of the application use. */
export interface Host {
  readonly progress: Progress
  readonly clock: Clock
  readonly logger: Logger
  isRunning(): boolean
  emit(event: keyof ConsumerEvents, payload: object): void
  /** Pauses a partition. Returns the function that resumes it. */
  pause(topic: string, partition: number): () => void
  commit(offsets: readonly OffsetAndMetadata[]): Promise<void>
}

/**
 * Passes records of this client's consumer to `eachMessage` or `eachBatch`, and commits according to the options of
 * `run`.
 */
export class Handler {
  readonly #host: Host
  readonly #config: ConsumerRunConfig

  constructor(config: ConsumerRunConfig, host: Host) {
    this.#host = host
    this.#config = config
  }

  async handle(given: RecordBatch): Promise<void> {
    const batch = given as Batch
    const { topic, partition, records } = batch
    const track = this.#host.progress.track(topic, partition)
    const shown = batchOf(batch)
    const event = {
      topic,
      partition,
      highWatermark: shown.highWatermark,
      offsetLag: shown.offsetLag(),
      offsetLagLow: shown.offsetLagLow(),
      batchSize: records.length,
      firstOffset: shown.firstOffset(),
      lastOffset: shown.lastOffset(),
    }
    const begin = this.#host.clock.now()
    this.#host.emit('START_BATCH_PROCESS', event)
    try {
      if (!this.#config.eachMessage) await this.#eachBatch(batch, track)
      else await this.#eachMessage(batch, track)
    } catch (error) {
      forgetIfVoid(batch, track)
      // The messages before the failed one are done. The next owner of the partition must not get them again.
      if (this.#config.autoCommit !== false) await this.#commit()
      throw error
    }
    forgetIfVoid(batch, track)
    this.#host.emit('END_BATCH_PROCESS', { ...event, duration: this.#host.clock.now() - begin })
    if (this.#config.autoCommit !== false) await this.#commit()
  }

  async #eachMessage(batch: Batch, track: Track): Promise<void> {
    const { topic, partition, records } = batch
    const common = { topic, partition, heartbeat: heartbeatOf(batch), pause: () => this.#host.pause(topic, partition) }
    for (const record of records) {
      if (batch.isStale) return
      await this.#config.eachMessage!({ ...common, message: messageOf(record) })
      this.#resolve(batch, track, record)
      await this.#commitIfNecessary()
    }
  }

  async #eachBatch(batch: Batch, track: Track): Promise<void> {
    const { topic, partition, records } = batch
    let next = 0
    await this.#config.eachBatch!({
      batch: batchOf(batch),
      resolveOffset: (offset) => {
        const upTo = Number(offset)
        if (next > 0 && records[next - 1]!.offset > upTo) next = 0
        while (next < records.length && records[next]!.offset <= upTo) next++
        if (next > 0) this.#resolve(batch, track, records[next - 1]!)
      },
      heartbeat: heartbeatOf(batch),
      pause: () => this.#host.pause(topic, partition),
      commitOffsetsIfNecessary: async (offsets) => {
        if (offsets === undefined) await this.#commitIfNecessary()
        else await this.#host.commit(placesOf(offsets.topics))
      },
      uncommittedOffsets: () => offsetsOf(this.#host.progress.uncommitted().map(placeOf)),
      isRunning: () => this.#host.isRunning(),
      isStale: () => batch.isStale,
    })
    // `isStale` is also true after a pause and during a rebalance. The rest of the batch must come again then.
    if (this.#config.eachBatchAutoResolve !== false && !batch.wasSeenStale) this.#resolve(batch, track, records.at(-1)!)
  }

  #resolve(batch: Batch, track: Track, record: ConsumerRecord): void {
    batch.resolve(record)
    this.#host.progress.resolve(track, record.offset)
    forgetIfVoid(batch, track)
  }

  async #commitIfNecessary(): Promise<void> {
    const { autoCommit = true, autoCommitThreshold = null, autoCommitInterval = null } = this.#config
    if (autoCommit && this.#host.progress.isDue(autoCommitThreshold, autoCommitInterval)) await this.#commit()
  }

  async #commit(): Promise<void> {
    const tracks = this.#host.progress.uncommitted()
    if (tracks.length === 0) return
    const places = tracks.map(placeOf)
    try {
      await this.#host.commit(places)
    } catch (error) {
      // Ignore this error: the next owner of the partitions begins at the last commit.
      if (!isNotMember(error)) throw error
      this.#host.logger.warn('Offsets are not committed, because the group is rebalancing')
      return
    }
    this.#host.progress.committed(tracks.map((track, index) => ({ track, offset: places[index]!.offset })))
  }
}

/** The consumer has moved to another offset, for example in a topic that was created again. */
function forgetIfVoid(batch: Batch, track: Track): void {
  if (batch.isVoid) track.next = -1
}

/** This client sends heartbeats by itself. So this function only tells it that the application is still working. */
function heartbeatOf(batch: Batch): () => Promise<void> {
  return async () => batch.touch()
}

function placeOf({ topic, partition, next }: Track): { topic: string; partition: number; offset: number } {
  return { topic, partition, offset: next }
}

function placesOf(
  topics: readonly { readonly topic: string; readonly partitions: readonly { partition: number; offset: string }[] }[],
): OffsetAndMetadata[] {
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map(({ partition, offset }) => ({ topic, partition: Number(partition), offset: Number(offset) })),
  )
}
