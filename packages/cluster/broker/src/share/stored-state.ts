/** Reads and writes one share partition's state through the share coordinator. */
import type { Uuid } from '@ottla/base'
import {
  createReadShareGroupStateRequest,
  createReadShareGroupStateRequestPartitionData,
  createReadShareGroupStateRequestReadStateData,
  createWriteShareGroupStateRequest,
  createWriteShareGroupStateRequestPartitionData,
  createWriteShareGroupStateRequestStateBatch,
  createWriteShareGroupStateRequestWriteStateData,
  ErrorCode,
} from '@ottla/protocol'
import type { RecordState } from './record-state.ts'
import type { StateBatch } from './share-partition-state.ts'
import type { ShareStatePersister } from './share-state-persister.ts'

export interface StoredState {
  readonly stateEpoch: number
  /** -1 if the group has not begun to read the partition. */
  readonly startOffset: number
  readonly batches: readonly StateBatch[]
}

export class StateStore {
  readonly #persister: ShareStatePersister
  readonly #groupId: string
  readonly #topicId: Uuid
  readonly #partition: number
  readonly #leaderEpoch: number

  constructor(
    persister: ShareStatePersister,
    {
      groupId,
      topicId,
      partition,
      leaderEpoch,
    }: { groupId: string; topicId: Uuid; partition: number; leaderEpoch: number },
  ) {
    this.#persister = persister
    this.#groupId = groupId
    this.#topicId = topicId
    this.#partition = partition
    this.#leaderEpoch = leaderEpoch
  }

  /** Resolves to an error code if the coordinator rejects. */
  async read(): Promise<StoredState | number> {
    const partition = createReadShareGroupStateRequestPartitionData({
      partition: this.#partition,
      leaderEpoch: this.#leaderEpoch,
    })
    const topic = createReadShareGroupStateRequestReadStateData({ topicId: this.#topicId, partitions: [partition] })
    const { results } = await this.#persister.read(
      createReadShareGroupStateRequest({ groupId: this.#groupId, topics: [topic] }),
    )
    const found = results[0]?.partitions[0]
    if (found === undefined) return ErrorCode.UNKNOWN_SERVER_ERROR
    if (found.errorCode !== ErrorCode.NONE) return toClientError(found.errorCode)
    const { stateEpoch, startOffset, stateBatches } = found
    const batches = stateBatches.map(({ firstOffset, lastOffset, deliveryState, deliveryCount }) => ({
      first: firstOffset,
      last: lastOffset,
      state: deliveryState as RecordState,
      deliveryCount,
    }))
    return { stateEpoch, startOffset, batches }
  }

  /** Resolves to NONE or an error code. */
  async write(
    stateEpoch: number,
    startOffset: number,
    deliveryCompleteCount: number,
    batches: readonly StateBatch[],
  ): Promise<number> {
    const partition = createWriteShareGroupStateRequestPartitionData({
      partition: this.#partition,
      stateEpoch,
      leaderEpoch: this.#leaderEpoch,
      startOffset,
      deliveryCompleteCount,
      stateBatches: batches.map(({ first, last, state, deliveryCount }) =>
        createWriteShareGroupStateRequestStateBatch({
          firstOffset: first,
          lastOffset: last,
          deliveryState: state,
          deliveryCount,
        }),
      ),
    })
    const topic = createWriteShareGroupStateRequestWriteStateData({ topicId: this.#topicId, partitions: [partition] })
    const { results } = await this.#persister.write(
      createWriteShareGroupStateRequest({ groupId: this.#groupId, topics: [topic] }),
    )
    return toClientError(results[0]?.partitions[0]?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR)
  }
}

/** Maps share coordinator errors to those that share consumers understand. */
function toClientError(errorCode: number): number {
  switch (errorCode) {
    case ErrorCode.NONE:
    case ErrorCode.GROUP_ID_NOT_FOUND:
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
      return errorCode
    case ErrorCode.FENCED_LEADER_EPOCH:
    case ErrorCode.FENCED_STATE_EPOCH:
      return ErrorCode.NOT_LEADER_OR_FOLLOWER
    default:
      // Java's consumer fails forever after COORDINATOR_NOT_AVAILABLE in a ShareFetch. After this error it retries.
      return ErrorCode.UNKNOWN_SERVER_ERROR
  }
}
