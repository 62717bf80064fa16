/**
 * DescribeLogDirs, versions 1-5 (KIP-113, KIP-827, KIP-1066).
 *
 * - The client needs DESCRIBE on the cluster.
 * - The response contains every log directory, with the partitions in it that the client requested. Null topics mean
 *   all partitions. An offline directory is KAFKA_STORAGE_ERROR without partitions.
 * - The lag of a replica is the distance from its end to the high watermark. A leader has lag 0.
 * - A partition that moves to another directory is there too, as a future replica. Its lag is the number of records
 *   that the copy still needs.
 * - v2: tagged fields of Ottla's own name a replica's condition, its damage, its data losses, and its tiered
 *   storage failures.
 *   Another one reports the speed of a directory: always to other brokers, and to clients if it is slow.
 *   A directory also reports the size of its strays, the data losses of replicas that have moved away, and if a
 *   recovery has suspended retention.
 *   A request with `PARTITION_TRAFFIC_TAG` also gets the client traffic of each replica.
 * - v3: an error of the whole response. v4: total and usable bytes of the file system, -1 if they are unknown.
 * - v5: whether the directory is cordoned, which means that it gets no new replicas.
 */

import { DiskError, LoopBudget } from '@ottla/base'
import { isAllowedOnCluster } from '@ottla/dispatch'
import { type LogDir, type PartitionLog, parsePartitionDir } from '@ottla/log'
import { CORDONED_DIRECTORIES_SINCE } from '@ottla/metadata'
import {
  createDescribeLogDirsResponse,
  createDescribeLogDirsResponseDescribeLogDirsPartition,
  createDescribeLogDirsResponseDescribeLogDirsResult,
  createDescribeLogDirsResponseDescribeLogDirsTopic,
  DAMAGE_TAG,
  type DataLoss,
  type DescribeLogDirsRequest,
  DescribeLogDirsRequestType,
  type DescribeLogDirsResponse,
  type DescribeLogDirsResponseDescribeLogDirsResult,
  type DescribeLogDirsResponseDescribeLogDirsTopic,
  DescribeLogDirsResponseType,
  ErrorCode,
  encodeDataLosses,
  encodeDiskSpeed,
  encodeFormerLosses,
  encodeOffsetTag,
  encodePartitionTraffic,
  encodeReplicaCondition,
  PARTITION_TRAFFIC_TAG,
  PRODUCER_LIMIT_TAG,
  RETENTION_SUSPENDED_CONFIG,
  RETENTION_SUSPENDED_TAG,
  STRAY_BYTES_TAG,
  TIERING_PROBLEM_TAG,
  type UnknownTag,
} from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { PEER_CLIENT_ID_PREFIX } from '../cluster/broker-peers.ts'
import { type AnyHandler, type Call, handler, withOpenLogs } from '../handler.ts'
import { isCordoned } from '../replication/cordoned-dirs.ts'
import { conditionOf } from '../replication/replica-conditions.ts'

const FIRST_FLEXIBLE_VERSION = 2

export const describeLogDirsHandler: AnyHandler = handler<DescribeLogDirsRequest, DescribeLogDirsResponse>({
  request: DescribeLogDirsRequestType,
  response: DescribeLogDirsResponseType,
  handle: withOpenLogs(({ topics }) => topics?.map(({ topic }) => ({ name: topic })) ?? null, describeLogDirs),
})

async function describeLogDirs(request: DescribeLogDirsRequest, call: Call): Promise<DescribeLogDirsResponse> {
  if (!isAllowedOnCluster(call, 'DESCRIBE')) {
    return createDescribeLogDirsResponse({ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED })
  }
  const { broker } = call
  if (request.topics === null) await broker.dataLosses.whenAssessed()
  const byDir = await topicsByDir(broker, requestedPartitions(request), call.apiVersion)
  const results = await Promise.all(broker.replicas.logs.dirs.map((dir) => describeLogDir(call, dir, byDir.get(dir))))
  if (request.unknownTags?.some(({ tag }) => tag === PARTITION_TRAFFIC_TAG) !== true) {
    return createDescribeLogDirsResponse({ results })
  }
  for (const topic of results.flatMap(({ topics }) => topics)) addTraffic(broker, topic)
  return createDescribeLogDirsResponse({
    results,
    unknownTags: [{ tag: PARTITION_TRAFFIC_TAG, data: Buffer.alloc(0) }],
  })
}

function addTraffic({ replicas, clock }: Broker, topic: DescribeLogDirsResponseDescribeLogDirsTopic): void {
  const nowMs = clock.monotonic()
  for (const described of topic.partitions) {
    const replica = replicas.findByName(topic.name, described.partitionIndex)
    if (typeof replica === 'number' || replica.bytesIn.total + replica.bytesOut.total === 0) continue
    const traffic = encodePartitionTraffic({
      bytesIn: replica.bytesIn.total,
      bytesOut: replica.bytesOut.total,
      bytesInPerSecond: replica.bytesIn.perSecond(nowMs),
      bytesOutPerSecond: replica.bytesOut.perSecond(nowMs),
    })
    described.unknownTags = [...(described.unknownTags ?? []), traffic]
  }
}

function conditionTags(broker: Call['broker'], dir: LogDir, clientId: string): UnknownTag[] | null {
  const tags: UnknownTag[] = []
  const flag = (tag: number): void => void tags.push({ tag, data: Buffer.alloc(0) })
  const speed = broker.slowDisks.speedOf(dir.path)
  if (speed.isSlow || clientId.startsWith(PEER_CLIENT_ID_PREFIX)) tags.push(encodeDiskSpeed(speed))
  const strayBytes = broker.strayLogs.bytesIn(dir)
  if (strayBytes > 0) tags.push(encodeOffsetTag(STRAY_BYTES_TAG, strayBytes))
  const formerLosses = dir.losses.former.map((loss) => ({ ...loss, ...parsePartitionDir(loss.partition)! }))
  if (formerLosses.length > 0) tags.push(encodeFormerLosses(formerLosses))
  if (broker.metadata.configs.brokerValue(RETENTION_SUSPENDED_CONFIG) !== null) flag(RETENTION_SUSPENDED_TAG)
  if (broker.replicas.logs.limits.producerBudget?.isRefusing === true) flag(PRODUCER_LIMIT_TAG)
  return tags.length === 0 ? null : tags
}

async function describeLogDir(
  { broker, apiVersion, clientId }: Call,
  dir: LogDir,
  topics: ReadonlyMap<string, DescribeLogDirsResponseDescribeLogDirsTopic> | undefined,
): Promise<DescribeLogDirsResponseDescribeLogDirsResult> {
  const supportsCordons = (broker.metadata.image.features.metadataVersion ?? 0) >= CORDONED_DIRECTORIES_SINCE
  const result = createDescribeLogDirsResponseDescribeLogDirsResult({
    logDir: dir.path,
    isCordoned: supportsCordons && isCordoned(broker.config, broker.metadata.configs, dir.path),
  })
  if (!dir.online) {
    result.errorCode = ErrorCode.KAFKA_STORAGE_ERROR
    return result
  }
  if (apiVersion >= FIRST_FLEXIBLE_VERSION) result.unknownTags = conditionTags(broker, dir, clientId)
  result.topics = [...(topics?.values() ?? [])]
  try {
    const { totalBytes, freeBytes } = await dir.space()
    result.totalBytes = totalBytes
    result.usableBytes = freeBytes
  } catch (error) {
    if (!(error instanceof DiskError)) throw error
    broker.logger.log('warn', 'failed to determine the free space of a log directory', {
      dir: dir.path,
      problem: error.message,
    })
  }
  return result
}

/** The requested partitions by topic. null means all partitions. */
function requestedPartitions({ topics }: DescribeLogDirsRequest): ReadonlyMap<string, ReadonlySet<number>> | null {
  if (topics === null) return null
  const requested = new Map<string, Set<number>>()
  for (const { topic, partitions } of topics) {
    const known = requested.get(topic)
    if (known === undefined) {
      requested.set(topic, new Set(partitions))
    } else {
      for (const partition of partitions) known.add(partition)
    }
  }
  return requested
}

type DescribedPartition = DescribeLogDirsResponseDescribeLogDirsTopic['partitions'][number]
type TopicsByDir = Map<LogDir, Map<string, DescribeLogDirsResponseDescribeLogDirsTopic>>

async function topicsByDir(
  broker: Broker,
  requested: ReadonlyMap<string, ReadonlySet<number>> | null,
  version: number,
): Promise<TopicsByDir> {
  const { replicas, dataLosses, clock } = broker
  const { logs } = replicas
  const byDir: TopicsByDir = new Map()
  const isRequested = ({ topic, partition }: Pick<PartitionLog, 'topic' | 'partition'>): boolean =>
    requested === null || requested.get(topic)?.has(partition) === true
  const add = (dir: LogDir, name: string, described: DescribedPartition): void => {
    let topics = byDir.get(dir)
    if (topics === undefined) byDir.set(dir, (topics = new Map<string, DescribeLogDirsResponseDescribeLogDirsTopic>()))
    let topic = topics.get(name)
    if (topic === undefined) topics.set(name, (topic = createDescribeLogDirsResponseDescribeLogDirsTopic({ name })))
    topic.partitions.push(described)
  }
  // Taken first, so that a move that completes meanwhile is not mistaken for one that was cancelled.
  const moving = [...logs.moving()].filter(isRequested)
  await LoopBudget.of(clock).map([...logs.logs()].filter(isRequested), ({ topic, partition }) => {
    // The log may have been moved, replaced or deleted since the list was taken.
    const [log, dir] = [logs.get(topic, partition), logs.dirOf(topic, partition)]
    if (log === null || dir === null) return
    const replica = log.topicId === null ? undefined : replicas.get(log.topicId, partition)
    const tags = problemTags(log, dataLosses.reported(`${topic}-${partition}`))
    const condition = replica === undefined ? 'healthy' : conditionOf(broker, replica)
    if (condition !== 'healthy') tags.push(encodeReplicaCondition(condition))
    add(dir, topic, describePartition(log, version >= FIRST_FLEXIBLE_VERSION && tags.length > 0 ? tags : null))
  })
  for (const { dir, topic, partition, copiedBytes, lag } of moving) {
    const copy = { partitionIndex: partition, partitionSize: copiedBytes, offsetLag: lag, isFutureKey: true }
    add(dir, topic, createDescribeLogDirsResponseDescribeLogDirsPartition(copy))
  }
  return byDir
}

function describePartition(log: PartitionLog, unknownTags: UnknownTag[] | null): DescribedPartition {
  return createDescribeLogDirsResponseDescribeLogDirsPartition({
    partitionIndex: log.partition,
    partitionSize: log.sizeInBytes,
    offsetLag: Math.max(0, log.highWatermark - log.endOffset),
    unknownTags,
  })
}

function problemTags(
  { damage, remote, straySegmentsProblem }: PartitionLog,
  losses: readonly DataLoss[],
): UnknownTag[] {
  const tags: UnknownTag[] = []
  if (damage !== null) tags.push({ tag: DAMAGE_TAG, data: Buffer.from(damage) })
  const tieringProblem = remote?.problem ?? straySegmentsProblem
  if (tieringProblem !== null) tags.push({ tag: TIERING_PROBLEM_TAG, data: Buffer.from(tieringProblem) })
  if (losses.length > 0) tags.push(encodeDataLosses(losses))
  return tags
}
