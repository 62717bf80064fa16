/**
 * OffsetForLeaderEpoch, versions 2-4 (KIP-101, KIP-279, KIP-320): returns the offset at which the records of a leader
 * epoch end. Clients and followers use it to detect log divergence.
 *
 * | requested epoch | result: epoch, end |
 * | --- | --- |
 * | the newest | itself, end of the log |
 * | newer, or -1 | -1, -1 |
 * | below the first known epoch, or -2 | itself, start of the first known epoch |
 * | between | the largest known epoch that is not above it, start of the next one |
 *
 * - The client needs DESCRIBE on each topic. With CLUSTER_ACTION on the cluster, it needs nothing else.
 * - Only the leader responds, and only if the client knows its current epoch.
 * - v3: replica id, because followers ask too.
 */
import { isAllowedOnCluster } from '@ottla/dispatch'
import {
  createOffsetForLeaderEpochResponse,
  createOffsetForLeaderEpochResponseEpochEndOffset,
  createOffsetForLeaderEpochResponseOffsetForLeaderTopicResult,
  ErrorCode,
  type OffsetForLeaderEpochRequest,
  type OffsetForLeaderEpochRequestOffsetForLeaderPartition,
  OffsetForLeaderEpochRequestType,
  type OffsetForLeaderEpochResponse,
  type OffsetForLeaderEpochResponseEpochEndOffset,
  OffsetForLeaderEpochResponseType,
} from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const offsetForLeaderEpochHandler: AnyHandler = handler<
  OffsetForLeaderEpochRequest,
  OffsetForLeaderEpochResponse
>({
  request: OffsetForLeaderEpochRequestType,
  response: OffsetForLeaderEpochResponseType,
  divisible: [{ request: 'topics', response: 'topics' }],
  handle: offsetForLeaderEpoch,
})

function offsetForLeaderEpoch(request: OffsetForLeaderEpochRequest, call: Call): OffsetForLeaderEpochResponse {
  const { topics } = request
  const { broker } = call
  const allowed = isAllowedOnCluster(call, 'CLUSTER_ACTION')
    ? null
    : call.authorize(
        'DESCRIBE',
        'TOPIC',
        topics.map(({ topic }) => topic),
      )
  return createOffsetForLeaderEpochResponse({
    topics: topics.map(({ topic, partitions }) =>
      createOffsetForLeaderEpochResponseOffsetForLeaderTopicResult({
        topic,
        partitions: partitions.map((partition) =>
          allowed === null || allowed.has(topic)
            ? epochEnd(broker, topic, partition)
            : createOffsetForLeaderEpochResponseEpochEndOffset({
                partition: partition.partition,
                errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
              }),
        ),
      }),
    ),
  })
}

function epochEnd(
  broker: Broker,
  topic: string,
  { partition: index, currentLeaderEpoch, leaderEpoch }: OffsetForLeaderEpochRequestOffsetForLeaderPartition,
): OffsetForLeaderEpochResponseEpochEndOffset {
  const response = createOffsetForLeaderEpochResponseEpochEndOffset({ partition: index })
  const partition = broker.replicas.findByName(topic, index)
  response.errorCode = typeof partition === 'number' ? partition : partition.checkLeader(currentLeaderEpoch)
  if (typeof partition === 'number' || response.errorCode !== ErrorCode.NONE) return response
  const { epoch, endOffset } = partition.log!.endOffsetForEpoch(leaderEpoch)
  response.leaderEpoch = epoch
  response.endOffset = endOffset
  return response
}
