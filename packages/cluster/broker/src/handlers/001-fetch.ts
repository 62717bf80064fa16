/**
 * Fetch, versions 4-18, for consumers and for followers.
 *
 * - A follower gets all records that the leader has written, a consumer gets those below the high watermark. A
 *   follower's fetch offset acknowledges all earlier records. A broker that has no replica of the partition gets
 *   NOT_LEADER_OR_FOLLOWER.
 * - The client needs READ on each topic, a follower needs CLUSTER_ACTION. Partitions of other topics are
 *   TOPIC_AUTHORIZATION_FAILED.
 * - The response waits until there are `minBytes`, a partition has an error, the client's history differs from the log,
 *   or `maxWaitMs` has elapsed.
 * - v7: sessions (KIP-227). v9: leader epochs. v11: the leader may send a consumer to a follower in its rack (KIP-392).
 *   v12: the client sends its last epoch, and the response says where its history differs (KIP-595). v13: topic ids.
 *   v16: the response contains the new leader of a partition that has moved (KIP-951).
 * - For records that are only in the object store (KIP-405), a consumer waits at least `remote.fetch.max.wait.ms`. A
 *   follower gets OFFSET_MOVED_TO_TIERED_STORAGE.
 * - A consumer above its quota gets an empty response, and the time to wait.
 * - Clients of old versions get zstd too, although they cannot read it. Kafka does the same.
 */

import { ZERO_UUID } from '@ottla/base'
import { isAllowedOnCluster, maxPartitionElements, whileConnected } from '@ottla/dispatch'
import {
  createFetchResponse,
  createFetchResponseAbortedTransaction,
  createFetchResponseEpochEndOffset,
  createFetchResponseFetchableTopicResponse,
  createFetchResponseLeaderIdAndEpoch,
  createFetchResponseNodeEndpoint,
  createFetchResponsePartitionData,
  EMPTY_BYTES,
  ErrorCode,
  encodePurgeState,
  type FetchRequest,
  FetchRequestType,
  type FetchResponse,
  type FetchResponsePartitionData,
  FetchResponseType,
} from '@ottla/protocol'
import { liveEndpointOf, type NodeEndpoint } from '../cluster/leader-endpoint.ts'
import type { FetchContext } from '../fetch/context.ts'
import { DelayedFetch, type FetchWork } from '../fetch/delayed-fetch.ts'
import { preferredReplica, RACK_AWARE_SELECTOR } from '../fetch/preferred-replica.ts'
import type { DelayedOperation, ParkedOperation } from '../fetch/purgatory.ts'
import {
  type FetchLimits,
  type FetchRead,
  type FetchTarget,
  isCaughtUp,
  isUnknownPartitionError,
  type PartitionOutcome,
  readPartitions,
} from '../fetch/read.ts'
import { ReadableTopics } from '../fetch/readable-topics.ts'
import { TopicPartitionMap } from '../fetch/topic-partition-map.ts'
import { type AnyHandler, type Call, type HandlerResult, handler, withOpenLogs } from '../handler.ts'
import { decodeIntactEpoch } from '../replication/intact-replica.ts'
import type { Partition } from '../replication/partition.ts'
import { countsAsFailure } from '../telemetry/topic-metrics.ts'

const FOLLOWER_READS_SINCE = 11
const TAGGED_FIELDS_SINCE = 12
const TOPIC_IDS_SINCE = 13
const REPLICA_STATE_SINCE = 15
const CURRENT_LEADER_SINCE = 16
const READ_UNCOMMITTED = 0
const READ_COMMITTED = 1
/** `replicaId` of Kafka's debugging consumer. */
const DEBUGGING_CONSUMER = -2
/**
 * The maximum time in ms that a fetch waits. It frees the memory of clients that disappeared without closing their
 * connection.
 */
const MAX_WAIT_MS = 300_000

export const fetchHandler: AnyHandler = handler<FetchRequest, FetchResponse>({
  request: FetchRequestType,
  response: FetchResponseType,
  handle: withOpenLogs(({ topics }) => topics.map(({ topic, topicId }) => ({ name: topic, topicId })), fetch),
})

function fetch(request: FetchRequest, call: Call): HandlerResult<FetchResponse> {
  const { broker, connection } = call
  const context = broker.fetchSessions.open(
    {
      sessionId: request.sessionId,
      sessionEpoch: request.sessionEpoch,
      usesTopicIds: call.apiVersion >= TOPIC_IDS_SINCE,
      isFollower: replicaIdOf(request, call) >= 0,
      principal: connection.principal,
      targets: targetsOf(request, call),
      forgotten: request.forgottenTopicsData.flatMap(({ topic, topicId, partitions }) =>
        partitions.map((partition) => ({ topicId, topic, partition })),
      ),
      maxPartitions: maxPartitionElements(broker.metadata.peakSize),
      assumptions: idleFetchDependencies(request, call),
      nameOf: (topicId) => broker.metadata.image.topics.topicById(topicId)?.name ?? null,
    },
    call.clock.monotonic(),
  )
  if ('errorCode' in context) {
    const { errorCode } = context
    if (errorCode === ErrorCode.UNKNOWN_SERVER_ERROR) return errorResponse(request, call.apiVersion, errorCode)
    return createFetchResponse({ errorCode })
  }
  const operation = new FetchOperation(request, call, context)
  if (!isIsolationLevel(request.isolationLevel) && operation.hasExistingPartition()) {
    return errorResponse(request, call.apiVersion, ErrorCode.UNKNOWN_SERVER_ERROR)
  }
  const delayedFetch = new DelayedFetch(operation)
  const response = delayedFetch.run()
  return response instanceof Promise ? whileConnected(connection, response, () => delayedFetch.cancel()) : response
}

/** Everything that can change the outcome for an idle partition, although the partition itself has not changed. */
function idleFetchDependencies(request: FetchRequest, call: Call): unknown[] {
  const { metadata } = call.broker
  return [
    replicaIdOf(request, call) >= 0 ? metadata.settingsGeneration : metadata.generation,
    call.apiVersion,
    call.clientHost,
    call.connection.listenerName,
    replicaIdOf(request, call),
    request.replicaState.replicaEpoch,
    request.isolationLevel,
    request.rackId,
  ]
}

function replicaIdOf(request: FetchRequest, call: Call): number {
  return call.apiVersion >= REPLICA_STATE_SINCE ? request.replicaState.replicaId : request.replicaId
}

function isIsolationLevel(level: number): boolean {
  return level === READ_UNCOMMITTED || level === READ_COMMITTED
}

/** The response for a top-level error. Old clients check only partition errors. */
function errorResponse(request: FetchRequest, apiVersion: number, errorCode: number): FetchResponse {
  const response = createFetchResponse({ errorCode, sessionId: request.sessionId })
  if (apiVersion >= TOPIC_IDS_SINCE) return response
  response.responses = request.topics.map(({ topic, partitions }) =>
    createFetchResponseFetchableTopicResponse({
      topic,
      partitions: partitions.map(({ partition: partitionIndex }) =>
        createFetchResponsePartitionData({ partitionIndex, errorCode, highWatermark: -1, records: EMPTY_BYTES }),
      ),
    }),
  )
  return response
}

/** Resolves a target to its partition, or to an error code. */
function createResolver(
  request: FetchRequest,
  call: Call,
  readable: ReadableTopics,
): (target: FetchTarget) => Partition | number {
  const { broker, apiVersion } = call
  const replicaId = replicaIdOf(request, call)
  if (replicaId >= 0) {
    const mayFollow = isAllowedOnCluster(call, 'CLUSTER_ACTION')
    return (target) => (mayFollow ? resolveForFollower(replicaId, target, call) : ErrorCode.TOPIC_AUTHORIZATION_FAILED)
  }
  return (target) => {
    if (target.topic === null) return ErrorCode.UNKNOWN_TOPIC_ID
    if (!readable.has(target.topic)) return ErrorCode.TOPIC_AUTHORIZATION_FAILED
    const topic = broker.metadata.image.topics.topic(target.topic)
    if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    if (apiVersion >= TOPIC_IDS_SINCE && topic.id !== target.topicId) return ErrorCode.INCONSISTENT_TOPIC_ID
    if (!topic.partitions.has(target.partition)) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    return broker.replicas.find(topic.id, target.partition)
  }
}

function resolveForFollower(
  replicaId: number,
  { topic, topicId, partition }: FetchTarget,
  call: Call,
): Partition | number {
  const { id, replicas, metadata } = call.broker
  if (topic === null) return ErrorCode.UNKNOWN_TOPIC_ID
  const found =
    call.apiVersion >= TOPIC_IDS_SINCE ? replicas.find(topicId, partition) : replicas.findByName(topic, partition)
  if (typeof found === 'number') return found
  // Use the newest metadata, because the follower may already know it. This broker may still be applying it.
  const registration = metadata.newest.topics.partition(found.topicId, partition) ?? found.registration
  // A broker does not follow itself.
  const follows = replicaId !== id && registration.replicas.includes(replicaId)
  return follows ? found : ErrorCode.NOT_LEADER_OR_FOLLOWER
}

/**
 * Returns the partitions in the request. Their topic names are the current names of the topic ids, and a session keeps
 * these names. If the request contains a partition twice, the last entry wins, but at the position of the first one.
 */
function targetsOf(request: FetchRequest, { broker, apiVersion }: Call): FetchTarget[] {
  const { topics } = broker.metadata.image
  const targets: FetchTarget[] = []
  const targetIndexes = new TopicPartitionMap<number>()
  for (const { topic, topicId, partitions } of request.topics) {
    const byId = apiVersion >= TOPIC_IDS_SINCE
    const name = byId ? (topics.topicById(topicId)?.name ?? null) : topic
    const key = byId ? topicId : topic
    for (const partition of partitions) {
      const targetIndex = targetIndexes.get(key, partition.partition) ?? targets.length
      targetIndexes.set(key, partition.partition, targetIndex)
      targets[targetIndex] = {
        topicId: byId ? topicId : ZERO_UUID,
        topic: name,
        partition: partition.partition,
        intactEpoch: decodeIntactEpoch(partition.unknownTags),
        currentLeaderEpoch: partition.currentLeaderEpoch,
        fetchOffset: partition.fetchOffset,
        lastFetchedEpoch: partition.lastFetchedEpoch,
        logStartOffset: partition.logStartOffset,
        maxBytes: partition.partitionMaxBytes,
      }
    }
  }
  return targets
}

/** Reads the partitions and builds the response. `DelayedFetch` decides when. */
class FetchOperation implements FetchWork<FetchResponse> {
  readonly #request: FetchRequest
  readonly #call: Call
  readonly #context: FetchContext
  readonly #readable: ReadableTopics
  readonly #resolve: (target: FetchTarget) => Partition | number
  readonly #limits: FetchLimits
  readonly #startMs: number
  readonly #replicaId: number
  #maxWaitMs: number
  #isFirstRead = true
  /** The number of targets that did not exist at the first read. */
  #initialUnknownCount: number | null = null

  constructor(request: FetchRequest, call: Call, context: FetchContext) {
    this.#request = request
    this.#call = call
    this.#context = context
    this.#readable = new ReadableTopics(call)
    this.#resolve = createResolver(request, call, this.#readable)
    this.#startMs = call.clock.monotonic()
    this.#maxWaitMs = request.maxWaitMs
    this.#replicaId = replicaIdOf(request, call)
    this.#limits = {
      clock: call.clock,
      maxBytes: Math.min(
        request.maxBytes,
        call.broker.config.number('fetch.max.bytes'),
        this.#replicaId < 0 ? call.broker.clientQuotas.maxFetchBytes(call) : Infinity,
      ),
      memory: this.#replicaId < 0 ? call.broker.fetchMemory.of(call) : null,
      hasOnePartition: context.size === 1,
      readCommitted: request.isolationLevel === READ_COMMITTED,
      toLogEnd: this.#replicaId >= 0 || this.#replicaId === DEBUGGING_CONSUMER,
      fromFollowers: this.#replicaId < 0 && call.apiVersion >= FOLLOWER_READS_SINCE,
      isThrottled: (partition) =>
        this.#replicaId >= 0 && call.broker.replicationQuota.shouldThrottle(partition, this.#replicaId),
      preferredReplica: createReplicaSelector(request, call, this.#replicaId),
    }
  }

  /** Kafka checks the isolation level only if this is true. */
  hasExistingPartition(): boolean {
    return this.#beginRead().some((target) => {
      const found = this.#resolve(target)
      return typeof found !== 'number' || !isUnknownPartitionError(found)
    })
  }

  read(): FetchRead | Promise<FetchRead> {
    const isFirstRead = this.#isFirstRead
    this.#isFirstRead = false
    return readPartitions(
      this.#beginRead(),
      this.#limits,
      (target, index) => {
        const found = this.#resolve(target)
        // A closed or offline replica has no more changes to report.
        if (typeof found === 'number' || found.checkReplica(-1) !== ErrorCode.NONE) return found
        this.#context.watch(index, this.#replicaId < 0 ? found : found.log!)
        return found
      },
      (target, index, outcome) => {
        if (this.#replicaId >= 0) {
          // Only the arrival of a request shows that the follower is alive. A wake-up does not.
          if (isFirstRead) this.#updateFollower(index, target, outcome)
        } else if (this.#replicaId !== DEBUGGING_CONSUMER && isCaughtUp(target, outcome, this.#limits)) {
          this.#context.caughtUp(index, outcome)
        }
      },
    )
  }

  #beginRead(): readonly FetchTarget[] {
    const targets = this.#context.beginRead()
    if (this.#replicaId < 0) this.#readable.authorize(targets.map(({ topic }) => topic))
    return targets
  }

  /** Updates the leader's view of the follower's log end offset, unless their logs diverge. */
  #updateFollower(index: number, target: FetchTarget, outcome: PartitionOutcome): void {
    const { fetchOffset, logStartOffset, currentLeaderEpoch } = target
    const leader = outcome.partition?.leaderRole ?? null
    const isMatch = outcome.errorCode === ErrorCode.NONE && outcome.diverging === null
    leader?.firstFetches.record(this.#replicaId, this.#request.replicaState.replicaEpoch, target, isMatch)
    if (leader === null || !isMatch) return
    // If a new epoch began during a file read, either log may have been truncated since they were compared.
    if (outcome.partition!.checkLeader(Math.max(currentLeaderEpoch, -1)) !== ErrorCode.NONE) return
    const followerId = this.#replicaId
    const { replicaId, replicaEpoch } = this.#request.replicaState
    leader.updateFollowerLogStart(followerId, logStartOffset)
    leader.followerFetched(followerId, fetchOffset, replicaId === followerId ? replicaEpoch : -1)
    if (!leader.isFollowerIdle(followerId, fetchOffset)) return
    const { clock } = this.#call.broker
    this.#context.caughtUp(index, outcome, (lastFetchMs) =>
      leader.isr.wasCaughtUp(followerId, clock.monotonic() - lastFetchMs),
    )
  }

  isEnough(read: FetchRead): boolean {
    if (read.urgent) return true
    // Some clients mistake an empty response for the end of the partition.
    if (read.awaitsRemoteRead && read.bytes === 0) {
      this.#maxWaitMs = Math.max(this.#maxWaitMs, this.#remoteWaitMs())
      return false
    }
    if (this.#request.maxWaitMs <= 0) return true
    // A partition that never existed does not end the wait, but one that was deleted meanwhile does.
    this.#initialUnknownCount ??= read.unknownPartitionCount
    if (read.unknownPartitionCount >= this.#context.size || read.unknownPartitionCount > this.#initialUnknownCount) {
      return true
    }
    return read.bytes >= Math.min(this.#request.minBytes, this.#limits.maxBytes)
  }

  #remoteWaitMs(): number {
    return Number(this.#call.broker.metadata.configs.brokerValue('remote.fetch.max.wait.ms'))
  }

  park(waiter: DelayedOperation): ParkedOperation {
    // Time spent reading files counts toward `maxWaitMs`.
    const waited = this.#call.clock.monotonic() - this.#startMs
    const delayMs = Math.max(0, Math.min(this.#maxWaitMs, MAX_WAIT_MS) - waited)
    return this.#context.park(delayMs, waiter)
  }

  respond(read: FetchRead): FetchResponse {
    const { clock, broker } = this.#call
    const throttleTimeMs =
      this.#replicaId < 0 ? broker.clientQuotas.recordFetchUnlessThrottled(this.#call, sizeOf(read)) : 0
    if (throttleTimeMs > 0) {
      read.release()
      const { errorCode, sessionId } = this.#context.throttle()
      return createFetchResponse({ errorCode, sessionId, throttleTimeMs })
    }
    const { errorCode, sessionId, partitions } = this.#context.complete(read.outcomes, clock.monotonic())
    const response = createFetchResponse({ errorCode, sessionId })
    const nodes = new Map<number, NodeEndpoint>()
    for (const { target, outcome } of partitions) {
      let topic = response.responses.at(-1)
      if (topic === undefined || topic.topicId !== target.topicId || topic.topic !== (target.topic ?? '')) {
        topic = createFetchResponseFetchableTopicResponse({ topic: target.topic ?? '', topicId: target.topicId })
        response.responses.push(topic)
      }
      const data = partitionData(target, outcome)
      this.#addCurrentLeader(target, data, nodes)
      topic.partitions.push(data)
      if (target.topic !== null) this.#recordMetrics(target.topic, outcome)
      const { partition, records } = outcome
      if (partition === null || records === null) continue
      const { baseOffset: from, nextOffset: to, sizeInBytes: bytes } = records
      if (this.#replicaId >= 0) {
        this.#addPurgeState(target, partition, data)
        broker.replicationQuota.copied(partition, this.#replicaId, bytes)
        broker.topicMetrics.markReplicated('out', partition.registration, this.#replicaId, bytes)
      } else if (bytes > 0) {
        partition.bytesOut.mark(bytes, broker.clock.monotonic())
        this.#call.transferred({ api: 'Fetch', topic: partition.topic, partition: partition.index, from, to, bytes })
      }
    }
    response.nodeEndpoints = [...nodes].map(([nodeId, node]) => createFetchResponseNodeEndpoint({ nodeId, ...node }))
    this.#call.onSent(() => read.release())
    return response
  }

  /** Taken after the read, so that it covers every tombstone that the records lack. */
  #addPurgeState({ fetchOffset }: FetchTarget, partition: Partition, data: FetchResponsePartitionData): void {
    if (this.#call.apiVersion < TAGGED_FIELDS_SINCE) return
    const state = partition.purgeStateFor(this.#replicaId, fetchOffset)
    if (state !== null) data.unknownTags = [encodePurgeState(state)]
  }

  #addCurrentLeader(target: FetchTarget, data: FetchResponsePartitionData, nodes: Map<number, NodeEndpoint>): void {
    const { broker, apiVersion, connection } = this.#call
    const moved =
      data.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER || data.errorCode === ErrorCode.FENCED_LEADER_EPOCH
    if (apiVersion < CURRENT_LEADER_SINCE || !moved) return
    const registration = broker.metadata.image.topics.partition(target.topicId, target.partition)
    if (registration === undefined) return
    const { leader: leaderId, leaderEpoch } = registration
    data.currentLeader = createFetchResponseLeaderIdAndEpoch({ leaderId, leaderEpoch })
    // Followers know the addresses of the other brokers.
    const node = this.#replicaId >= 0 ? null : liveEndpointOf(broker, leaderId, connection)
    if (node !== null) nodes.set(leaderId, node)
  }

  #recordMetrics(topic: string, outcome: PartitionOutcome): void {
    const { topicMetrics, metadata } = this.#call.broker
    // Only existing topics get metrics, so that arbitrary names cannot exhaust memory.
    const topicExists = metadata.image.topics.topic(topic) !== undefined
    const mark = (
      name: 'TotalFetchRequestsPerSec' | 'FailedFetchRequestsPerSec' | 'BytesOutPerSec',
      count: number,
    ): void => (topicExists ? topicMetrics.mark(topic, name, count) : topicMetrics.all[name].mark(count))
    mark('TotalFetchRequestsPerSec', 1)
    if (countsAsFailure(outcome.errorCode)) mark('FailedFetchRequestsPerSec', 1)
    if (outcome.records !== null && this.#replicaId < 0) mark('BytesOutPerSec', outcome.records.sizeInBytes)
  }
}

function sizeOf({ outcomes }: FetchRead): number {
  return outcomes.reduce((sum, { records }) => sum + (records?.sizeInBytes ?? 0), 0)
}

/** Chooses the replica for a consumer, if `replica.selector.class` is set and the consumer has a rack. */
function createReplicaSelector(
  { rackId: rack }: FetchRequest,
  { broker, connection }: Call,
  replicaId: number,
): FetchLimits['preferredReplica'] {
  const isSelecting = broker.config.text('replica.selector.class') === RACK_AWARE_SELECTOR
  if (!isSelecting || rack === '' || replicaId >= 0) return () => null
  const reader = { rack, listenerName: connection.listenerName }
  return (partition, fetchOffset) => preferredReplica(partition, fetchOffset, reader, broker.metadata.image.cluster)
}

/** Assigns the fields one by one, because copying them from an initializer is slow on this path. */
function partitionData(target: FetchTarget, outcome: PartitionOutcome): FetchResponsePartitionData {
  const data = createFetchResponsePartitionData()
  data.partitionIndex = target.partition
  data.errorCode = outcome.errorCode
  data.highWatermark = outcome.highWatermark
  data.lastStableOffset = outcome.lastStableOffset
  data.logStartOffset = outcome.logStartOffset
  data.abortedTransactions =
    outcome.abortedTransactions?.map(({ producerId, firstOffset }) =>
      createFetchResponseAbortedTransaction({ producerId, firstOffset }),
    ) ?? null
  data.records = outcome.records?.chunks ?? EMPTY_BYTES
  if (outcome.preferredReplica !== null) data.preferredReadReplica = outcome.preferredReplica
  if (outcome.diverging !== null) data.divergingEpoch = createFetchResponseEpochEndOffset(outcome.diverging)
  return data
}
