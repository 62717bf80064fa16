/**
 * Sends the ISRs that this broker's leaders propose to the controller (AlterPartition). It sends one request at a time,
 * for many waiting partitions. A new ISR arrives with the metadata, so this class only handles refusals.
 */
import { type Clock, type Logger, type Timer } from '@ottla/base'
import type { ActiveController } from '@ottla/controller'
import {
  AlterPartitionRequestType,
  type AlterPartitionResponse,
  createAlterPartitionRequest,
  createAlterPartitionRequestBrokerState,
  createAlterPartitionRequestPartitionData,
  createAlterPartitionRequestTopicData,
  ErrorCode,
  errorInfo,
} from '@ottla/protocol'
import type { Partition } from './partition.ts'

export interface AlterPartitionManagerOptions {
  readonly brokerId: number
  /** -1 before the registration. */
  readonly brokerEpoch: () => number
  readonly controller: ActiveController
  readonly clock: Clock
  readonly logger: Logger
}

const RETRY_BACKOFF_MS = 50
/** The controller decides a request in one step, and every broker applies its records together. */
const MAX_PARTITIONS_PER_REQUEST = 1000

/** After these errors the ISR is unchanged and a retry may never succeed, so the leader drops the proposal. */
const REJECTION_ERRORS: ReadonlySet<number> = new Set([ErrorCode.INELIGIBLE_REPLICA, ErrorCode.OPERATION_NOT_ATTEMPTED])

/**
 * After these errors, this broker has stale metadata. An earlier attempt may have succeeded although its response was
 * lost. So the proposal stays open until newer metadata arrives.
 */
const STALE_METADATA_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.INVALID_UPDATE_VERSION,
  ErrorCode.INVALID_REQUEST,
  ErrorCode.NEW_LEADER_ELECTED,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
])

export class AlterPartitionManager {
  readonly #options: AlterPartitionManagerOptions
  #unsent = new Set<Partition>()
  #isSending = false
  #timer: Timer | null = null
  #closed = false

  constructor(options: AlterPartitionManagerOptions) {
    this.#options = options
  }

  /** Call this when the leader of the partition has a new proposal. */
  add(partition: Partition): void {
    this.#unsent.add(partition)
    // All partitions that are added in the same turn of the event loop share a request.
    if (!this.#isSending && this.#timer === null) this.#schedule(0)
  }

  close(): void {
    this.#closed = true
    this.#timer?.cancel()
    this.#unsent.clear()
  }

  #schedule(delayMs: number): void {
    if (this.#closed) return
    this.#timer = this.#options.clock.schedule(delayMs, () => {
      this.#timer = null
      void this.#send()
    })
  }

  async #send(): Promise<void> {
    const { controller, logger, brokerEpoch } = this.#options
    const partitions = [...this.#unsent].filter(({ leaderRole }) => leaderRole?.isr.proposed != null)
    this.#unsent = new Set(partitions.splice(MAX_PARTITIONS_PER_REQUEST))
    if (partitions.length === 0) return
    // A partition may get a new role or a new proposal before the response arrives. The response is only about the
    // proposals that were sent.
    const sent = new Map(partitions.map((partition) => [partition, partition.leaderRole!.isr.proposed]))
    this.#isSending = true
    let toRetry: readonly Partition[] = partitions
    try {
      if (brokerEpoch() >= 0) {
        const response = await controller.send(AlterPartitionRequestType, this.#buildRequest(partitions))
        toRetry = this.#handleResponse(response, sent)
      }
    } catch (error) {
      logger.log('warn', 'failed to send an ISR change to the controller; retrying', { error })
    }
    this.#isSending = false
    for (const partition of toRetry) this.#unsent.add(partition)
    if (this.#unsent.size > 0) this.#schedule(toRetry.length > 0 ? RETRY_BACKOFF_MS : 0)
  }

  /** Returns the partitions whose proposals must be retried. */
  #handleResponse(
    response: AlterPartitionResponse,
    sent: ReadonlyMap<Partition, readonly number[] | null>,
  ): readonly Partition[] {
    if (response.errorCode !== ErrorCode.NONE) {
      const error = errorInfo(response.errorCode).name
      this.#options.logger.log('warn', 'the controller rejected an ISR change; retrying', { error })
      return [...sent.keys()]
    }
    const codes = new Map(
      response.topics.flatMap(({ topicId, partitions }) =>
        partitions.map(({ partitionIndex, errorCode }) => [`${topicId}/${partitionIndex}`, errorCode] as const),
      ),
    )
    return [...sent].flatMap(([partition, proposed]) => {
      const code = codes.get(`${partition.topicId}/${partition.index}`) ?? ErrorCode.UNKNOWN_SERVER_ERROR
      if (code === ErrorCode.NONE || STALE_METADATA_ERRORS.has(code)) return []
      if (!REJECTION_ERRORS.has(code)) return [partition]
      const isr = partition.leaderRole?.isr
      if (isr !== undefined && isr.proposed === proposed) isr.refused()
      return []
    })
  }

  #buildRequest(partitions: readonly Partition[]): ReturnType<typeof createAlterPartitionRequest> {
    const { brokerId } = this.#options
    const brokerEpoch = this.#options.brokerEpoch()
    const topics = [...Map.groupBy(partitions, ({ topicId }) => topicId)].map(([topicId, list]) =>
      createAlterPartitionRequestTopicData({
        topicId,
        partitions: list.map(({ index, registration, leaderRole }) => {
          const { isr } = leaderRole!
          const epochOf = (id: number): number => (id === brokerId ? brokerEpoch : isr.brokerEpochOf(id))
          return createAlterPartitionRequestPartitionData({
            partitionIndex: index,
            leaderEpoch: registration.leaderEpoch,
            partitionEpoch: registration.partitionEpoch,
            leaderRecoveryState: registration.leaderRecoveryState,
            newIsrWithEpochs: isr.proposed!.map((id) =>
              createAlterPartitionRequestBrokerState({ brokerId: id, brokerEpoch: epochOf(id) }),
            ),
          })
        }),
      }),
    )
    return createAlterPartitionRequest({ brokerId, brokerEpoch, topics })
  }
}
