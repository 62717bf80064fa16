/**
 * Produce, versions 3-13. ApiVersions announces it from 0, because old clients compress only if they see that (KAFKA-18659).
 *
 * - The client needs WRITE on each topic, and on the transactional id for transactional records.
 * - Each partition gets one batch of magic 2. The log checks the batch. Each partition has its own result, so the others are stored even if
 *   a topic is unknown or a batch is invalid.
 * - acks=0 gets no answer, and an error closes the connection. The next request of the connection waits until the records are stored,
 *   unless it is also a Produce request. acks=1 is answered when the leader has stored the batch, acks=-1 when the batch is committed. Other
 *   values get the error INVALID_REQUIRED_ACKS.
 * - If this takes longer than the request's timeout, the answer is REQUEST_TIMED_OUT. The batch stays in the log.
 * - v13 names topics by id. Since v10 an answer with NOT_LEADER_OR_FOLLOWER has the new leader.
 * - Before the first record of a transaction in a partition, the broker asks the transaction coordinator. Since v12 it also adds the
 *   partition to the transaction (KIP-890). Below v12 the client must do that first. If it did not, the error is INVALID_TXN_STATE, or
 *   TRANSACTION_ABORTABLE in v11.
 * - If the schema registry has a rule for the records of a topic, a batch that breaks it is refused with INVALID_RECORD.
 */
import { type AllowedNames, isAllowed } from '@ottla/dispatch'
import type { AppendResult, RecordError, Retainer } from '@ottla/log'
import type { TopicImage } from '@ottla/metadata'
import {
  createProduceResponse,
  createProduceResponseBatchIndexAndErrorMessage,
  createProduceResponseLeaderIdAndEpoch,
  createProduceResponseNodeEndpoint,
  createProduceResponsePartitionProduceResponse,
  createProduceResponseTopicProduceResponse,
  ErrorCode,
  type ProduceRequest,
  type ProduceRequestPartitionProduceData,
  type ProduceRequestTopicProduceData,
  ProduceRequestType,
  type ProduceResponse,
  type ProduceResponseBatchIndexAndErrorMessage,
  type ProduceResponsePartitionProduceResponse,
  type ProduceResponseTopicProduceResponse,
  ProduceResponseType,
  type RecordSummary,
} from '@ottla/protocol'
import { endpointOf, type NodeEndpoint } from '../cluster/leader-endpoint.ts'
import { INTERNAL_TOPICS } from '../coordinators/internal-topics.ts'
import { type Answered, type AnyHandler, type Call, handler } from '../handler.ts'
import { Acknowledgements } from '../produce/acknowledgements.ts'
import { type ProduceProblem, recordsError, requestProblem } from '../produce/checks.ts'
import { partitionsOnce, topicsOnce } from '../produce/duplicates.ts'
import { appendInOrder, copyRecords, type LogOf, type Summaries } from '../produce/order.ts'
import { endedError, type JoinedTransaction, joinTransaction } from '../produce/transaction.ts'
import type { Refusal, Refusals, WrittenBatch } from '../record-rules/record-checks.ts'
import { ACKS_ALL, ACKS_NONE } from '../replication/partition.ts'

const BY_ID = 13
/** First version whose answer has the new leader of a partition (KIP-951). */
const CURRENT_LEADER = 10
/** After these errors, Kafka's answer has -1 as start of the log. After other errors, it has the real start. */
const WITHOUT_LOG_START: ReadonlySet<number> = new Set([
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.MESSAGE_TOO_LARGE,
  ErrorCode.RECORD_LIST_TOO_LARGE,
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.KAFKA_STORAGE_ERROR,
])
/** Kafka's admin tools have this client id. Only they may write internal topics. */
const ADMIN_CLIENT = '__admin_client'

export const produceHandler: AnyHandler = handler<ProduceRequest, ProduceResponse>({
  request: ProduceRequestType,
  response: ProduceResponseType,
  handle: produce,
})

function produce(request: ProduceRequest, call: Call): Answered<ProduceResponse> {
  const work = new ProduceWork(request, call)
  const joining = work.joinTransaction()
  return joining === null
    ? checkAndAppend(work, request, call)
    : joining.then(() => checkAndAppend(work, request, call))
}

function checkAndAppend(work: ProduceWork, request: ProduceRequest, call: Call): Answered<ProduceResponse> {
  const begin = (): Answered<ProduceResponse> =>
    appendInOrder(request, call, work.logOf, (summaries) => append(work, summaries, request, call))
  const checking = work.checkRecords()
  return checking === null ? begin() : checking.then(begin)
}

function append(
  work: ProduceWork,
  summaries: Summaries,
  request: ProduceRequest,
  call: Call,
): Answered<ProduceResponse> {
  work.append(summaries)
  call.frame.allowNext()
  const { acknowledgements } = work
  if (request.acks !== ACKS_NONE) {
    if (acknowledgements.isEmpty) return work.response()
    return acknowledgements.whenComplete(request.acks, request.timeoutMs, call.clock).then(() => work.response())
  }
  if (work.failure !== null) {
    call.refuse(`with acks=0, ${work.failure}`)
    return null
  }
  return acknowledgements.isEmpty ? null : acknowledgements.whenStored().then(() => null)
}

/** Appends the batches of a request and collects the results. */
class ProduceWork {
  readonly acknowledgements: Acknowledgements = new Acknowledgements()
  /** The first partition that failed, and its error code. */
  failure: string | null = null
  readonly #request: ProduceRequest
  readonly #call: Call
  /** The error that fails the whole request. */
  readonly #problem: ProduceProblem | null
  readonly #allowed: AllowedNames
  #joined: JoinedTransaction | null = null
  /** The batches with records that break a rule of their topic. */
  #refusals: Refusals | null = null
  /** The reason why a partition does not take the first records of a transaction. */
  #transactionError: ReturnType<JoinedTransaction> | null = null
  readonly #topics: ProduceResponseTopicProduceResponse[] = []
  /** The endpoints of the new leaders, for partitions that have moved. */
  readonly #leaders = new Map<number, NodeEndpoint>()

  constructor(request: ProduceRequest, call: Call) {
    this.#request = request
    this.#call = call
    this.#problem = requestProblem(request, call.apiVersion, (id) => isAllowed(call, 'WRITE', 'TRANSACTIONAL_ID', id))
    const names = request.topicData.map((topic) => this.#topicOf(topic)?.name ?? topic.name)
    this.#allowed = call.authorize('WRITE', 'TOPIC', names)
  }

  readonly logOf: LogOf = (topic, index) => {
    const known = this.#knownTopic(topic, this.#allowed)
    if (this.#problem !== null || typeof known === 'number') return null
    return this.#call.broker.replicas.get(known.id, index)?.log ?? null
  }

  /** null if no transaction begins in a partition with this request. */
  joinTransaction(): Promise<void> | null {
    if (this.#problem !== null || this.#request.transactionalId === null) return null
    const joining = joinTransaction(this.#request, this.#call, (topic) => {
      const known = this.#knownTopic(topic, this.#allowed)
      return typeof known === 'number' ? null : known
    })
    return joining === null ? null : joining.then((joined) => void (this.#joined = joined))
  }

  /** null if no record has to wait. */
  checkRecords(): Promise<void> | null {
    const { broker, frame } = this.#call
    if (this.#problem !== null || !broker.recordChecks.isInDoubt(() => this.#batches())) return null
    copyRecords(this.#request, frame)
    return broker.recordChecks.refusals(this.#batches()).then((refusals) => void (this.#refusals = refusals))
  }

  append(summaries: Summaries): void {
    const call = this.#call
    const { topicData } = this.#request
    if (this.#joined !== null) this.#transactionError = this.#joined()
    const problem = this.#problem
    const allowed = this.#allowed
    for (const topic of topicsOnce(topicData, call.apiVersion >= BY_ID)) {
      if (topic.partitionData.length === 0) continue
      const { name, topicId, partitionData } = topic
      const answer = createProduceResponseTopicProduceResponse({ name, topicId })
      this.#topics.push(answer)
      const known = this.#knownTopic(topic, allowed)
      const appendTo = (data: ProduceRequestPartitionProduceData): ProduceResponsePartitionProduceResponse =>
        typeof known === 'number' ? failed(data.index, known) : this.#appendOne(known, data, summaries.get(data))
      for (const { answered, silent } of partitionsOnce(partitionData, call.apiVersion)) {
        if (silent !== null && problem === null) appendTo(silent)
        const result =
          problem === null ? appendTo(answered) : failed(answered.index, problem.errorCode, problem.errorMessage)
        answer.partitionResponses.push(result)
        if (result.errorCode !== ErrorCode.NONE) {
          this.failure ??= `partition ${name}-${answered.index}: error ${result.errorCode}`
        }
      }
    }
  }

  response(): ProduceResponse {
    return createProduceResponse({
      responses: this.#topics,
      nodeEndpoints: [...this.#leaders].map(([nodeId, node]) => createProduceResponseNodeEndpoint({ nodeId, ...node })),
    })
  }

  #batches(): WrittenBatch[] {
    return this.#request.topicData.flatMap((data) => {
      const known = this.#knownTopic(data, this.#allowed)
      if (typeof known === 'number') return []
      return data.partitionData.flatMap(({ records }) => (records === null ? [] : { topic: known.name, records }))
    })
  }

  #topicOf({ name, topicId }: ProduceRequestTopicProduceData): TopicImage | undefined {
    const { topics } = this.#call.broker.metadata.image
    return this.#call.apiVersion >= BY_ID ? topics.topicById(topicId) : topics.topic(name)
  }

  /** The topic, or the error for all its partitions. */
  #knownTopic(topic: ProduceRequestTopicProduceData, allowed: AllowedNames): TopicImage | number {
    const known = this.#topicOf(topic)
    if (known === undefined && this.#call.apiVersion >= BY_ID) return ErrorCode.UNKNOWN_TOPIC_ID
    if (!allowed.has(known?.name ?? topic.name)) return ErrorCode.TOPIC_AUTHORIZATION_FAILED
    return known ?? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  }

  #appendOne(
    topic: TopicImage,
    { index, records }: ProduceRequestPartitionProduceData,
    summary: RecordSummary | undefined,
  ): ProduceResponsePartitionProduceResponse {
    const { broker, clientId, frame, connection } = this.#call
    const invalid = this.#batchError(topic, index, records)
    if (invalid === ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER) {
      // In Kafka this error comes from the log, so the answer has the start of the log.
      const logStartOffset = broker.replicas.get(topic.id, index)?.log?.logStartOffset ?? -1
      return { ...failed(index, invalid), logStartOffset }
    }
    if (invalid !== ErrorCode.NONE) return failed(index, invalid)
    const { topicMetrics } = broker
    topicMetrics.mark(topic.name, 'TotalProduceRequestsPerSec', 1)
    if (INTERNAL_TOPICS.has(topic.name) && clientId !== ADMIN_CLIENT) {
      return failed(index, ErrorCode.INVALID_TOPIC_EXCEPTION)
    }
    const refusal = this.#refusals?.get(records!)
    if (refusal !== undefined) {
      topicMetrics.mark(topic.name, 'FailedProduceRequestsPerSec', 1)
      topicMetrics.mark(topic.name, 'BytesRejectedPerSec', records!.length)
      return refused(index, refusal)
    }
    const partition = broker.replicas.get(topic.id, index)
    if (partition === undefined) return this.#movedAway(failed(index, ErrorCode.NOT_LEADER_OR_FOLLOWER), topic.id)
    const result = partition.append(records!, this.#request.acks, retainerOf(frame.buffer), summary)
    const errorCode = typeof result === 'number' ? result : result.errorCode
    if (errorCode !== ErrorCode.NONE) {
      topicMetrics.mark(topic.name, 'FailedProduceRequestsPerSec', 1)
      topicMetrics.mark(topic.name, 'BytesRejectedPerSec', records!.length)
    }
    if (typeof result === 'number') {
      const answer = failed(index, errorCode)
      if (!WITHOUT_LOG_START.has(errorCode)) answer.logStartOffset = partition.log?.logStartOffset ?? -1
      return errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER ? this.#movedAway(answer, topic.id) : answer
    }
    const answer = appended(index, result)
    if (errorCode !== ErrorCode.NONE) return answer
    if (!result.duplicate) {
      const count = result.lastOffset - result.baseOffset + 1
      const writes = connection.client?.writes
      writes?.set(topic.name, (writes.get(topic.name) ?? 0) + count)
      topicMetrics.mark(topic.name, 'BytesInPerSec', records!.length)
      topicMetrics.mark(topic.name, 'MessagesInPerSec', count)
    }
    this.acknowledgements.add(answer, partition, result.lastOffset)
    return answer
  }

  /** Checks a batch before the partition gets it, in the same order as Kafka. Returns an error code. */
  #batchError(topic: TopicImage, index: number, records: Buffer | null): number {
    const call = this.#call
    if (!topic.partitions.has(index)) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    if (records === null) return ErrorCode.INVALID_RECORD
    const invalid = recordsError(records, call.apiVersion)
    if (invalid !== ErrorCode.NONE) return invalid
    const { acks } = this.#request
    if (acks < ACKS_ALL || acks > 1) return ErrorCode.INVALID_REQUIRED_ACKS
    if (this.#request.transactionalId === null) return ErrorCode.NONE
    return (
      this.#transactionError?.(topic.name, index) ??
      endedError(call.broker.replicas.get(topic.id, index), records, call)
    )
  }

  /** Adds the new leader to the response, so that the client does not have to ask for it. */
  #movedAway(
    answer: ProduceResponsePartitionProduceResponse,
    topicId: string,
  ): ProduceResponsePartitionProduceResponse {
    const { broker, apiVersion, connection } = this.#call
    const registration = broker.metadata.image.topics.partition(topicId, answer.index)
    if (apiVersion < CURRENT_LEADER || registration === undefined) return answer
    const { leader: leaderId, leaderEpoch } = registration
    answer.currentLeader = createProduceResponseLeaderIdAndEpoch({ leaderId, leaderEpoch })
    const node = endpointOf(broker, leaderId, connection)
    if (node !== null) this.#leaders.set(leaderId, node)
    return answer
  }
}

function appended(index: number, result: AppendResult): ProduceResponsePartitionProduceResponse {
  const { errorCode, errorMessage, recordErrors } = result
  return createProduceResponsePartitionProduceResponse({
    index,
    errorCode,
    // Like Kafka, send the text only if single records are invalid.
    errorMessage: recordErrors.length > 0 ? errorMessage : null,
    baseOffset: result.baseOffset,
    logAppendTimeMs: result.logAppendTimeMs,
    logStartOffset: WITHOUT_LOG_START.has(errorCode) ? -1 : result.logStartOffset,
    recordErrors: recordErrorsOf(recordErrors),
  })
}

function refused(index: number, refusal: Refusal): ProduceResponsePartitionProduceResponse {
  const { errorCode, errorMessage, recordErrors } = refusal
  return { ...failed(index, errorCode, errorMessage), recordErrors: recordErrorsOf(recordErrors) }
}

function recordErrorsOf(errors: readonly RecordError[]): ProduceResponseBatchIndexAndErrorMessage[] {
  return errors.map(({ batchIndex, message }) =>
    createProduceResponseBatchIndexAndErrorMessage({ batchIndex, batchIndexErrorMessage: message }),
  )
}

function failed(
  index: number,
  errorCode: number,
  errorMessage: string | null = null,
): ProduceResponsePartitionProduceResponse {
  return createProduceResponsePartitionProduceResponse({ index, errorCode, errorMessage, baseOffset: -1 })
}

/** The log may keep a batch in the memory of the frame instead of copying it. */
function retainerOf(buffer: Call['frame']['buffer']): Retainer | null {
  if (buffer === null) return null
  return { retain: () => buffer.retain(), release: () => buffer.release(), retainedBytes: buffer.bytes.length }
}
