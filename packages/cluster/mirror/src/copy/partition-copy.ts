/** Chooses the fetch offset of one partition, and appends the batches that the source returns. */

import { backoffMs, type Clock } from '@ottla/base'
import { topicPolicy } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import { brokerError } from '@ottla/client/internal'
import { matchesSourceBatch, wholeBatches } from '@ottla/platform'
import {
  batchBaseOffset,
  batchNextOffset,
  ErrorCode,
  errorInfo,
  type FetchResponsePartitionData,
  nextBatch,
  toSingleBuffer,
} from '@ottla/protocol'
import { DivergenceError, type MirroredPartition } from './mirrored-partition.ts'

/** With this many uncommitted appends, the partition waits for its followers. */
const MAX_UNCOMMITTED_APPENDS = 3
const FIRST_BACKOFF_MS = 50
const MAX_BACKOFF_MS = 2000
const ACKS_LEADER = 1

export class PartitionCopy {
  readonly mirrored: MirroredPartition
  /** True while a fetch for this partition is in flight. */
  isFetching = false
  /** Resolves when the last append is on the disk, or has failed. */
  stored: Promise<unknown> = Promise.resolve()
  readonly #clock: Clock
  /** The source's leader epoch in which its log was last verified to continue the local one. */
  #verifiedSourceEpoch: number | null = null
  /** The source's log start offset, if it has deleted the records that the mirror needs next. */
  #sourceStart: number | null = null
  #uncommittedAppends = 0
  #failures = 0
  #notBeforeMs = 0

  constructor(mirrored: MirroredPartition, clock: Clock) {
    this.mirrored = mirrored
    this.#clock = clock
  }

  get isReady(): boolean {
    const isDue = this.#failures === 0 || this.#clock.monotonic() >= this.#notBeforeMs
    return isDue && !this.isFetching && this.#uncommittedAppends < MAX_UNCOMMITTED_APPENDS && this.mirrored.isCopying
  }

  fetchOffset(sourceEpoch: number): number {
    const { endOffset, logStartOffset } = this.mirrored.log
    if (this.#sourceStart !== null) return this.#sourceStart
    return this.#verifiedSourceEpoch === sourceEpoch || endOffset === logStartOffset ? endOffset : endOffset - 1
  }

  /** Handles the response to a fetch from `offset`. Throws a DivergenceError or a retriable error. */
  async handleResponse(
    data: FetchResponsePartitionData,
    offset: number,
    sourceEpoch: number,
    source: Kafka,
  ): Promise<void> {
    const { mirrored } = this
    const { topic, index: partition } = mirrored.partition
    if (data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return await this.#handleOutOfRange(offset, source)
    if (data.errorCode !== ErrorCode.NONE) {
      throw brokerError(data.errorCode, null, { request: 'Fetch', topic, partition })
    }
    const records = wholeBatches(toSingleBuffer(data.records ?? []))
    if (this.#sourceStart !== null) {
      await this.#startAt(Math.min(offset, records.length > 0 ? batchBaseOffset(records, 0) : offset))
    } else if (offset < mirrored.log.endOffset) {
      await this.#checkForDivergence(records, data.highWatermark)
    }
    if (!mirrored.isCopying) return
    this.#append(records)
    this.#verifiedSourceEpoch = sourceEpoch
    this.#sourceStart = null
    this.#failures = 0
    mirrored.recordSourceEnd(data.highWatermark)
    const start = Math.min(data.logStartOffset, mirrored.log.highWatermark)
    if (start > mirrored.log.logStartOffset) await mirrored.partition.deleteRecordsTo(start)
  }

  failed(error: Error): void {
    this.#verifiedSourceEpoch = null
    this.#sourceStart = null
    this.#notBeforeMs =
      this.#clock.monotonic() + backoffMs(Math.min(this.#failures++, 10), FIRST_BACKOFF_MS, MAX_BACKOFF_MS)
    this.mirrored.failed(error)
  }

  async #handleOutOfRange(offset: number, source: Kafka): Promise<void> {
    const { partition, log } = this.mirrored
    const [found] = await source.admin().offsets.list({ topic: partition.topic, partition: partition.index }, 'start')
    if (found!.offset > offset) {
      this.#sourceStart = found!.offset
    } else {
      throw new DivergenceError(
        `the source has lost records: it ends before offset ${log.endOffset}, where the mirror ends`,
      )
    }
  }

  /** Empties the local log and restarts it at `offset`, because the source has deleted all earlier records. */
  async #startAt(offset: number): Promise<void> {
    const { endOffset } = this.mirrored.log
    if (offset <= endOffset) return
    // Streams deletes repartitioned records as soon as it has processed them.
    if (endOffset > 0 && !topicPolicy(this.mirrored.partition.topic).isPurged) {
      this.mirrored.gap = `the source deleted offsets ${endOffset} to ${offset - 1} before they were copied`
    }
    await this.mirrored.truncate((log) => log.truncateFullyAndStartAt(offset))
  }

  async #checkForDivergence(records: Buffer, sourceEnd: number): Promise<void> {
    const { log } = this.mirrored
    const end = log.endOffset
    if (records.length === 0) throw new Error(`the source ends at offset ${sourceEnd}, and the mirror at ${end}`)
    await this.stored
    const reading = log.read(end - 1, 1)
    const { errorCode, chunks } = reading instanceof Promise ? await reading : reading
    if (errorCode !== ErrorCode.NONE) {
      throw new Error(`cannot read the mirror's last batch: ${errorInfo(errorCode).text}`)
    }
    if (chunks.length === 0 || matchesSourceBatch(chunks[0]!, records)) return
    const causes = 'It had an unclean leader election, or its topic was recreated'
    throw new DivergenceError(`the source and the mirror have different records at offset ${end - 1}. ${causes}`)
  }

  #append(records: Buffer): void {
    const { log, partition } = this.mirrored
    let at = 0
    while (at < records.length && batchNextOffset(records, at) <= log.endOffset) at += nextBatch(records, at)
    if (at === records.length) return
    if (batchBaseOffset(records, at) < log.endOffset) {
      throw new DivergenceError(
        `cannot append: the mirror ends at offset ${log.endOffset}, in the middle of a source batch`,
      )
    }
    const result = partition.leaderRole!.appendMirrored(records.subarray(at))
    if (typeof result === 'number') throw new Error(`failed to append to the mirror topic: ${errorInfo(result).text}`)
    if (result.errorCode !== ErrorCode.NONE) {
      throw new Error(`failed to append to the mirror topic: ${result.errorMessage}`)
    }
    this.#uncommittedAppends++
    partition.whenCommitted(result.lastOffset, () => this.#uncommittedAppends--)
    this.stored = new Promise((resolve) => partition.whenAcknowledged(result.lastOffset, ACKS_LEADER, resolve))
  }
}
