/** What a broker's DescribeLogDirs response says about its capacity and its replicas. */

import { maxOf } from '@ottla/base/arrays'
import {
  type DescribeLogDirsRequest,
  DescribeLogDirsRequestType,
  type DescribeLogDirsResponse,
  decodeDiskSpeed,
  decodePartitionTraffic,
  ErrorCode,
  PARTITION_TRAFFIC_TAG,
  type PartitionTraffic,
} from '@ottla/protocol'
import { groupByTopic } from '../admin/partitions.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import { addedReplicas, type Move, nameOf, type PlanBroker, type PlanDirectory } from './model.ts'

const FIRST_FLEXIBLE_VERSION = 2

export interface BrokerReport extends Pick<PlanBroker, 'directories' | 'isCordoned'> {
  readonly hasSlowDisk: boolean
  readonly hasFailedDirectory: boolean
  /** False for Apache Kafka. */
  readonly reportsTraffic: boolean
  /** By `nameOf`. */
  readonly replicas: ReadonlyMap<string, PartitionTraffic & { readonly bytes: number }>
}

/** By broker id. */
export type BrokerReports = ReadonlyMap<number, BrokerReport>

/** `partitions` is null for all partitions. */
export function brokerReportRequest(
  partitions: readonly TopicPartition[] | null,
  version: number = FIRST_FLEXIBLE_VERSION,
): DescribeLogDirsRequest {
  const topics =
    partitions &&
    Array.from(groupByTopic(partitions), ([topic, list]) => ({
      topic,
      partitions: list.map(({ partition }) => partition),
      unknownTags: null,
    }))
  const unknownTags = version < FIRST_FLEXIBLE_VERSION ? null : [{ tag: PARTITION_TRAFFIC_TAG, data: Buffer.alloc(0) }]
  return DescribeLogDirsRequestType.create({ topics, unknownTags })
}

export function brokerReportOf({ results, unknownTags }: DescribeLogDirsResponse): BrokerReport {
  const online = results.filter(({ errorCode }) => errorCode === ErrorCode.NONE)
  const replicas = new Map<string, PartitionTraffic & { bytes: number }>()
  const directories: PlanDirectory[] = []
  for (const { logDir: path, topics, totalBytes, usableBytes, isCordoned } of online) {
    const replicaBytes = new Map<string, number>()
    for (const { name: topic, partitions } of topics) {
      for (const { partitionIndex: partition, partitionSize: bytes, isFutureKey, unknownTags: tags } of partitions) {
        if (isFutureKey) continue
        const name = nameOf({ topic, partition })
        replicas.set(name, { bytes, ...decodePartitionTraffic(tags) })
        replicaBytes.set(name, bytes)
      }
    }
    if (totalBytes > 0) {
      directories.push({ path, totalBytes, usedBytes: totalBytes - usableBytes, isCordoned, replicaBytes })
    }
  }
  return {
    directories,
    isCordoned: online.length > 0 && online.every(({ isCordoned }) => isCordoned),
    hasSlowDisk: online.some((directory) => decodeDiskSpeed(directory.unknownTags)?.isSlow === true),
    hasFailedDirectory: online.length < results.length,
    reportsTraffic: unknownTags?.some(({ tag }) => tag === PARTITION_TRAFFIC_TAG) === true,
    replicas,
  }
}

/** The size of the largest replica on these brokers. null if none of them has reported one. */
export function reportedSize(
  reports: BrokerReports,
  partition: TopicPartition,
  brokerIds: readonly number[],
): number | null {
  const name = nameOf(partition)
  const sizes = brokerIds.flatMap((id) => reports.get(id)?.replicas.get(name)?.bytes ?? [])
  return sizes.length === 0 ? null : maxOf(sizes)
}

/** How much the new replicas have copied, and how far they lag behind the partition's current size. */
export function measureMove(reports: BrokerReports, move: Move): { copiedBytes: number; lagBytes: number } {
  const size = reportedSize(reports, move, [move.leader]) ?? reportedSize(reports, move, move.replicas) ?? move.bytes
  const added = addedReplicas(move)
  const copiedBytes = added.reduce((sum, id) => sum + Math.min(size, reportedSize(reports, move, [id]) ?? 0), 0)
  return { copiedBytes, lagBytes: size * added.length - copiedBytes }
}
