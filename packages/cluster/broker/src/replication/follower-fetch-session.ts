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
} from '@ottla/protocol'
import { INITIAL_EPOCH, nextEpoch } from '../fetch/session.ts'

/** The fields of a partition in a fetch request. */
export interface WantedPartition {
  readonly topicId: Uuid
  readonly partition: number
  readonly currentLeaderEpoch: number
  readonly fetchOffset: number
  readonly lastFetchedEpoch: number
  readonly logStartOffset: number
}

type SessionPart = Pick<FetchRequest, 'sessionId' | 'sessionEpoch' | 'topics' | 'forgottenTopicsData'>

export class FollowerFetchSession {
  #id = 0
  #epoch = INITIAL_EPOCH
  /** The partitions that the leader has in this session. */
  #known: ReadonlyMap<string, WantedPartition> = new Map()
  readonly #partitionMaxBytes: number

  constructor(partitionMaxBytes: number) {
    this.#partitionMaxBytes = partitionMaxBytes
  }

  /** Builds the next request. `wanted` has all partitions that the follower fetches, also unchanged ones. */
  request(wanted: readonly WantedPartition[]): SessionPart {
    const next = new Map(wanted.map((partition) => [keyOf(partition), partition]))
    const isFull = this.#epoch === INITIAL_EPOCH
    const changed = isFull
      ? wanted
      : wanted.filter((partition) => !isSame(this.#known.get(keyOf(partition)), partition))
    const gone = isFull ? [] : [...this.#known].filter(([key]) => !next.has(key)).map(([, partition]) => partition)
    this.#known = next
    return {
      sessionId: this.#id,
      sessionEpoch: this.#epoch,
      topics: [...Map.groupBy(changed, ({ topicId }) => topicId)].map(([topicId, partitions]) =>
        createFetchRequestFetchTopic({
          topicId,
          partitions: partitions.map((partition) =>
            createFetchRequestFetchPartition({
              partition: partition.partition,
              currentLeaderEpoch: partition.currentLeaderEpoch,
              fetchOffset: partition.fetchOffset,
              lastFetchedEpoch: partition.lastFetchedEpoch,
              logStartOffset: partition.logStartOffset,
              partitionMaxBytes: this.#partitionMaxBytes,
            }),
          ),
        }),
      ),
      forgottenTopicsData: [...Map.groupBy(gone, ({ topicId }) => topicId)].map(([topicId, partitions]) =>
        createFetchRequestForgottenTopic({ topicId, partitions: partitions.map(({ partition }) => partition) }),
      ),
    }
  }

  /**
   * Call it when the leader has answered without an error. `sessionId` is 0 if the leader has no room for a session.
   */
  answered(sessionId: number): void {
    this.#id = sessionId
    this.#epoch = sessionId === 0 ? INITIAL_EPOCH : nextEpoch(this.#epoch)
  }

  /**
   * Call it after an error, because the leader may have missed a request. The next request contains all partitions and
   * replaces the old session.
   */
  reset(): void {
    this.#epoch = INITIAL_EPOCH
  }
}

function keyOf({ topicId, partition }: WantedPartition): string {
  return `${topicId}/${partition}`
}

function isSame(known: WantedPartition | undefined, wanted: WantedPartition): boolean {
  return (
    known !== undefined &&
    known.fetchOffset === wanted.fetchOffset &&
    known.currentLeaderEpoch === wanted.currentLeaderEpoch &&
    known.lastFetchedEpoch === wanted.lastFetchedEpoch &&
    known.logStartOffset === wanted.logStartOffset
  )
}
