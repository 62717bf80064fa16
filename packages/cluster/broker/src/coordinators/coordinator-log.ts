/**
 * Uses a partition of an internal topic as the log of a coordinator's shard. One append is one batch. A batch is
 * committed when the high watermark has passed it.
 *
 * The bytes are equal to those of Kafka's coordinators. The records of a producer's transaction are a transactional
 * batch with the producer's id and epoch. A marker ends the transaction. The sequence number is 0 in every batch.
 */
import { abridgedString } from '@ottla/base'
import type { RecordCodec } from '@ottla/coordinator'
import type { AppendResult, PartitionLog } from '@ottla/log'
import {
  BatchBuilder,
  batchBaseOffset,
  batchMagic,
  batchMaxTimestamp,
  batchNextOffset,
  batchProducerEpoch,
  batchProducerId,
  batchSizeInBytes,
  CompressionCodec,
  ControlRecordType,
  ErrorCode,
  isControlBatch,
  isTransactional,
  lastOffsetOf,
  maxTimestampOf,
  NO_PRODUCER_EPOCH,
  NO_PRODUCER_ID,
  nextBatch,
  RecordCursor,
  readControlRecordType,
  readCoordinatorEpoch,
  readLegacyRecords,
  recompress,
} from '@ottla/protocol'
import {
  AppendError,
  type EndTransaction,
  type ReadBatch,
  type ReplicatedLog,
  type ReplicatedLogListener,
  type TransactionalProducer,
} from '@ottla/state-machine'
import type { Partition } from '../replication/partition.ts'

/** The number of bytes per read while a shard is loading. This is the default of `offsets.load.buffer.size`. */
const LOAD_BUFFER_BYTES = 5 * 1024 * 1024
/** Before compression, a write may be this many times the batch limit. This bounds the work that a client can cause. */
const MAX_COMPRESSION_RATIO = 16
/** For a batch that would otherwise be rejected. It runs on the event loop, so speed matters more than size. */
const FALLBACK_COMPRESSION = { codec: CompressionCodec.LZ4, level: 1 }
const MAX_OWNER_LENGTH = 300

export class CoordinatorLog<R> implements ReplicatedLog<R> {
  readonly #partition: Partition
  readonly #codec: RecordCodec<R>
  readonly #compression: CompressionCodec
  readonly #listeners = new Set<ReplicatedLogListener>()
  #endError: AppendError | null = null
  /**
   * The number of times that the partition lost records. One loss may affect many appends, but listeners are called
   * once.
   */
  #lossCount = 0
  /** A log that has failed permanently keeps its unwritten records. For the shard, the log ends here. */
  #firstLostOffset = Infinity

  constructor(partition: Partition, codec: RecordCodec<R>, compression: CompressionCodec = CompressionCodec.NONE) {
    this.#compression = compression
    this.#partition = partition
    this.#codec = codec
    // The log may contain uncommitted records of an earlier leader epoch. Loading waits until they are committed.
    const { log } = partition
    if (log !== null && log.highWatermark < log.endOffset) this.#whenCommitted(log.highWatermark, log.endOffset)
  }

  get endOffset(): number {
    return Math.min(this.#log().endOffset, this.#firstLostOffset)
  }

  get committedOffset(): number {
    return this.#log().highWatermark
  }

  get ended(): AppendError | null {
    return this.#endError
  }

  append(records: readonly R[], now: number, producer?: TransactionalProducer): number {
    if (this.#endError !== null) throw this.#endError
    const maxBytes = this.#log().config.maxMessageBytes
    const codec = this.#compression
    const builder = new BatchBuilder({ ...producer, codec, baseSequence: 0, transactional: producer !== undefined })
    for (const record of records) {
      const { key, value } = this.#codec.encode(record)
      builder.append(now, key, value)
      if (builder.sizeInBytes > MAX_COMPRESSION_RATIO * maxBytes) throw this.#tooLarge(record, builder.sizeInBytes)
    }
    let batch = builder.build()
    if (batch.length > maxBytes && codec === CompressionCodec.NONE) batch = recompress(batch, FALLBACK_COMPRESSION)
    if (batch.length > maxBytes) throw this.#tooLarge(records[0]!, batch.length)
    return this.#appendWith(() => this.#partition.appendAsCoordinator(batch))
  }

  #tooLarge(record: R, bytes: number): AppendError {
    const owner = abridgedString(this.#codec.describe?.(record) ?? 'the coordinator', MAX_OWNER_LENGTH)
    return new AppendError(
      ErrorCode.MESSAGE_TOO_LARGE,
      `a write for ${owner} has ${bytes} bytes or more, but the limit is ${this.#log().config.maxMessageBytes}. Increase max.message.bytes of the topic ${this.#partition.topic}`,
    )
  }

  /** The marker is timestamped by the partition's clock. */
  appendMarker(marker: EndTransaction): number {
    return this.#appendWith(() => this.#partition.appendMarker(marker))
  }

  subscribe(listener: ReplicatedLogListener): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  async *read(fromOffset: number): AsyncIterable<ReadBatch<R>> {
    const log = this.#log()
    // A corrupt log appears empty. Loading it would make consumers lose their committed offsets.
    if (log.state === 'corrupt') {
      throw new AppendError(ErrorCode.KAFKA_STORAGE_ERROR, 'cannot load the coordinator state: the log is damaged')
    }
    const end = log.highWatermark
    let offset = Math.max(fromOffset, log.logStartOffset)
    const cursor = new RecordCursor()
    while (offset < end) {
      const reading = log.read(offset, LOAD_BUFFER_BYTES, { limitOffset: end })
      // Bytes from memory are valid until the next `await`, so retain them first.
      const result = reading instanceof Promise ? await reading : reading
      if (result.errorCode !== ErrorCode.NONE) {
        throw new AppendError(result.errorCode, `cannot read the coordinator log at offset ${offset}`)
      }
      if (result.sizeInBytes === 0) return
      result.retain()
      try {
        for (const chunk of result.chunks) {
          for (let at = 0; at < chunk.length; at += batchSizeInBytes(chunk, at)) {
            if (nextBatch(chunk, at) <= 0) break
            yield batchMagic(chunk, at) < 2 ? this.#decodeLegacy(chunk, at) : this.#decode(chunk, at, cursor)
          }
        }
      } finally {
        result.release()
      }
      offset = result.nextOffset
    }
  }

  /** Closes the log, because this broker is no longer the leader. Idempotent. */
  close(): void {
    if (this.#endError !== null) return
    this.#endError = new AppendError(ErrorCode.NOT_COORDINATOR, 'this broker no longer leads the coordinator partition')
    for (const listener of this.#listeners) listener.ended(this.#endError)
    this.#listeners.clear()
  }

  /** Appends, and returns the new end of the log. Throws AppendError if the partition rejects. */
  #appendWith(append: () => AppendResult | number): number {
    if (this.#endError !== null) throw this.#endError
    const result = append()
    if (typeof result === 'number') throw new AppendError(result, 'the partition is not accepting coordinator writes')
    const { errorCode, errorMessage, baseOffset, lastOffset } = result
    if (errorCode !== ErrorCode.NONE) {
      throw new AppendError(errorCode, errorMessage ?? 'the coordinator log rejected an append')
    }
    this.#whenCommitted(baseOffset, lastOffset + 1)
    return lastOffset + 1
  }

  #whenCommitted(baseOffset: number, end: number): void {
    const losses = this.#lossCount
    this.#partition.whenCommitted(end - 1, (code) => {
      if (this.#endError !== null) return
      if (code === ErrorCode.NONE) {
        for (const listener of this.#listeners) listener.committed(this.committedOffset)
      } else if (losses === this.#lossCount) {
        this.#reportLoss(baseOffset, code)
      }
    })
  }

  /** Reports that all records from `baseOffset` on are lost. Later appends are included and not reported again. */
  #reportLoss(baseOffset: number, code: number): void {
    this.#lossCount++
    if (this.#log().endOffset > baseOffset) this.#firstLostOffset = baseOffset
    const error = new AppendError(code, 'the coordinator partition lost records before they were committed')
    for (const listener of this.#listeners) listener.failed(baseOffset, error)
  }

  #decode(chunk: Buffer, position: number, cursor: RecordCursor): ReadBatch<R> {
    const records: { offset: number; record: R }[] = []
    let marker: ReadBatch<R>['marker'] = null
    const control = isControlBatch(chunk, position)
    cursor.open(chunk, position)
    while (cursor.next()) {
      const { key, value } = cursor
      if (control) {
        const committed = readControlRecordType(key) === ControlRecordType.COMMIT
        marker = { committed, coordinatorEpoch: readCoordinatorEpoch(value) ?? -1 }
      } else {
        const record = this.#codec.decode(key, value)
        if (record !== null) records.push({ offset: cursor.offset, record })
      }
    }
    if (cursor.error !== null) {
      throw new AppendError(ErrorCode.CORRUPT_MESSAGE, `${cursor.error} at ${batchBaseOffset(chunk, position)}`)
    }
    return {
      baseOffset: batchBaseOffset(chunk, position),
      endOffset: batchNextOffset(chunk, position),
      producerId: batchProducerId(chunk, position),
      producerEpoch: batchProducerEpoch(chunk, position),
      marker,
      isTransactional: isTransactional(chunk, position),
      timestamp: batchMaxTimestamp(chunk, position),
      records,
    }
  }

  /** Reads messages of magic 0 and 1 from before Kafka 0.11. Old clusters may still have them. */
  #decodeLegacy(chunk: Buffer, position: number): ReadBatch<R> {
    const read = readLegacyRecords(chunk, position)
    const lastOffset = lastOffsetOf(chunk, position)
    if (read.error !== null) throw new AppendError(ErrorCode.CORRUPT_MESSAGE, `${read.error} at ${lastOffset}`)
    const records: { offset: number; record: R }[] = []
    for (const { offset, key, value } of read.records) {
      const record = this.#codec.decode(key, value)
      if (record !== null) records.push({ offset, record })
    }
    return {
      baseOffset: read.records[0]?.offset ?? lastOffset,
      endOffset: lastOffset + 1,
      producerId: NO_PRODUCER_ID,
      producerEpoch: NO_PRODUCER_EPOCH,
      marker: null,
      isTransactional: false,
      timestamp: maxTimestampOf(chunk, position),
      records,
    }
  }

  #log(): PartitionLog {
    const log = this.#partition.log
    if (log === null) {
      throw new AppendError(
        ErrorCode.KAFKA_STORAGE_ERROR,
        "cannot access the coordinator log: the partition's log directory is offline",
      )
    }
    return log
  }
}
