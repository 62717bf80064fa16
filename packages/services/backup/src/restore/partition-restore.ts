/** Sends the batches of one partition to its leader, which appends them with their offsets. */
import { ZERO_UUID } from '@ottla/base'
import type { Kafka, TopicPartition } from '@ottla/client'
import { leaderOf } from '@ottla/client/internal'
import {
  BatchBuilder,
  batchBaseOffset,
  batchNextOffset,
  ControlRecordType,
  endTxnMarkerBatch,
  ProduceRequestType,
  RESTORE_TAG,
  setBaseOffset,
  writeInt64,
} from '@ottla/protocol'
import type { Archive } from '../archive.ts'
import type { Chunk } from '../format.ts'
import { type Cut, outcomesAtCut } from './cut.ts'

const MAX_REQUEST_BYTES = 4 << 20
const PRODUCE_TIMEOUT_MS = 20_000
/** The last version of Produce that has topic names. */
const MAX_PRODUCE_VERSION = 12

export const chunksBelow = ({ log, offset }: Cut): Chunk[] =>
  log.chunks.filter(({ from, to }) => from < offset && to > log.start)

export class PartitionRestore {
  readonly #kafka: Kafka
  readonly #topicPartition: TopicPartition
  readonly #restoreId: string
  /** The end of the log in the target. */
  #logEndOffset: number

  constructor(kafka: Kafka, partition: TopicPartition, restoreId: string, end: number) {
    this.#kafka = kafka
    this.#topicPartition = { topic: partition.topic, partition: partition.partition }
    this.#restoreId = restoreId
    this.#logEndOffset = end
  }

  /** Restores the log up to the cut, and ends its open transactions. Reports restored bytes to `advance`. */
  async restore(archive: Archive, cut: Cut, atMs: number, advance: (bytes: number) => void): Promise<void> {
    const { start } = cut.log
    let end = Math.max(start, cut.offset)
    for (const chunk of chunksBelow(cut)) {
      // The last chunk is always read, because the cut may be inside a batch.
      if (chunk.to > this.#logEndOffset || chunk.to >= cut.offset) {
        const batches = (await archive.chunk(chunk)).filter(
          (batch) => batchNextOffset(batch, 0) > start && batchBaseOffset(batch, 0) < cut.offset,
        )
        await this.send(batches)
        if (batches.length > 0) end = Math.max(end, batchNextOffset(batches.at(-1)!, 0))
      }
      advance(chunk.size)
    }
    await this.#padLogTo(end, atMs)
    const markers = outcomesAtCut(cut).map(({ producerId, epoch, isCommit }, index) => {
      const type = isCommit ? ControlRecordType.COMMIT : ControlRecordType.ABORT
      const batch = endTxnMarkerBatch(type, BigInt(producerId), epoch, 0, atMs)
      setBaseOffset(batch, 0, end + index)
      return batch
    })
    await this.send(markers)
    if (start > 0) await this.#kafka.admin().topics.deleteRecords({ ...this.#topicPartition, offset: start })
  }

  /** If the last records were deleted, appends an empty batch, as compaction does, so that no offset is reused. */
  async #padLogTo(end: number, atMs: number): Promise<void> {
    if (this.#logEndOffset >= end) return
    await this.send([new BatchBuilder({ baseOffset: end - 1, lastOffsetDelta: 0, maxTimestampMs: atMs }).build()])
  }

  /** Skips batches that the target already has. */
  async send(batches: readonly Buffer[]): Promise<void> {
    let pending: Buffer[] = []
    let size = 0
    for (const batch of batches.filter((batch) => batchNextOffset(batch, 0) > this.#logEndOffset)) {
      pending.push(batch)
      if ((size += batch.length) < MAX_REQUEST_BYTES) continue
      await this.#produce(pending)
      pending = []
      size = 0
    }
    if (pending.length > 0) await this.#produce(pending)
  }

  async #produce(batches: readonly Buffer[]): Promise<void> {
    const { topic, partition } = this.#topicPartition
    const data = Buffer.concat([Buffer.alloc(8), Buffer.from(this.#restoreId)])
    writeInt64(data, 0, this.#logEndOffset)
    const partitionData = [{ index: partition, records: Buffer.concat(batches), unknownTags: null }]
    const request = ProduceRequestType.create({
      acks: -1,
      timeoutMs: PRODUCE_TIMEOUT_MS,
      topicData: [{ name: topic, topicId: ZERO_UUID, partitionData, unknownTags: null }],
      unknownTags: [{ tag: RESTORE_TAG, data }],
    })
    await this.#kafka.engine.call(ProduceRequestType, request, leaderOf(topic, partition), {
      maxVersion: MAX_PRODUCE_VERSION,
      // Each connection handles one restore request at a time.
      lane: `restore-${partition % 4}`,
      errorOf: ({ responses }) => responses[0]!.partitionResponses[0]!.errorCode,
    })
    this.#logEndOffset = batchNextOffset(batches.at(-1)!, 0)
  }
}
