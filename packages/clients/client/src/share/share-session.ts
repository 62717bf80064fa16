import { addToGroup, sleep, type Uuid } from '@ottla/base'
import {
  ErrorCode,
  type ShareAcknowledgeRequest,
  ShareAcknowledgeRequestType,
  type ShareAcknowledgeResponse,
  ShareFetchRequestType,
  type ShareFetchResponse,
  type ShareFetchResponsePartitionData,
  toSingleBuffer,
} from '@ottla/protocol'
import { MAX_CORRUPT_FETCHES } from '../consumer/assigned-partition.ts'
import type { ConsumerRecord } from '../consumer/record.ts'
import { broker } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { brokerError, KafkaError } from '../errors.ts'
import { Acknowledge, acquiredOffsets } from './acquired.ts'
import { isPermanentPartitionError } from './partition-errors.ts'
import { type LockHandle, ShareLocks } from './share-locks.ts'
import type { ShareMetrics } from './share-metrics.ts'

export interface SharePartition {
  readonly topic: string
  readonly topicId: Uuid
  readonly partition: number
}

/** A record that the broker has given to this member. No other member gets it until it is released. */
export interface AcquiredRecord {
  readonly record: ConsumerRecord
  readonly deliveryCount: number
  readonly lock: LockHandle
  readonly acknowledge: (acknowledgeType: Acknowledge) => void
}

interface Acknowledgement {
  readonly offset: number
  readonly acknowledgeType: Acknowledge
}

export interface ShareSessionOptions {
  readonly groupId: string
  readonly memberId: string
  readonly lane: string
  readonly metrics: ShareMetrics
  readonly maxRecords: number
  /** The maximum time for which the locks of a record are renewed, in ms. */
  readonly maxLockMs: number
  readonly hasCapacity: () => boolean
  /** Resolves when `hasCapacity` may have changed, or after a short time. */
  readonly awaitCapacity: () => Promise<void>
  readonly onError: (error: KafkaError) => void
  readonly onRecords: (records: readonly AcquiredRecord[]) => void
}

/**
 * Reads from one broker for a share group. A session belongs to a connection, and a broker handles one request of a
 * connection at a time. So fetches and acknowledgements are sent sequentially.
 */
export class ShareSession {
  readonly #engine: Engine
  readonly #brokerId: number
  readonly #options: ShareSessionOptions
  #desired = new Map<string, SharePartition>()
  #inSession = new Map<string, SharePartition>()
  #pendingAcks = new Map<SharePartition, Acknowledgement[]>()
  readonly #locks: ShareLocks
  readonly #corruptFetches = new WeakMap<SharePartition, number>()
  #epoch = 0
  #closed = false

  constructor(engine: Engine, brokerId: number, options: ShareSessionOptions) {
    this.#engine = engine
    this.#brokerId = brokerId
    this.#options = options
    this.#locks = new ShareLocks(options.maxLockMs)
  }

  read(partitions: readonly SharePartition[]): void {
    const before = this.#desired
    this.#desired = new Map(
      partitions.map((partition) => {
        const key = keyOf(partition)
        return [key, before.get(key) ?? partition]
      }),
    )
  }

  /** Resolves after `close`, when all records are acknowledged. */
  async run(): Promise<void> {
    while (!this.#closed) {
      try {
        const due = this.#locks.due(this.#engine.world.clock.monotonic())
        if (due.size > 0) await this.#renew(due)
        if (this.#options.hasCapacity() && this.#desired.size > 0) {
          await this.#fetch()
        } else {
          await this.#options.awaitCapacity()
          if (this.#pendingAcks.size > 0) await this.#acknowledge(this.#takeAcknowledged())
        }
      } catch (error) {
        if (!(error instanceof KafkaError)) throw error
        if (!error.retriable && !SESSION_ERRORS.has(error.errorCode)) throw error
        // The session is lost. The broker gives its records to other members, so acknowledgements are useless.
        this.#epoch = 0
        this.#pendingAcks.clear()
        this.#locks.forget()
        this.#engine.forget(broker(this.#brokerId), error.errorCode)
        await sleep(this.#engine.world.clock, RETRY_BACKOFF_MS)
      }
    }
    if (this.#epoch > 0) await this.#acknowledge(this.#takeAcknowledged(), { isLast: true }).catch(() => {})
  }

  close(): void {
    this.#closed = true
  }

  async #fetch(): Promise<void> {
    const { groupId, memberId, maxRecords, lane, metrics } = this.#options
    const isNewSession = this.#epoch === 0
    const known = isNewSession ? new Map<string, SharePartition>() : this.#inSession
    const desired = this.#desired
    const added = difference(desired, known)
    const acknowledged = isNewSession ? new Map<SharePartition, Acknowledgement[]>() : this.#takeAcknowledged()
    // An acknowledgement adds its partition to the session. Unless a revoked partition is forgotten again, the broker
    // would keep acquiring its records for this member, until they reach their delivery limit.
    const revoked = [...acknowledged.keys()].filter((partition) => !desired.has(keyOf(partition)))
    const removed = [...new Set([...difference(known, desired), ...revoked])]
    const request = ShareFetchRequestType.create({
      groupId,
      memberId,
      shareSessionEpoch: this.#epoch,
      maxWaitMs: FETCH_MAX_WAIT_MS,
      minBytes: 1,
      maxBytes: FETCH_MAX_BYTES,
      maxRecords,
      batchSize: maxRecords,
      shareAcquireMode: RECORD_LIMIT_MODE,
      topics: topicsOf([...added, ...acknowledged.keys()], acknowledged),
      forgottenTopicsData: removed.map((partition) => ({
        topicId: partition.topicId,
        partitions: [partition.partition],
        unknownTags: null,
      })),
    })
    let canRenew = false
    const body = (version: number): typeof request => {
      canRenew = version >= FIRST_VERSION_WITH_RENEWAL
      return request
    }
    const sentAt = this.#engine.world.clock.monotonic()
    const responding = this.#engine.attempt(ShareFetchRequestType, body, broker(this.#brokerId), { lane })
    const response = await this.#countAcknowledgements(acknowledged, responding)
    metrics.fetchTimes.record(sentAt, response.throttleTimeMs)
    this.#locks.durationMs = canRenew ? response.acquisitionLockTimeoutMs : 0
    this.#inSession = desired
    this.#epoch = this.#epoch === LARGEST_EPOCH ? 1 : this.#epoch + 1
    const staleTopics = new Set<string>()
    let hasRecords = false
    for (const { topicId, partitions } of response.responses) {
      for (const data of partitions) {
        const partition = desired.get(keyOf({ topicId, partition: data.partitionIndex }))
        if (partition === undefined) continue
        this.#checkPartitionError(partition, data)
        hasRecords ||= data.acquiredRecords.length > 0
        if (data.errorCode !== ErrorCode.NONE) staleTopics.add(partition.topic)
        else if (this.#engine.cpu === null) this.#deliverAcquired(partition, data)
        else this.#engine.cpu.measure(() => this.#deliverAcquired(partition, data))
      }
    }
    // The leader may have changed. With fresh metadata, the partitions move to the session with the new one.
    if (staleTopics.size > 0) await this.#engine.refresh([...staleTopics])
    // The broker reports an error without waiting, so the next fetch would spin.
    if (staleTopics.size > 0 && !hasRecords) await sleep(this.#engine.world.clock, RETRY_BACKOFF_MS)
  }

  /** Reports an error that retrying cannot resolve. The session stays open, so processed records are acknowledged. */
  #checkPartitionError(fetched: SharePartition, { errorCode, errorMessage }: ShareFetchResponsePartitionData): void {
    const corruptFetches = errorCode === ErrorCode.CORRUPT_MESSAGE ? (this.#corruptFetches.get(fetched) ?? 0) + 1 : 0
    this.#corruptFetches.set(fetched, corruptFetches)
    if (!isPermanentPartitionError(errorCode)) return
    const { topic, partition } = fetched
    const error = brokerError(errorCode, errorMessage, { request: 'ShareFetch', topic, partition })
    const isRetried = corruptFetches > 0 && corruptFetches < MAX_CORRUPT_FETCHES
    if (!isRetried) this.#options.onError(error)
  }

  #deliverAcquired(partition: SharePartition, data: ShareFetchResponsePartitionData): void {
    if (data.acquiredRecords.length === 0) return
    this.#options.metrics.fetchedBytes += toSingleBuffer(data.records ?? []).length
    const acquired: AcquiredRecord[] = []
    const now = this.#engine.world.clock.monotonic()
    for (const { offset, deliveryCount, found } of acquiredOffsets(partition.topic, data, this.#engine.world.logger)) {
      if (typeof found === 'number') {
        this.#queueAcknowledgement(partition, { offset, acknowledgeType: found })
        continue
      }
      const lock = this.#locks.add(partition, offset, now)
      const acknowledge = (acknowledgeType: Acknowledge): void => {
        lock.release()
        this.#queueAcknowledgement(partition, { offset, acknowledgeType })
      }
      acquired.push({ record: found, deliveryCount, lock, acknowledge })
    }
    this.#options.onRecords(acquired)
  }

  #queueAcknowledgement(partition: SharePartition, acknowledgement: Acknowledgement): void {
    addToGroup(this.#pendingAcks, partition, acknowledgement)
  }

  #takeAcknowledged(): Map<SharePartition, Acknowledgement[]> {
    const taken = this.#pendingAcks
    this.#pendingAcks = new Map()
    return taken
  }

  /**
   * This has its own request, because the broker rejects all acknowledgements of a partition if it rejects one of them.
   */
  async #renew(due: ReadonlyMap<SharePartition, readonly number[]>): Promise<void> {
    const renewals = new Map(
      Array.from(due, ([partition, offsets]) => [
        partition,
        offsets.map((offset) => ({ offset, acknowledgeType: Acknowledge.renew })),
      ]),
    )
    const { responses } = await this.#acknowledge(renewals, { isRenewAck: true })
    const refused = responses.flatMap(({ topicId, partitions }) =>
      partitions
        .filter(({ errorCode }) => errorCode !== ErrorCode.NONE)
        .map((partition) => ({ topicId, ...partition })),
    )
    for (const { topicId, partitionIndex, errorMessage } of refused) {
      const partition = [...due.keys()].find(
        (candidate) => candidate.topicId === topicId && candidate.partition === partitionIndex,
      )
      if (partition === undefined) continue
      this.#locks.forget(partition)
      const message =
        'the broker does not support renewing acquisition locks, so other members may also process these records'
      const { topic } = partition
      this.#engine.world.logger.log('warn', message, { topic, partition: partitionIndex, reason: errorMessage })
    }
  }

  async #acknowledge(
    acknowledged: ReadonlyMap<SharePartition, readonly Acknowledgement[]>,
    { isLast = false, isRenewAck = false } = {},
  ): Promise<ShareAcknowledgeResponse> {
    const { groupId, memberId, lane } = this.#options
    const request = ShareAcknowledgeRequestType.create({
      groupId,
      memberId,
      shareSessionEpoch: isLast ? FINAL_EPOCH : this.#epoch,
      isRenewAck,
      topics: topicsOf([...acknowledged.keys()], acknowledged),
    })
    const responding = this.#engine.attempt(ShareAcknowledgeRequestType, request, broker(this.#brokerId), { lane })
    const response = await (isRenewAck ? responding : this.#countAcknowledgements(acknowledged, responding))
    this.#epoch = this.#epoch === LARGEST_EPOCH ? 1 : this.#epoch + 1
    return response
  }

  async #countAcknowledgements<R extends ShareFetchResponse | ShareAcknowledgeResponse>(
    acknowledged: ReadonlyMap<SharePartition, readonly Acknowledgement[]>,
    responding: Promise<R>,
  ): Promise<R> {
    const { metrics } = this.#options
    const confirmed = new Set<string>()
    for (const { length } of acknowledged.values()) metrics.sentAcknowledgements += length
    try {
      const response = await responding
      for (const { topicId, partitions } of response.responses) {
        for (const result of partitions) {
          const errorCode = 'acknowledgeErrorCode' in result ? result.acknowledgeErrorCode : result.errorCode
          if (errorCode === ErrorCode.NONE) confirmed.add(keyOf({ topicId, partition: result.partitionIndex }))
        }
      }
      return response
    } finally {
      for (const [partition, { length }] of acknowledged) {
        if (!confirmed.has(keyOf(partition))) metrics.failedAcknowledgements += length
      }
    }
  }
}

function keyOf({ topicId, partition }: Omit<SharePartition, 'topic'>): string {
  return `${topicId}/${partition}`
}

/** The partitions that only `a` has. Between two changes of the assignment, both are the same map. */
function difference(a: ReadonlyMap<string, SharePartition>, b: ReadonlyMap<string, SharePartition>): SharePartition[] {
  return a === b ? [] : [...a].filter(([key]) => !b.has(key)).map(([, partition]) => partition)
}

type Topics = ShareAcknowledgeRequest['topics']

/** Groups partitions by topic, with the acknowledgements of their records. */
function topicsOf(
  partitions: readonly SharePartition[],
  acknowledged: ReadonlyMap<SharePartition, readonly Acknowledgement[]>,
): (Topics[number] & { partitions: (Topics[number]['partitions'][number] & { partitionMaxBytes: number })[] })[] {
  const topics = new Map<Uuid, ReturnType<typeof topicsOf>[number]>()
  // A partition that was revoked and assigned again has several objects, but may appear only once in a request.
  for (const aliases of Map.groupBy([...new Set(partitions)], keyOf).values()) {
    const first = aliases[0]!
    let topic = topics.get(first.topicId)
    if (topic === undefined) {
      topics.set(first.topicId, (topic = { topicId: first.topicId, partitions: [], unknownTags: null }))
    }
    topic.partitions.push({
      partitionIndex: first.partition,
      partitionMaxBytes: 0,
      acknowledgementBatches: toAcknowledgementBatches(aliases.flatMap((alias) => acknowledged.get(alias) ?? [])),
      unknownTags: null,
    })
  }
  return [...topics.values()]
}

/** Combines neighbouring records with the same acknowledgement into ranges. */
function toAcknowledgementBatches(
  acknowledged: readonly Acknowledgement[],
): Topics[number]['partitions'][number]['acknowledgementBatches'] {
  const ranges: Topics[number]['partitions'][number]['acknowledgementBatches'] = []
  for (const { offset, acknowledgeType } of [...acknowledged].sort((a, b) => a.offset - b.offset)) {
    const last = ranges.at(-1)
    if (last !== undefined && last.lastOffset === offset - 1 && last.acknowledgeTypes[0] === acknowledgeType) {
      last.lastOffset = offset
    } else {
      ranges.push({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [acknowledgeType], unknownTags: null })
    }
  }
  return ranges
}

const FETCH_MAX_WAIT_MS = 500
const FETCH_MAX_BYTES = 16 * 1024 * 1024
/** The broker must not send more than `maxRecords`, even if it has to divide a batch (KIP-1206). */
const RECORD_LIMIT_MODE = 1
const FINAL_EPOCH = -1
const FIRST_VERSION_WITH_RENEWAL = 2
const LARGEST_EPOCH = 2 ** 31 - 1
const RETRY_BACKOFF_MS = 100
const SESSION_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.SHARE_SESSION_NOT_FOUND,
  ErrorCode.INVALID_SHARE_SESSION_EPOCH,
  ErrorCode.SHARE_SESSION_LIMIT_REACHED,
])
