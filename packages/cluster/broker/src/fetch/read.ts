/**
 * Reads the partitions of a fetch once and collects the available records. A fetch that waits calls this again when it
 * wakes up.
 *
 * The limits are counted like in Kafka. Partitions are read in the order of the request. The first batch of the first
 * partition with data is always returned completely. Every other batch must fit into the rest of the request's limit
 * and into the limit of its partition.
 *
 * Kafka also sends the beginning of the next batch. Ottla does not, because clients cannot use it and some fail on it.
 * But these bytes are counted as if they had been sent, for `minBytes` and for the limits of other partitions.
 *
 * Records in the object store are read only from the cache. Until they are there, the partition looks empty, and its
 * download wakes the fetch. So a slow store never holds up the other partitions of a request.
 */
import { type Clock, LoopBudget, type Uuid } from '@ottla/base'
import type { AbortedTransaction, PartitionLog, ReadResult, RemoteFetch } from '@ottla/log'
import { ErrorCode } from '@ottla/protocol'
import type { Partition } from '../replication/partition.ts'
import type { FetchAccount } from './memory.ts'

/**
 * One partition in a fetch. In a session with topic ids, the name is the one that the topic had when the partition was
 * added.
 */
export interface FetchTarget {
  readonly topicId: Uuid
  /** null if the topic id is unknown. */
  readonly topic: string | null
  readonly partition: number
  /** The value of `INTACT_REPLICA_TAG`, which a follower sends while it is outside the ISR. */
  readonly intactEpoch?: number | null
  readonly currentLeaderEpoch: number
  readonly fetchOffset: number
  readonly lastFetchedEpoch: number
  readonly logStartOffset: number
  readonly maxBytes: number
}

export interface FetchLimits {
  readonly clock: Clock
  /** The limit of the request, at most `fetch.max.bytes` of the broker. */
  readonly maxBytes: number
  /** null for followers, because consumers must not slow down replication. */
  readonly memory: FetchAccount | null
  /** True if the fetch has a single partition, counting idle ones. */
  readonly hasOnePartition: boolean
  readonly readCommitted: boolean
  /**
   * True for the debugging consumer (replica id -2), which reads up to the end of the log. Others read up to the high
   * watermark.
   */
  readonly toLogEnd: boolean
  /** True for consumers that support fetching from followers (KIP-392). */
  readonly fromFollowers: boolean
  /** True if the replication quota throttles this partition. */
  readonly isThrottled: (partition: Partition) => boolean
  /** Returns the preferred read replica, or null for this broker. */
  readonly preferredReplica: (partition: Partition, fetchOffset: number) => number | null
}

export interface PartitionOutcome {
  readonly errorCode: number
  readonly highWatermark: number
  readonly logStartOffset: number
  readonly hasRecords: boolean
  /** True if there is a diverging epoch or a preferred replica. These must be sent even if nothing else changed. */
  readonly hasNotice: boolean
  readonly partition: Partition | null
  readonly lastStableOffset: number
  /** Where the client's log diverges from this one (v12+), or null. */
  readonly diverging: { readonly epoch: number; readonly endOffset: number } | null
  /** The consumer should read from this broker. null if it should stay here. */
  readonly preferredReplica: number | null
  /** null if the client did not request them, or if the read failed. */
  readonly abortedTransactions: readonly AbortedTransaction[] | null
  /** Retained. Call `release` when the bytes are sent or not needed. */
  readonly records: ReadResult | null
  /** True if the records are in remote storage and not cached yet. A retriable error may give the reason. */
  readonly awaitsRemoteRead?: boolean
}

/** True if the topic or partition does not exist. Kafka checks this before it reads anything. */
export function isUnknownPartitionError(errorCode: number): boolean {
  return errorCode === ErrorCode.UNKNOWN_TOPIC_ID || errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
}

/** True if the client has every committed record that it may see. An empty result can also be due to a limit. */
export function isCaughtUp({ fetchOffset }: FetchTarget, outcome: PartitionOutcome, limits: FetchLimits): boolean {
  if (outcome.errorCode !== ErrorCode.NONE || outcome.hasNotice || outcome.records !== null) return false
  return fetchOffset >= (limits.readCommitted ? outcome.lastStableOffset : outcome.highWatermark)
}

/** Finds the partition for a target, or returns an error code. */
export type PartitionResolver = (target: FetchTarget, index: number) => Partition | number

/** The result of reading all partitions once. Its records are retained: call `release` if you do not use it. */
export class FetchRead {
  readonly outcomes: PartitionOutcome[] = []
  /** The number of bytes that count against the limits. */
  bytes = 0
  /** True if an error or a diverging epoch requires an immediate response. */
  urgent = false
  /** The number of unknown partitions. They do not complete the fetch, or the client would retry in a busy loop. */
  unknownPartitionCount = 0
  /** True if a partition waits for the object store. */
  awaitsRemoteRead = false
  readonly #memory: FetchAccount | null
  #recordBytes = 0
  /** The bytes that `#memory` has counted for this read. */
  #reservedBytes = 0

  constructor(memory: FetchAccount | null) {
    this.#memory = memory
  }

  add(outcome: PartitionOutcome, { maxBytes }: FetchTarget, limits: FetchLimits): void {
    const { records } = outcome
    if (records !== null && records.sizeInBytes > 0) {
      const { reachedMaxBytes, sizeInBytes } = records
      this.bytes += reachedMaxBytes
        ? Math.max(sizeInBytes, Math.min(maxBytes, this.remainingBytes(limits)))
        : sizeInBytes
      this.#recordBytes += sizeInBytes
    }
    this.reserve(0)
    this.outcomes.push(outcome)
    if (outcome.awaitsRemoteRead === true) this.awaitsRemoteRead = true
    else if (isUnknownPartitionError(outcome.errorCode)) this.unknownPartitionCount++
    else if (outcome.errorCode !== ErrorCode.NONE || outcome.hasNotice) this.urgent = true
  }

  /** The remaining byte limit. It can be negative only for the first partition. */
  remainingBytes({ maxBytes }: FetchLimits): number {
    return this.outcomes.length === 0 ? maxBytes : Math.max(0, maxBytes - this.bytes)
  }

  /** Accounts for the records read so far, plus `bytes` for a pending file read. */
  reserve(bytes: number): void {
    this.#setReserved(this.#recordBytes + bytes)
  }

  release(): void {
    this.#setReserved(0)
    for (const { records } of this.outcomes) records?.release()
  }

  #setReserved(bytes: number): void {
    if (bytes !== this.#reservedBytes) this.#memory?.add(bytes - this.#reservedBytes)
    this.#reservedBytes = bytes
  }
}

/** A longer read yields between steps of this size. After a failover, a follower's read covers thousands. */
const PARTITIONS_PER_STEP = 500
/** About 5 ms. */
const BUDGET_BYTES_PER_STEP = 2 * 1024 * 1024

/**
 * Synchronous if all partitions can be read from memory in one step. `onRead` receives each outcome at once, so that
 * its work is divided into the same steps.
 */
export function readPartitions(
  targets: readonly FetchTarget[],
  limits: FetchLimits,
  resolve: PartitionResolver,
  onRead?: (target: FetchTarget, index: number, outcome: PartitionOutcome) => void,
): FetchRead | Promise<FetchRead> {
  const read = new FetchRead(limits.memory)
  const add = (outcome: PartitionOutcome): void => {
    const index = read.outcomes.length
    read.add(outcome, targets[index]!, limits)
    onRead?.(targets[index]!, index, outcome)
  }
  let stepEnd = PARTITIONS_PER_STEP
  /** Reads until it has to wait, and returns that wait. */
  const proceed = (): Promise<void> | null => {
    while (read.outcomes.length < targets.length) {
      if (read.outcomes.length === stepEnd) {
        stepEnd += PARTITIONS_PER_STEP
        return nextStep(limits)
      }
      const outcome = readTarget(targets[read.outcomes.length]!, limits, read, resolve)
      if (outcome instanceof Promise) return outcome.then(add)
      add(outcome)
    }
    return null
  }
  try {
    const waiting = proceed()
    return waiting === null ? read : readRemaining(read, waiting, proceed)
  } catch (error) {
    read.release()
    throw error
  }
}

async function readRemaining(
  read: FetchRead,
  first: Promise<void>,
  proceed: () => Promise<void> | null,
): Promise<FetchRead> {
  try {
    for (let waiting: Promise<void> | null = first; waiting !== null; waiting = proceed()) await waiting
    return read
  } catch (error) {
    read.release()
    throw error
  }
}

/** Consumers share the budget of all requests. Followers only yield, because clients must not slow down replication. */
function nextStep({ clock, memory }: FetchLimits): Promise<void> {
  if (memory === null) return new Promise((resolve) => clock.defer(resolve))
  const budget = LoopBudget.of(clock)
  return budget.schedule(() => budget.spend(BUDGET_BYTES_PER_STEP))
}

function readTarget(
  target: FetchTarget,
  limits: FetchLimits,
  read: FetchRead,
  resolve: PartitionResolver,
): PartitionOutcome | Promise<PartitionOutcome> {
  const partition = resolve(target, read.outcomes.length)
  if (typeof partition === 'number') return errorOutcome(partition, null)
  // In a fetch, any negative epoch means that the client does not know the epoch.
  const epoch = Math.max(target.currentLeaderEpoch, -1)
  const error = limits.fromFollowers ? partition.checkReplica(epoch) : partition.checkLeader(epoch)
  if (error !== ErrorCode.NONE) return errorOutcome(error, partition)
  const log = partition.log!
  // A new leader may still be writing records of the last epoch to its file. A follower that has them must not remove
  // them.
  if (limits.toLogEnd && log.writtenOffset < partition.epochStartOffset) {
    return errorOutcome(ErrorCode.NOT_LEADER_OR_FOLLOWER, partition)
  }
  if (target.fetchOffset < log.logStartOffset) return errorOutcome(ErrorCode.OFFSET_OUT_OF_RANGE, partition)
  const diverging = findDivergingEpoch(log, target)
  if (typeof diverging === 'number') return errorOutcome(diverging, partition)
  if (diverging !== null) return successOutcome(partition, log, limits, null, diverging)
  const isRemote = target.fetchOffset < log.localStartOffset
  // A null memory account identifies a follower, which needs the log start offset from this response.
  if (isRemote && limits.memory === null) {
    return {
      ...successOutcome(partition, log, limits, null, null),
      errorCode: ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE,
    }
  }
  const preferredReplica = limits.preferredReplica(partition, target.fetchOffset)
  if (preferredReplica !== null) {
    return { ...successOutcome(partition, log, limits, null, null), preferredReplica, hasNotice: true }
  }
  return readRecords(partition, target, limits, read, isRemote)
}

function readRecords(
  partition: Partition,
  target: FetchTarget,
  limits: FetchLimits,
  read: FetchRead,
  isRemote: boolean,
): PartitionOutcome | Promise<PartitionOutcome> {
  const log = partition.log!
  const end = limits.toLogEnd ? log.writtenOffset : log.highWatermark
  // Like Kafka, compare with the end of the log: between high watermark and end, the result is empty and not an error.
  if (target.fetchOffset > log.writtenOffset) return errorOutcome(ErrorCode.OFFSET_OUT_OF_RANGE, partition)
  if (limits.isThrottled(partition)) return successOutcome(partition, log, limits, null, null)
  const limitOffset = limits.readCommitted ? Math.min(end, log.lastStableOffset) : end
  const minOneBatch = read.bytes === 0
  if (target.fetchOffset >= limitOffset) return successOutcome(partition, log, limits, null, null)
  const maxBytes = Math.min(target.maxBytes, read.remainingBytes(limits), limits.memory?.remainingBytes() ?? Infinity)
  // In Kafka, reading a negative number of bytes fails with an unexpected error. With 0, it returns the first batch.
  if (maxBytes < 0) return errorOutcome(ErrorCode.UNKNOWN_SERVER_ERROR, partition)
  if (maxBytes === 0 && !minOneBatch) return successOutcome(partition, log, limits, null, null)
  const params = { offset: target.fetchOffset, maxBytes, limitOffset, minOneBatch }
  return isRemote ? readRemote(partition, limits, read, params) : readLocal(partition, limits, read, params)
}

type ReadParams = Omit<RemoteFetch, 'readCommitted' | 'client' | 'isOnlyPartition'>

function readLocal(
  partition: Partition,
  limits: FetchLimits,
  read: FetchRead,
  params: ReadParams,
): PartitionOutcome | Promise<PartitionOutcome> {
  const log = partition.log!
  const result = log.read(params.offset, params.maxBytes, params)
  if (!(result instanceof Promise)) return toOutcome(partition, log, limits, result)
  read.reserve(params.maxBytes)
  return result.then((fileResult) => {
    const outcome = toOutcome(partition, log, limits, fileResult)
    if (!limits.readCommitted || !log.isTiered || params.offset >= log.localStartOffset) return outcome
    // The segment was removed during the read, and with it its aborted transactions.
    outcome.records?.release()
    return errorOutcome(ErrorCode.KAFKA_STORAGE_ERROR, partition)
  })
}

function readRemote(
  partition: Partition,
  limits: FetchLimits,
  read: FetchRead,
  params: ReadParams,
): PartitionOutcome | Promise<PartitionOutcome> {
  const log = partition.log!
  if (log.remote === null) {
    return { ...errorOutcome(ErrorCode.REPLICA_NOT_AVAILABLE, partition), awaitsRemoteRead: true }
  }
  const { readCommitted, memory } = limits
  const found = log.remote.tryRead({
    ...params,
    readCommitted,
    client: memory!.client,
    isOnlyPartition: limits.hasOnePartition,
  })
  if (found === null) return { ...successOutcome(partition, log, limits, null, null), awaitsRemoteRead: true }
  const { errorCode, sizeInBytes, nextOffset } = found.records
  if (errorCode !== ErrorCode.NONE) {
    return { ...errorOutcome(errorCode, partition), awaitsRemoteRead: errorCode !== ErrorCode.CORRUPT_MESSAGE }
  }
  // A topic that once was compacted has gaps.
  if (sizeInBytes === 0 && nextOffset >= log.localStartOffset) {
    return readLocal(partition, limits, read, { ...params, offset: nextOffset })
  }
  const outcome = successOutcome(partition, log, limits, found.records, null)
  return readCommitted ? { ...outcome, abortedTransactions: found.aborted } : outcome
}

function toOutcome(partition: Partition, log: PartitionLog, limits: FetchLimits, result: ReadResult): PartitionOutcome {
  if (result.errorCode !== ErrorCode.NONE) return errorOutcome(result.errorCode, partition)
  result.retain()
  return successOutcome(partition, log, limits, result, null)
}

function successOutcome(
  partition: Partition,
  log: PartitionLog,
  limits: FetchLimits,
  records: ReadResult | null,
  diverging: PartitionOutcome['diverging'],
): PartitionOutcome {
  let aborted: PartitionOutcome['abortedTransactions'] = null
  if (limits.readCommitted && diverging === null) {
    aborted =
      records === null || records.sizeInBytes === 0
        ? []
        : log.abortedTransactions(records.baseOffset, records.nextOffset)
  }
  return {
    partition,
    errorCode: ErrorCode.NONE,
    highWatermark: log.highWatermark,
    lastStableOffset: log.lastStableOffset,
    logStartOffset: log.logStartOffset,
    hasRecords: records !== null && records.sizeInBytes > 0,
    hasNotice: diverging !== null,
    diverging,
    preferredReplica: null,
    abortedTransactions: aborted,
    records,
  }
}

function errorOutcome(errorCode: number, partition: Partition | null): PartitionOutcome {
  return {
    partition,
    errorCode,
    highWatermark: -1,
    lastStableOffset: -1,
    logStartOffset: -1,
    hasRecords: false,
    hasNotice: false,
    diverging: null,
    preferredReplica: null,
    // As in Kafka, the list is empty if the partition does not exist, and null after other errors.
    abortedTransactions: isUnknownPartitionError(errorCode) ? [] : null,
    records: null,
  }
}

/**
 * Compares the client's last epoch with the log. If the log already left that epoch at a lower offset, the client must
 * truncate its records. An unknown epoch cannot be compared and is an error.
 */
function findDivergingEpoch(log: PartitionLog, target: FetchTarget): PartitionOutcome['diverging'] | number {
  if (target.lastFetchedEpoch < 0) return null
  const localEpochEnd = log.endOffsetForEpoch(target.lastFetchedEpoch)
  if (localEpochEnd.epoch < 0) return ErrorCode.OFFSET_OUT_OF_RANGE
  if (localEpochEnd.epoch < target.lastFetchedEpoch || localEpochEnd.endOffset < target.fetchOffset) {
    return localEpochEnd
  }
  return null
}
