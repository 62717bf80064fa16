/**
 * AlterReplicaLogDirs, versions 1-2 (KIP-113).
 *
 * - The client needs ALTER on the cluster.
 * - The partition is copied to another log directory of this broker while it is used. The response does not wait for
 *   that. DescribeLogDirs shows the copy.
 * - If this broker does not have the partition yet, the response is REPLICA_NOT_AVAILABLE. When the broker gets the
 *   partition, it uses the directory.
 * - For an unknown directory the response is LOG_DIR_NOT_FOUND. For an offline directory it is KAFKA_STORAGE_ERROR,
 *   and for a cordoned one INVALID_REPLICA_ASSIGNMENT.
 * - If the name of the copy would be too long for a directory, the response is INVALID_TOPIC_EXCEPTION. The same
 *   applies if the name collides with another partition on a case-insensitive file system.
 * - If the request names a partition twice, the last directory wins.
 * - v2: with a tagged field of Ottla's own, the request accepts a data loss instead. The response waits for that.
 */
import { isAllowedOnCluster } from '@ottla/dispatch'
import {
  ACCEPT_LOSS_TAG,
  type AlterReplicaLogDirsRequest,
  AlterReplicaLogDirsRequestType,
  type AlterReplicaLogDirsResponse,
  AlterReplicaLogDirsResponseType,
  createAlterReplicaLogDirsResponse,
  createAlterReplicaLogDirsResponseAlterReplicaLogDirPartitionResult,
  createAlterReplicaLogDirsResponseAlterReplicaLogDirTopicResult,
  ErrorCode,
} from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { type AnyHandler, type Call, handler, withOpenLogs } from '../handler.ts'
import { isCordoned } from '../replication/cordoned-dirs.ts'

export const alterReplicaLogDirsHandler: AnyHandler = handler<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>({
  request: AlterReplicaLogDirsRequestType,
  response: AlterReplicaLogDirsResponseType,
  handle: withOpenLogs(({ dirs }) => dirs.flatMap(({ topics }) => topics), alterReplicaLogDirs),
})

function alterReplicaLogDirs(
  request: AlterReplicaLogDirsRequest,
  call: Call,
): AlterReplicaLogDirsResponse | Promise<AlterReplicaLogDirsResponse> {
  const isAllowed = isAllowedOnCluster(call, 'ALTER')
  const lossId = request.unknownTags?.find(({ tag }) => tag === ACCEPT_LOSS_TAG)?.data.toString()
  if (lossId !== undefined) return acceptLoss(lossId, isAllowed, call)
  const topics = new Map<string, Map<number, string>>()
  for (const { path, topics: requested } of request.dirs) {
    const resolved = call.broker.config.resolveDir(path)
    for (const { name, partitions } of requested) {
      const paths = topics.get(name) ?? new Map<number, string>()
      for (const partition of partitions) paths.set(partition, resolved)
      if (paths.size > 0) topics.set(name, paths)
    }
  }
  const results = Array.from(topics, ([topicName, paths]) =>
    createAlterReplicaLogDirsResponseAlterReplicaLogDirTopicResult({
      topicName,
      partitions: Array.from(paths, ([partitionIndex, path]) =>
        createAlterReplicaLogDirsResponseAlterReplicaLogDirPartitionResult({
          partitionIndex,
          errorCode: isAllowed
            ? moveReplica(call.broker, topicName, partitionIndex, path)
            : ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
        }),
      ),
    }),
  )
  return createAlterReplicaLogDirsResponse({ results })
}

async function acceptLoss(lossId: string, isAllowed: boolean, call: Call): Promise<AlterReplicaLogDirsResponse> {
  const failure = isAllowed
    ? await call.broker.dataLosses.accept(lossId, call.principal)
    : 'accepting a loss requires ALTER on the cluster'
  return createAlterReplicaLogDirsResponse({
    unknownTags: [{ tag: ACCEPT_LOSS_TAG, data: Buffer.from(failure ?? '') }],
  })
}

/** A future replica's directory name ends in `.<32 hex>-future`. */
const FUTURE_SUFFIX_LENGTH = 40
const MAX_NAME_LENGTH = 255

function moveReplica({ replicas, config, metadata }: Broker, topic: string, partition: number, path: string): number {
  if (`${topic}-${partition}`.length + FUTURE_SUFFIX_LENGTH > MAX_NAME_LENGTH) return ErrorCode.INVALID_TOPIC_EXCEPTION
  if (replicas.logs.caseCollisionOf(topic, partition) !== null) return ErrorCode.INVALID_TOPIC_EXCEPTION
  const dir = replicas.logs.dirs.find((candidate) => candidate.path === path)
  if (dir === undefined) return ErrorCode.LOG_DIR_NOT_FOUND
  if (!dir.online) return ErrorCode.KAFKA_STORAGE_ERROR
  if (isCordoned(config, metadata.configs, path)) return ErrorCode.INVALID_REPLICA_ASSIGNMENT
  const replica = replicas.findByName(topic, partition)
  if (typeof replica !== 'number' && replica.log?.state !== 'online') return ErrorCode.KAFKA_STORAGE_ERROR
  replicas.logs.place({ topic, partition }, dir)
  if (typeof replica !== 'number') return ErrorCode.NONE
  return replica === ErrorCode.NOT_LEADER_OR_FOLLOWER ? ErrorCode.REPLICA_NOT_AVAILABLE : replica
}
