/**
 * Transaction markers record a commit or abort in a partition. The transaction coordinator sends them to the leaders.
 * Markers for local partitions bypass the network.
 */

import type { Logger } from '@ottla/base'
import { GROUP_TOPIC } from '@ottla/base/system-topics'
import type { GroupCoordinator, TopicPartitions, WriteMarkers } from '@ottla/coordinator'
import {
  createWriteTxnMarkersRequest,
  createWriteTxnMarkersRequestWritableTxnMarker,
  createWriteTxnMarkersRequestWritableTxnMarkerTopic,
  createWriteTxnMarkersResponseWritableTxnMarkerPartitionResult,
  createWriteTxnMarkersResponseWritableTxnMarkerResult,
  createWriteTxnMarkersResponseWritableTxnMarkerTopicResult,
  ErrorCode,
  WriteTxnMarkersRequestType,
  type WriteTxnMarkersRequestWritableTxnMarker,
  type WriteTxnMarkersResponseWritableTxnMarkerResult,
} from '@ottla/protocol'
import type { EndTransaction } from '@ottla/state-machine'
import type { BrokerPeers } from '../cluster/broker-peers.ts'
import type { MetadataView } from '../cluster/metadata-view.ts'
import { RequestBatcher } from '../cluster/request-batcher.ts'
import { ACKS_ALL } from '../replication/partition.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'

type Marker = WriteTxnMarkersRequestWritableTxnMarker
type MarkerResult = WriteTxnMarkersResponseWritableTxnMarkerResult

interface LocalPartitions {
  readonly replicas: ReplicaManager
  /** Writes the markers of `__consumer_offsets`. */
  readonly groups: GroupCoordinator
}

/** Writes a marker to partitions of this broker. Resolves when each of them has committed it or has rejected it. */
export async function writeMarker(local: LocalPartitions, marker: Marker): Promise<MarkerResult> {
  const { producerId, producerEpoch, transactionResult: committed, coordinatorEpoch, transactionVersion } = marker
  const end = { producerId, producerEpoch, committed, coordinatorEpoch, transactionVersion }
  const topics = await Promise.all(
    marker.topics.map(async ({ name, partitionIndexes }) =>
      createWriteTxnMarkersResponseWritableTxnMarkerTopicResult({
        name,
        partitions: await Promise.all(
          partitionIndexes.map(async (partitionIndex) =>
            createWriteTxnMarkersResponseWritableTxnMarkerPartitionResult({
              partitionIndex,
              errorCode: await writeTo(local, name, partitionIndex, end),
            }),
          ),
        ),
      }),
    ),
  )
  return createWriteTxnMarkersResponseWritableTxnMarkerResult({ producerId, topics })
}

/** Resolves to NONE or an error code. */
async function writeTo(local: LocalPartitions, topic: string, index: number, end: EndTransaction): Promise<number> {
  const partition = local.replicas.findByName(topic, index)
  if (typeof partition === 'number') return partition
  if (topic === GROUP_TOPIC) return toPartitionError(await local.groups.endTransaction(index, end))
  // The topic has become a mirror since the transaction began. A marker would take the offset of a mirrored record.
  if (partition.isReadOnly) return ErrorCode.NONE
  const result = partition.appendMarker(end)
  if (typeof result === 'number') return result
  if (result.errorCode !== ErrorCode.NONE) return result.errorCode
  return await new Promise((resolve) => partition.whenAcknowledged(result.lastOffset, ACKS_ALL, resolve))
}

/** Kafka's transaction coordinators expect the errors of a partition, not of a group coordinator. */
function toPartitionError(errorCode: number): number {
  switch (errorCode) {
    case ErrorCode.NOT_COORDINATOR:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
      return ErrorCode.NOT_LEADER_OR_FOLLOWER
    default:
      return errorCode
  }
}

export interface MarkerSenderOptions extends LocalPartitions {
  readonly id: number
  readonly logger: Logger
  readonly metadata: MetadataView
  readonly peers: BrokerPeers
}

/** Sends markers to the leaders of partitions, for the transaction coordinator of this broker. */
export class MarkerSender {
  readonly #options: MarkerSenderOptions
  readonly #byLeader = new Map<number, RequestBatcher<Marker, MarkerResult>>()

  constructor(options: MarkerSenderOptions) {
    this.#options = options
  }

  readonly write: WriteMarkers = async (end, partitions) => {
    const { leaders, toRetry } = await this.#leadersOf(partitions)
    await Promise.all(
      Array.from(leaders, async ([leader, topics]) => {
        for (const [topic, index] of await this.#sendToLeader(leader, end, topics)) addPartition(toRetry, topic, index)
      }),
    )
    return toRetry
  }

  /** `toRetry` holds the leaderless partitions. Partitions of deleted topics need no marker. */
  async #leadersOf(
    partitions: TopicPartitions,
  ): Promise<{ leaders: Map<number, Map<string, number[]>>; toRetry: Map<string, number[]> }> {
    const { metadata } = this.#options
    // This broker may not know a new topic yet.
    const isMissing = [...partitions.keys()].some((topic) => metadata.image.topics.topic(topic) === undefined)
    if (isMissing) await metadata.caughtUp()
    const leaders = new Map<number, Map<string, number[]>>()
    const toRetry = new Map<string, number[]>()
    for (const [topic, indexes] of partitions) {
      const topicImage = metadata.image.topics.topic(topic)
      for (const index of indexes) {
        const leader = topicImage?.partitions.get(index)?.leader
        if (leader === undefined) continue
        let topics = leader < 0 ? toRetry : leaders.get(leader)
        if (topics === undefined) leaders.set(leader, (topics = new Map<string, number[]>()))
        addPartition(topics, topic, index)
      }
    }
    return { leaders, toRetry }
  }

  /** Resolves to the partitions that must be retried. */
  async #sendToLeader(leader: number, end: EndTransaction, topics: TopicPartitions): Promise<[string, number][]> {
    const marker = createWriteTxnMarkersRequestWritableTxnMarker({
      producerId: end.producerId,
      producerEpoch: end.producerEpoch,
      transactionResult: end.committed,
      coordinatorEpoch: end.coordinatorEpoch,
      transactionVersion: end.transactionVersion ?? 0,
      topics: Array.from(topics, ([name, partitionIndexes]) =>
        createWriteTxnMarkersRequestWritableTxnMarkerTopic({ name, partitionIndexes: [...partitionIndexes] }),
      ),
    })
    try {
      const result = await (leader === this.#options.id
        ? writeMarker(this.#options, marker)
        : this.#batcherFor(leader).add(marker))
      return result.topics.flatMap(({ name, partitions }) =>
        partitions
          .filter(({ errorCode }) => !this.#isDone(errorCode, name, end))
          .map(({ partitionIndex }): [string, number] => [name, partitionIndex]),
      )
    } catch (error) {
      this.#options.logger.log('debug', 'failed to send transaction markers to a broker', {
        broker: leader,
        error,
      })
      return Array.from(topics).flatMap(([topic, indexes]) => indexes.map((index): [string, number] => [topic, index]))
    }
  }

  #isDone(errorCode: number, topic: string, { producerId, producerEpoch }: EndTransaction): boolean {
    if (errorCode === ErrorCode.NONE) return true
    if (errorCode !== ErrorCode.INVALID_PRODUCER_EPOCH && errorCode !== ErrorCode.TRANSACTION_COORDINATOR_FENCED) {
      return false
    }
    // The partition already has a marker with a newer epoch, for example from an administrator. So the transaction has
    // ended there.
    const fields = { topic, producerId, producerEpoch, errorCode }
    this.#options.logger.log(
      'warn',
      'a partition rejected a transaction marker, because it already has a newer marker',
      fields,
    )
    return true
  }

  #batcherFor(leader: number): RequestBatcher<Marker, MarkerResult> {
    let batcher = this.#byLeader.get(leader)
    if (batcher === undefined) {
      batcher = new RequestBatcher(async (markers) => {
        const request = createWriteTxnMarkersRequest({ markers: [...markers] })
        const { markers: results } = await this.#options.peers.request(leader, WriteTxnMarkersRequestType, request, 1)
        // Kafka's brokers may respond in another order.
        return markers.map(({ producerId }) => results.find((result) => result.producerId === producerId)!)
      })
      this.#byLeader.set(leader, batcher)
    }
    return batcher
  }
}

function addPartition(partitions: Map<string, number[]>, topic: string, index: number): void {
  const indexes = partitions.get(topic)
  if (indexes === undefined) partitions.set(topic, [index])
  else indexes.push(index)
}
