/** Copies the new batches of one partition into chunks. */
import { type Clock, crc32c } from '@ottla/base'
import { topicPolicy } from '@ottla/base/system-topics'
import type { Kafka, TopicPartition } from '@ottla/client'
import { matchesSourceBatch } from '@ottla/platform'
import {
  BATCH_HEADER_SIZE,
  batchLeaderEpoch,
  batchMaxTimestamp,
  batchNextOffset,
  batchRecordCount,
  isTransactional,
} from '@ottla/protocol'
import { type Archive, hasCode } from '../archive.ts'
import { type Chunk, type Marker, type SavedPartition, topicFolder, zeroPad } from '../format.ts'
import { fetchFrom, LogTruncatedError, listOffsets } from '../source.ts'
import { OpenTransactions } from '../transactions.ts'
import { partitionName, sum } from '../work.ts'

export interface Attempt {
  readonly kafka: Kafka
  readonly clock: Clock
  readonly archive: Archive
  /** The key prefix of this attempt's chunks. */
  readonly prefix: string
  readonly chunkBytes: number
  readonly warn: (text: string) => void
}

/** True if compaction has removed records from `from` up to the end of the batches, or has left no batch at all. */
function hasHoles(batches: readonly Buffer[], from: number): boolean {
  const last = batches.at(-1)
  return last === undefined || sum(batches.map((batch) => batchRecordCount(batch, 0))) < batchNextOffset(last, 0) - from
}

export class PartitionBackup {
  readonly topicPartition: TopicPartition
  /** The next offset to copy. */
  end: number
  /** The copy has no gap from this offset on. */
  start: number
  readonly #attempt: Attempt
  readonly #mayHaveHoles: boolean
  readonly #chunks: Chunk[] = []
  #base: SavedPartition['base'] = 'new'
  #lastBatch: string | null = null
  #openTransactions = new OpenTransactions([])

  constructor(attempt: Attempt, partition: TopicPartition, start: number, mayHaveHoles: boolean) {
    this.#attempt = attempt
    this.topicPartition = partition
    this.start = start
    this.end = start
    this.#mayHaveHoles = mayHaveHoles
  }

  /** Resumes after the previous run, unless the log has diverged from that run's copy. */
  async continueAfter(before: SavedPartition, sourceEnd: number): Promise<void> {
    if (sourceEnd < before.end || !(await this.#matchesLastBatch(before, sourceEnd))) {
      this.#attempt.warn(
        `partition ${partitionName(this.topicPartition)} has lost records since the previous run, and will be copied again`,
      )
    } else if (this.#mayHaveHoles && before.mayLackTombstones === true) {
      this.#base = 'recopied'
    } else {
      const { start } = this
      this.#base = 'continued'
      this.start = before.start
      this.end = before.end
      this.#lastBatch = before.lastBatch
      this.#openTransactions = new OpenTransactions(before.open)
      if (start > before.end) this.#skipTo(start)
    }
  }

  /**
   * Copies at least up to `end`, and reports the number of copied offsets to `advance`. After a LogTruncatedError, this
   * copy must be discarded.
   */
  async copyTo(end: number, advance: (offsets: number) => void): Promise<void> {
    let pending: Buffer[] = []
    let size = 0
    for (let offset = this.end; offset < end;) {
      const batches = await this.#fetch(offset, end)
      await this.#checkLeaderChange(pending.at(-1), batches?.[0])
      if (this.#base === 'continued' && batches !== null && hasHoles(batches, offset)) {
        return await this.#recopy(end, advance)
      }
      const from = offset
      for (const batch of batches ?? []) {
        if (offset >= end) break
        pending.push(batch)
        offset = batchNextOffset(batch, 0)
        if ((size += batch.length) < this.#attempt.chunkBytes) continue
        await this.#writeChunk(pending)
        pending = []
        size = 0
      }
      if (batches?.length === 0) offset = end
      if (batches === null) {
        await this.#writeChunk(pending)
        pending = []
        size = 0
        this.#skipTo((offset = await this.#logStartAfter(offset)))
      }
      advance(Math.min(offset, end) - from)
    }
    await this.#writeChunk(pending)
    this.end = Math.max(this.end, end)
  }

  /** `start` and `cut` are the offsets of the log at the time of the run. */
  saved(start: number, cut: number): SavedPartition {
    const from = Math.max(start, this.start)
    const base = this.#base
    const lastBatch = this.#lastBatch
    const chunks = this.#chunks
    return {
      base,
      start: from,
      cut: Math.max(from, cut),
      end: this.end,
      lastBatch,
      open: this.#openTransactions.list(),
      chunks,
    }
  }

  /**
   * Compaction has removed records that no run has seen. One may have been a tombstone or an abort marker for records
   * in earlier chunks. The topic's configs cannot rule that out, because they may have changed and changed back.
   */
  async #recopy(end: number, advance: (offsets: number) => void): Promise<void> {
    const remaining = end - this.end
    this.start = await this.#logStart()
    this.end = this.start
    this.#base = 'recopied'
    this.#chunks.length = 0
    this.#lastBatch = null
    this.#openTransactions = new OpenTransactions([])
    const scale = remaining / (end - this.start)
    await this.copyTo(end, (offsets) => advance(Math.floor(offsets * scale)))
  }

  /** A new leader may have replaced the records that were just copied. */
  async #checkLeaderChange(pending: Buffer | undefined, next: Buffer | undefined): Promise<void> {
    const last = pending ?? (this.#lastBatch === null ? undefined : Buffer.from(this.#lastBatch, 'base64'))
    if (last === undefined || next === undefined || batchLeaderEpoch(last, 0) === batchLeaderEpoch(next, 0)) return
    if (await this.#wasTruncated(last)) throw this.#truncatedError()
  }

  async #wasTruncated(batch: Buffer): Promise<boolean> {
    const { topic, partition } = this.topicPartition
    const position = { partition, offset: batchNextOffset(batch, 0), leaderEpoch: batchLeaderEpoch(batch, 0) }
    return (await this.#attempt.kafka.admin().offsets.findTruncation(topic, position)) !== null
  }

  #truncatedError(): LogTruncatedError {
    return new LogTruncatedError(`partition ${partitionName(this.topicPartition)} has lost records during the backup`)
  }

  /** Epochs reveal a truncation even if the batch was compacted away. Its header reveals one within an epoch. */
  async #matchesLastBatch({ lastBatch }: SavedPartition, sourceEnd: number): Promise<boolean> {
    if (lastBatch === null) return true
    const savedHeader = Buffer.from(lastBatch, 'base64')
    if (await this.#wasTruncated(savedHeader)) return false
    const offset = batchNextOffset(savedHeader, 0) - 1
    const [sourceBatch] = offset < this.start ? [] : ((await this.#fetch(offset, sourceEnd, 1)) ?? [])
    return sourceBatch === undefined || matchesSourceBatch(savedHeader, sourceBatch)
  }

  /** Resolves to null if the offset is out of range. */
  async #fetch(offset: number, end: number, maxBytes?: number): Promise<readonly Buffer[] | null> {
    try {
      const range = { offset, end, mayHaveHoles: this.#mayHaveHoles, maxBytes }
      return await fetchFrom(this.#attempt.kafka, this.#attempt.clock, this.topicPartition, range)
    } catch (error) {
      if (hasCode(error, 'OFFSET_OUT_OF_RANGE')) return null
      throw error
    }
  }

  async #logStart(): Promise<number> {
    const starts = await listOffsets(this.#attempt.kafka, [this.topicPartition], 'start')
    return starts.get(partitionName(this.topicPartition))!
  }

  async #logStartAfter(offset: number): Promise<number> {
    const start = await this.#logStart()
    if (start <= offset) throw this.#truncatedError()
    return start
  }

  #skipTo(start: number): void {
    // Kafka Streams deletes these records as soon as it has read them.
    if (!topicPolicy(this.topicPartition.topic).isPurged) {
      const offsets = `offsets ${this.end} to ${start - 1} of partition ${partitionName(this.topicPartition)}`
      this.#attempt.warn(`the cluster has deleted ${offsets} before they were copied. Back up more often`)
    }
    this.start = start
    this.end = start
    this.#openTransactions = new OpenTransactions([])
  }

  async #writeChunk(batches: readonly Buffer[]): Promise<void> {
    const last = batches.at(-1)
    if (last === undefined) return
    const { archive, prefix } = this.#attempt
    const from = this.end
    const to = batchNextOffset(last, 0)
    const bytes = Buffer.concat(batches)
    const checksum = crc32c(bytes)
    const { topic, partition } = this.topicPartition
    // An attempt can copy an offset twice. The checksum keeps a delayed first write from replacing the second.
    const key = `${prefix}${topicFolder(topic)}/${partition}/${zeroPad(from, 20)}-${checksum.toString(16)}`
    await archive.put(key, bytes)
    const markers = new Map<string, Marker>()
    for (const batch of batches) {
      const marker = this.#openTransactions.add(batch)
      if (marker !== null) markers.set(marker.producerId, marker)
    }
    this.#chunks.push({
      key,
      size: bytes.length,
      crc32c: checksum,
      from,
      to,
      firstMs: batchMaxTimestamp(batches[0]!, 0),
      maxMs: batches.reduce((max, batch) => Math.max(max, batchMaxTimestamp(batch, 0)), -1),
      hasHoles: hasHoles(batches, from),
      hasTransactions: batches.some((batch) => isTransactional(batch, 0)),
      open: this.#openTransactions.list(),
      markers: [...markers.values()],
    })
    this.end = to
    this.#lastBatch = last.toString('base64', 0, BATCH_HEADER_SIZE)
  }
}
