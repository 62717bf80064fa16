/**
 * The state of an incremental fetch session (KIP-227) on the follower. A request contains only the partitions that have
 * changed since the previous request. `FetchSessionCache` has the state on the leader.
 */
import type { Uuid } from '@ottla/base'
import {
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createFetchRequestForgottenTopic,
  type FetchRequest,
  type UnknownTag,
} from '@ottla/protocol'
import { INITIAL_EPOCH, nextEpoch } from '../fetch/session.ts'
import { TopicPartitionMap } from '../fetch/topic-partition-map.ts'

/** The fields of a partition in a fetch request. */
export interface PartitionFetchState {
  readonly topicId: Uuid
  readonly partition: number
  /** Sent along when another field changes. */
  readonly tags?: UnknownTag[] | null
  readonly currentLeaderEpoch: number
  readonly fetchOffset: number
  readonly lastFetchedEpoch: number
  readonly logStartOffset: number
  /** True if the replica has no room for records. A leader may send one batch anyway. */
  readonly isFull?: boolean
}

type SessionFields = Pick<FetchRequest, 'sessionId' | 'sessionEpoch' | 'topics' | 'forgottenTopicsData'>

export class FollowerFetchSession<P extends PartitionFetchState> {
  #id = 0
  #epoch = INITIAL_EPOCH
  readonly #partitions = new TopicPartitionMap<P>()
  /** The differences from the previous request. No partition is in both. */
  readonly #changed = new TopicPartitionMap<P>()
  readonly #forgotten = new TopicPartitionMap<P>()
  readonly #partitionMaxBytes: number

  constructor(partitionMaxBytes: number) {
    this.#partitionMaxBytes = partitionMaxBytes
  }

  get size(): number {
    return this.#partitions.size
  }

  get(topicId: Uuid, partition: number): P | undefined {
    return this.#partitions.get(topicId, partition)
  }

  set(state: P): void {
    const { topicId, partition } = state
    if (!isSame(this.#partitions.get(topicId, partition), state)) this.#changed.set(topicId, partition, state)
    this.#partitions.set(topicId, partition, state)
    this.#forgotten.delete(topicId, partition)
  }

  delete(state: P): void {
    const { topicId, partition } = state
    this.#partitions.delete(topicId, partition)
    this.#changed.delete(topicId, partition)
    this.#forgotten.set(topicId, partition, state)
  }

  request(): SessionFields {
    const isFull = this.#epoch === INITIAL_EPOCH
    const changed = (isFull ? this.#partitions : this.#changed).byTopic()
    const removed = isFull ? [] : this.#forgotten.byTopic()
    this.#changed.clear()
    this.#forgotten.clear()
    return {
      sessionId: this.#id,
      sessionEpoch: this.#epoch,
      topics: changed.map(([topicId, partitions]) =>
        createFetchRequestFetchTopic({
          topicId,
          partitions: partitions.map((partition) =>
            createFetchRequestFetchPartition({
              partition: partition.partition,
              currentLeaderEpoch: partition.currentLeaderEpoch,
              fetchOffset: partition.fetchOffset,
              lastFetchedEpoch: partition.lastFetchedEpoch,
              logStartOffset: partition.logStartOffset,
              partitionMaxBytes: partition.isFull === true ? 0 : this.#partitionMaxBytes,
              unknownTags: partition.tags ?? null,
            }),
          ),
        }),
      ),
      forgottenTopicsData: removed.map(([topicId, partitions]) =>
        createFetchRequestForgottenTopic({ topicId, partitions: partitions.map(({ partition }) => partition) }),
      ),
    }
  }

  /** Call this after a successful response. `sessionId` is 0 if the leader's session cache is full. */
  onResponse(sessionId: number): void {
    this.#id = sessionId
    this.#epoch = sessionId === 0 ? INITIAL_EPOCH : nextEpoch(this.#epoch)
  }

  /**
   * Call this after an error, because the leader may have missed a request. The next request contains all partitions
   * and replaces the old session.
   */
  reset(): void {
    this.#epoch = INITIAL_EPOCH
  }
}

function isSame(known: PartitionFetchState | undefined, state: PartitionFetchState): boolean {
  return (
    known !== undefined &&
    known.fetchOffset === state.fetchOffset &&
    known.currentLeaderEpoch === state.currentLeaderEpoch &&
    known.lastFetchedEpoch === state.lastFetchedEpoch &&
    known.logStartOffset === state.logStartOffset &&
    known.isFull === state.isFull
  )
}
