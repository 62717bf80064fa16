import { type Uuid, ZERO_UUID } from '@ottla/base'
import {
  createFetchRequest,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createFetchRequestForgottenTopic,
  ErrorCode,
  type FetchRequest,
  type FetchResponse,
} from '@ottla/protocol'
import type { AssignedPartition } from './assigned-partition.ts'
import type { FetchSettings } from './options.ts'

/** A partition in a fetch request. */
export interface FetchTarget {
  readonly partition: AssignedPartition
  readonly topicId: Uuid
  readonly leaderEpoch: number
}

interface Sent extends FetchTarget {
  readonly offset: number
  readonly epoch: number
}

/** The first version with topic ids instead of names. */
const FIRST_VERSION_WITH_TOPIC_IDS = 13
const FIRST_VERSION_WITH_FETCHED_EPOCH = 12
const FINAL_EPOCH = -1
const LARGEST_EPOCH = 2 ** 31 - 1

/**
 * A fetch session with one broker (KIP-227). The broker stores the list of partitions. So a request contains only
 * changes, and a response only partitions with news.
 */
export class FetchSession {
  readonly #settings: FetchSettings
  #id = 0
  #epoch = 0
  #known = new Map<string, Sent>()

  constructor(settings: FetchSettings) {
    this.#settings = settings
  }

  /** Builds the next request. With `alone`, the request does not use the session, and the broker answers it at once. */
  request(targets: readonly FetchTarget[], maxBytes: number, alone: boolean): (version: number) => FetchRequest {
    const wanted = new Map<string, Sent>()
    for (const target of targets) {
      const { partition } = target
      wanted.set(partition.key, { ...target, offset: partition.fetchOffset, epoch: partition.fetchedEpoch })
    }
    const { fetchMaxWaitMs, fetchMinBytes, isolationLevel, clientRack } = this.#settings
    const init = {
      maxWaitMs: alone ? 0 : fetchMaxWaitMs,
      minBytes: fetchMinBytes,
      maxBytes,
      isolationLevel: isolationLevel === 'read_committed' ? 1 : 0,
      rackId: clientRack,
    }
    if (alone) {
      return (version) =>
        createFetchRequest({ ...init, sessionEpoch: FINAL_EPOCH, topics: this.#topics(wanted, version) })
    }
    const known = this.#epoch === 0 ? new Map<string, Sent>() : this.#known
    const changed = new Map([...wanted].filter(([key, sent]) => !isSame(known.get(key), sent)))
    const forgotten = [...known.values()].filter((sent) => wanted.get(sent.partition.key)?.topicId !== sent.topicId)
    this.#known = wanted
    const session = { sessionId: this.#id, sessionEpoch: this.#epoch }
    return (version) =>
      createFetchRequest({
        ...init,
        ...session,
        topics: this.#topics(changed, version),
        forgottenTopicsData: forget(forgotten, version),
      })
  }

  /**
   * Call it with each response. Returns false if the broker does not know the session. Then the next request begins a
   * new one.
   */
  accept(response: FetchResponse): boolean {
    if (response.errorCode !== ErrorCode.NONE) {
      this.reset()
      return false
    }
    // The id is 0 if the broker has no room for another session.
    this.#id = response.sessionId
    this.#epoch = response.sessionId === 0 ? 0 : this.#epoch === LARGEST_EPOCH ? 1 : this.#epoch + 1
    return true
  }

  /**
   * Call it after an error, because the state of the session on the broker is unknown then. The next request begins a
   * new session.
   */
  reset(): void {
    this.#epoch = 0
  }

  #topics(sent: ReadonlyMap<string, Sent>, version: number): FetchRequest['topics'] {
    const topics = new Map<string, FetchRequest['topics'][number]>()
    for (const { partition, topicId, leaderEpoch, offset, epoch } of sent.values()) {
      let topic = topics.get(partition.topic)
      if (topic === undefined) {
        topic = createFetchRequestFetchTopic({ topic: partition.topic, topicId })
        topics.set(partition.topic, topic)
      }
      topic.partitions.push(
        createFetchRequestFetchPartition({
          partition: partition.partition,
          currentLeaderEpoch: leaderEpoch,
          fetchOffset: offset,
          lastFetchedEpoch: version >= FIRST_VERSION_WITH_FETCHED_EPOCH ? epoch : -1,
          partitionMaxBytes: this.#settings.maxPartitionFetchBytes,
        }),
      )
    }
    return [...topics.values()]
  }
}

/** Limits the version if a topic has no id, because the cluster is too old for topic ids. */
export function highestVersion(targets: readonly FetchTarget[]): { readonly maxVersion?: number } {
  const allHaveIds = targets.every(({ topicId }) => topicId !== ZERO_UUID)
  return allHaveIds ? {} : { maxVersion: FIRST_VERSION_WITH_TOPIC_IDS - 1 }
}

function isSame(known: Sent | undefined, sent: Sent): boolean {
  if (known === undefined || known.topicId !== sent.topicId) return false
  return known.offset === sent.offset && known.epoch === sent.epoch && known.leaderEpoch === sent.leaderEpoch
}

function forget(sent: readonly Sent[], version: number): FetchRequest['forgottenTopicsData'] {
  const topics = new Map<string, FetchRequest['forgottenTopicsData'][number]>()
  for (const { partition, topicId } of sent) {
    // If a topic was deleted and created again, there may be two topics with the same name. So use the id.
    const key = version < FIRST_VERSION_WITH_TOPIC_IDS ? partition.topic : topicId
    let topic = topics.get(key)
    if (topic === undefined) {
      topic = createFetchRequestForgottenTopic({ topic: partition.topic, topicId })
      topics.set(key, topic)
    }
    topic.partitions.push(partition.partition)
  }
  return [...topics.values()]
}
