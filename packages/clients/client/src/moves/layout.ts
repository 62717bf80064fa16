import type { Admin } from '../admin/admin.ts'
import type { AdminCallOptions } from '../admin/partial.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import { type BrokerReport, brokerReportOf, brokerReportRequest, reportedSize } from './broker-report.ts'
import { type ClusterLayout, nameOf, type PlacedPartition, type PlanBroker } from './model.ts'

/** The level of the metadata version 4.0-IV0. */
const KAFKA_4_LEVEL = 22

/** Returns the brokers and partitions with their current load, as input for a plan. */
export async function fetchLayout(admin: Admin): Promise<ClusterLayout> {
  const [cluster, topics, moving] = await Promise.all([
    admin.cluster.describe(),
    admin.topics.list({ internal: true }),
    admin.replicas.reassignments(),
  ])
  const live = cluster.brokers.filter(({ isFenced }) => !isFenced)
  const reports = new Map(
    await Promise.all(live.map(async ({ id }) => [id, await fetchReport(admin, id, null)] as const)),
  )
  // In a mixed cluster, the brokers that report no traffic would look idle, and attract all busy partitions.
  const knowsTraffic = [...reports.values()].every(({ reportsTraffic }) => reportsTraffic)
  const moves = new Map(moving.map((move) => [nameOf(move), move]))
  const partitions = topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ index: partition, replicas, leader, isr }): PlacedPartition => {
      const name = nameOf({ topic, partition })
      // A former leader still reports its part of the last minute.
      const rate = (key: 'bytesInPerSecond' | 'bytesOutPerSecond'): number =>
        Math.round(replicas.reduce((sum, id) => sum + (reports.get(id)?.replicas.get(name)?.[key] ?? 0), 0))
      const traffic = knowsTraffic && {
        bytesInPerSecond: rate('bytesInPerSecond'),
        bytesOutPerSecond: rate('bytesOutPerSecond'),
      }
      const bytes = reportedSize(reports, { topic, partition }, replicas) ?? 0
      const placed = { topic, partition, replicas, leader, isr, bytes, ...traffic }
      const move = moves.get(name)
      if (move === undefined) return placed
      const without = (left: readonly number[]): number[] => move.replicas.filter((id) => !left.includes(id))
      return { ...placed, replicas: without(move.adding), movingTo: without(move.removing) }
    }),
  )
  const brokers = cluster.brokers.map(({ id, rack, host, machine }) =>
    planBrokerOf({ id, rack, host, machine }, reports.get(id)),
  )
  const unlisted = new Set(partitions.flatMap(({ replicas }) => replicas))
  for (const { id } of brokers) unlisted.delete(id)
  // Older clusters do not list fenced brokers, which must not be mistaken for unregistered ones.
  if (unlisted.size > 0 && !(await isKafka4OrLater(admin))) {
    for (const id of unlisted) brokers.push(planBrokerOf({ id, rack: null, host: '' }, undefined))
  }
  return { brokers, partitions }
}

/** A broker without a report is unavailable. */
export function planBrokerOf(
  broker: Pick<PlanBroker, 'id' | 'rack' | 'host' | 'machine'>,
  report: BrokerReport | undefined,
): PlanBroker {
  const { isCordoned = false, directories = [] } = report ?? {}
  return { ...broker, isAvailable: report?.hasSlowDisk === false, isCordoned, directories }
}

export async function fetchReport(
  admin: Admin,
  brokerId: number,
  partitions: readonly TopicPartition[] | null,
  options: AdminCallOptions = {},
): Promise<BrokerReport> {
  return brokerReportOf(
    await admin.cluster.describeLogDirs(brokerId, (version) => brokerReportRequest(partitions, version), options),
  )
}

export async function isKafka4OrLater(admin: Admin): Promise<boolean> {
  const features = await admin.cluster.features()
  return features.some(({ name, level }) => name === 'metadata.version' && level >= KAFKA_4_LEVEL)
}
