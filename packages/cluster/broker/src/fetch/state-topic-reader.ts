/**
 * Replays a topic that holds state for the broker itself, and keeps following it. Reads are `read_committed`, so the
 * broker sees the same state as the clients of that topic. Each leader has at most one fetch in flight.
 */

import { backoffMs, type Clock, type Logger, LoopBudget, type Timer } from '@ottla/base'
import type { TopicImage, TopicsImage } from '@ottla/metadata'
import {
  batchBaseOffset,
  batchError,
  batchLeaderEpoch,
  createFetchRequest,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createListOffsetsRequest,
  createListOffsetsRequestListOffsetsPartition,
  createListOffsetsRequestListOffsetsTopic,
  ErrorCode,
  errorInfo,
  FetchRequestType,
  type FetchResponsePartitionData,
  ListOffsetsRequestType,
  lastOffsetOf,
  nextBatch,
  toSingleBuffer,
} from '@ottla/protocol'
import type { BrokerPeers } from '../cluster/broker-peers.ts'
import { readStoredRecords, type StoredRecord } from './stored-records.ts'

const MIN_FETCH_VERSION = 13
/** From this version on, a new leader withholds its end offset until it knows its high watermark (KIP-207). */
const LIST_OFFSETS_VERSION = 5
const READ_COMMITTED = 1
const LATEST = -1n
const EARLIEST = -2n
const PARTITION_MAX_BYTES = 1 << 20
/** Parsing a record takes about this many times as long as decompressing it. */
const APPLY_COST_FACTOR = 16
const RETRY_BACKOFF_MS = 50
const MAX_RETRY_BACKOFF_MS = 200
/** The number of consecutive failures that causes one warning. */
const WARN_AFTER_FAILURES = 50

interface ReaderContext {
  readonly clock: Clock
  readonly logger: Logger
  readonly metadata: { readonly image: { readonly topics: Pick<TopicsImage, 'topicById'> } }
  readonly peers: Pick<BrokerPeers, 'request'>
}

interface ReaderOptions {
  /** A recreated topic has another id, and needs a new reader. */
  readonly topic: Pick<TopicImage, 'id' | 'name'>
  /** If false, missing offsets count as corruption. */
  readonly isCompacted: boolean
  readonly maxWaitMs: number
  /** If it throws, the record is skipped with a warning. */
  readonly apply: (record: StoredRecord) => void
  /** Called after a position or `isLoaded` may have changed. */
  readonly onProgress: () => void
  /** Called before a partition is replayed again, because retention or a truncation removed its position. */
  readonly onRewind?: () => void
}

interface Position {
  readonly index: number
  next: number
  /** The last stable offset when loading began. null until the leader has returned it. */
  initialEnd: number | null
  /** Lets the leader detect a truncation even if the log has since grown past `next` (KIP-320). */
  lastBatch?: { readonly nextOffset: number; readonly leaderEpoch: number } | undefined
}

export class StateTopicReader {
  readonly #context: ReaderContext
  readonly #options: ReaderOptions
  readonly #positions = new Map<number, Position>()
  /** The leaders with a fetch in flight (null), or with a retry timer. */
  readonly #busyLeaders = new Map<number, Timer | null>()
  #failures = 0
  #isClosed = false

  constructor(context: ReaderContext, options: ReaderOptions) {
    this.#context = context
    this.#options = options
  }

  /** All committed records below this offset were applied. */
  position(partition: number): number {
    return this.#positions.get(partition)?.next ?? 0
  }

  /** True once the records that were committed before this reader started have been applied. */
  isLoaded(partition: number): boolean {
    return this.position(partition) >= (this.#positions.get(partition)?.initialEnd ?? Infinity)
  }

  /** Queries the leader. Rejects if it is unavailable. */
  async lastStableOffset(partition: number): Promise<number> {
    const leader = this.#topic()?.partitions.get(partition)?.leader ?? -1
    const offset = (await this.#listOffsets(leader, [partition], LATEST)).get(partition)
    if (offset === undefined) {
      throw new Error(`cannot read the state topic: broker ${leader} did not return the last stable offset`)
    }
    return offset
  }

  /** Fetches from every idle leader. Call it to start, and for each metadata image. */
  update(): void {
    if (this.#isClosed) return
    for (const [leader, ledPartitions] of Map.groupBy(
      this.#topic()?.partitions ?? [],
      ([, partition]) => partition.leader,
    )) {
      if (leader < 0 || this.#busyLeaders.has(leader)) continue
      const positions = ledPartitions.map(
        ([index]) => this.#positions.get(index) ?? { index, next: 0, initialEnd: null },
      )
      for (const position of positions) this.#positions.set(position.index, position)
      void this.#poll(leader, positions)
    }
  }

  /** No callback runs afterwards. Callbacks may call this method. */
  close(): void {
    this.#isClosed = true
    for (const timer of this.#busyLeaders.values()) timer?.cancel()
  }

  #topic(): TopicImage | undefined {
    return this.#context.metadata.image.topics.topicById(this.#options.topic.id)
  }

  async #poll(leader: number, positions: readonly Position[]): Promise<void> {
    const pollAgain = (): void => {
      this.#busyLeaders.delete(leader)
      this.update()
    }
    this.#busyLeaders.set(leader, null)
    try {
      const unknown = positions.filter(({ initialEnd }) => initialEnd === null).map(({ index }) => index)
      for (const [index, offset] of await this.#listOffsets(leader, unknown, LATEST)) {
        this.#positions.get(index)!.initialEnd ??= offset
        if (!this.#isClosed) this.#options.onProgress()
      }
      await this.#fetch(leader, positions)
      this.#failures = 0
      pollAgain()
    } catch (error) {
      if (this.#isClosed) return
      const { clock, logger } = this.#context
      const delayMs = backoffMs(this.#failures++, RETRY_BACKOFF_MS, MAX_RETRY_BACKOFF_MS)
      const level = this.#failures === WARN_AFTER_FAILURES ? 'warn' : 'debug'
      logger.log(level, 'failed to read a state topic; retrying', { topic: this.#options.topic.name, leader, error })
      this.#busyLeaders.set(leader, clock.schedule(delayMs, pollAgain))
    }
  }

  /** The result omits partitions with an error. */
  async #listOffsets(leader: number, indexes: readonly number[], timestamp: bigint): Promise<Map<number, number>> {
    if (indexes.length === 0) return new Map()
    const partitions = indexes.map((partitionIndex) =>
      createListOffsetsRequestListOffsetsPartition({ partitionIndex, timestamp }),
    )
    const topics = [createListOffsetsRequestListOffsetsTopic({ name: this.#options.topic.name, partitions })]
    const request = createListOffsetsRequest({ replicaId: -1, isolationLevel: READ_COMMITTED, topics })
    const response = await this.#context.peers.request(leader, ListOffsetsRequestType, request, LIST_OFFSETS_VERSION)
    const found = response.topics[0]!.partitions.filter(({ errorCode }) => errorCode === ErrorCode.NONE)
    return new Map(found.map(({ partitionIndex, offset }) => [partitionIndex, offset]))
  }

  async #fetch(leader: number, positions: readonly Position[]): Promise<void> {
    const partitions = positions.map(({ index, next, lastBatch }) =>
      createFetchRequestFetchPartition({
        partition: index,
        fetchOffset: next,
        lastFetchedEpoch:
          this.#options.onRewind !== undefined && lastBatch?.nextOffset === next ? lastBatch.leaderEpoch : -1,
        partitionMaxBytes: PARTITION_MAX_BYTES,
      }),
    )
    const request = createFetchRequest({
      isolationLevel: READ_COMMITTED,
      maxWaitMs: positions.every(({ index }) => this.isLoaded(index)) ? this.#options.maxWaitMs : MAX_RETRY_BACKOFF_MS,
      minBytes: 1,
      maxBytes: 8 * PARTITION_MAX_BYTES,
      topics: [createFetchRequestFetchTopic({ topicId: this.#options.topic.id, partitions })],
    })
    const response = await this.#context.peers.request(leader, FetchRequestType, request, MIN_FETCH_VERSION)
    let problem = response.errorCode === ErrorCode.NONE ? null : errorInfo(response.errorCode).name
    for (const data of response.responses[0]?.partitions ?? []) {
      const position = this.#positions.get(data.partitionIndex)!
      if (data.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) await this.#rewind(leader, position)
      if (data.errorCode !== ErrorCode.NONE) problem = errorInfo(data.errorCode).name
      else if (data.divergingEpoch.endOffset >= 0) await this.#rewind(leader, position)
      else await this.#replay(position, data).catch((error: Error) => (problem = error.message))
    }
    if (!this.#isClosed) this.#options.onProgress()
    if (problem !== null) throw new Error(problem)
  }

  async #rewind(leader: number, position: Position): Promise<void> {
    const start = (await this.#listOffsets(leader, [position.index], EARLIEST)).get(position.index)
    if (start === undefined || this.#isClosed) return
    if (position.next > 0) this.#options.onRewind?.()
    position.next = start
    position.lastBatch = undefined
  }

  async #replay(position: Position, data: FetchResponsePartitionData): Promise<void> {
    const { topic, isCompacted, apply } = this.#options
    const bytes = toSingleBuffer(data.records ?? [])
    if (bytes.length === 0 && position.initialEnd !== null && position.next < position.initialEnd) {
      // Either an unclean election has lowered the end, or compaction has removed the last records.
      if (data.lastStableOffset < position.initialEnd) position.initialEnd = null
      else if (isCompacted) position.next = position.initialEnd
    }
    checkIntact(bytes, position, isCompacted)
    const budget = LoopBudget.of(this.#context.clock)
    const read = await readStoredRecords(bytes, position.next, Infinity, budget, data.abortedTransactions ?? [])
    // One warning covers the whole fetch, because a small batch can hold a million invalid records.
    let invalid = read.error === null ? null : { count: 1, offset: read.next - 1, error: read.error }
    for (const record of read.records) {
      while (budget.isSpent) await budget.refilled()
      // After a leader change, two fetches can return the same records.
      if (this.#isClosed || record.offset < position.next) continue
      position.next = record.offset + 1
      budget.spend(APPLY_COST_FACTOR * ((record.key?.length ?? 0) + (record.value?.length ?? 0)))
      try {
        budget.timed(() => apply(record))
      } catch (error) {
        invalid ??= { count: 0, offset: record.offset, error: String(error) }
        invalid.count++
      }
    }
    position.next = Math.max(position.next, read.next)
    position.lastBatch = lastBatchOf(bytes, position.lastBatch)
    const fields = { topic: topic.name, partition: position.index, ...invalid }
    if (invalid !== null) this.#context.logger.log('warn', 'skipped invalid records in a state topic', fields)
  }
}

function lastBatchOf(bytes: Buffer, previous: Position['lastBatch']): Position['lastBatch'] {
  let last = -1
  for (let at = 0; nextBatch(bytes, at) > 0; at += nextBatch(bytes, at)) last = at
  return last < 0 ? previous : { nextOffset: lastOffsetOf(bytes, last) + 1, leaderEpoch: batchLeaderEpoch(bytes, last) }
}

/** A leader serves a corrupt batch while no other replica is in sync. Skipping the batch would lose state. */
function checkIntact(bytes: Buffer, { index, next }: Position, allowsGaps: boolean): void {
  for (let at = 0, expected = next; nextBatch(bytes, at) > 0; at += nextBatch(bytes, at)) {
    const hasGap = !allowsGaps && batchBaseOffset(bytes, at) > expected
    const fault = batchError(bytes, at) ?? (hasGap ? 'offsets are missing' : null)
    if (fault !== null) throw new Error(`partition ${index} is corrupt at offset ${expected}: ${fault}`)
    expected = lastOffsetOf(bytes, at) + 1
  }
}
