/** Builds the planner's input from the metadata image and the reports of the brokers. */
import { forEachConcurrently, TimeSlicer } from '@ottla/base'
import type { Broker } from '@ottla/broker'
import {
  type BrokerReport,
  type BrokerReports,
  brokerReportOf,
  brokerReportRequest,
  type ClusterLayout,
  measureMove,
  nameOf,
  type PlacedPartition,
  planBrokerOf,
  reportedSize,
} from '@ottla/client/moves'
import { isCordoned } from '@ottla/controller'
import {
  directoryOf,
  isOnlineDirectory,
  isReassigning,
  type MetadataImage,
  type PartitionRegistration,
} from '@ottla/metadata'
import { balancerMoveKey, DescribeLogDirsRequestType, ErrorCode, errorInfo } from '@ottla/protocol'
import type { BrokerOutages } from './broker-outages.ts'
import { TrafficAverages, type TrafficReading } from './traffic-averages.ts'

/** The first version with the size of the disk. */
const MIN_LOG_DIRS_VERSION = 4
/** Responses that arrive together are decoded in one turn of the event loop. */
const MAX_CONCURRENT_REPORTS = 4

export interface Observation {
  readonly image: MetadataImage
  readonly layout: ClusterLayout
  readonly reports: BrokerReports
  /** The ids of all brokers that have replicas, registered or not. */
  readonly occupied: ReadonlySet<number>
  /** The reassignments in progress that do not belong to the balancer. */
  readonly operatorMoves: readonly PlacedPartition[]
  /** What they have yet to copy. */
  readonly operatorLagBytes: number
  readonly hasLostReplicas: boolean
  readonly problems: readonly string[]
}

export class LoadMonitor {
  readonly #broker: Broker
  readonly #outages: BrokerOutages
  readonly #traffic = new TrafficAverages()

  constructor(broker: Broker, outages: BrokerOutages) {
    this.#broker = broker
    this.#outages = outages
  }

  async observe(signal: AbortSignal): Promise<Observation> {
    const { metadata, clock, peers } = this.#broker
    const slicer = TimeSlicer.of(clock)
    const image = metadata.newest
    const ownMoves = metadata.balancerConfig.moves
    const startMs = clock.monotonic()
    const reports = new Map<number, BrokerReport>()
    const problems: string[] = []
    await forEachConcurrently(image.cluster.aliveBrokers(), MAX_CONCURRENT_REPORTS, async ({ id }) => {
      try {
        const response = await peers.request(
          id,
          DescribeLogDirsRequestType,
          brokerReportRequest(null),
          MIN_LOG_DIRS_VERSION,
        )
        if (response.errorCode !== ErrorCode.NONE) throw new Error(errorInfo(response.errorCode).name)
        reports.set(id, await slicer.run(() => brokerReportOf(response)))
      } catch (error) {
        problems.push(`broker ${id} did not report its load: ${(error as Error).message}`)
      }
    })
    this.#outages.trackDirectories(reports)
    for (const [id, { hasFailedDirectory }] of reports) {
      if (hasFailedDirectory) {
        problems.push(`broker ${id} has a failed log directory. Replace the disk, and restart the broker`)
      }
    }
    const readings = await slicer.runSteps(readTraffic(image, reports), signal)
    await slicer.runSteps(this.#traffic.update(readings, startMs), signal)
    return { image, reports, problems, ...(await slicer.runSteps(this.#layoutOf(image, ownMoves, reports), signal)) }
  }

  *#layoutOf(
    image: MetadataImage,
    ownMoves: ReadonlySet<string>,
    reports: BrokerReports,
  ): Generator<void, Omit<Observation, 'image' | 'reports' | 'problems'>> {
    const { config, metadata } = this.#broker
    const { excludedTopics } = metadata.balancerConfig.settings
    const partitions: PlacedPartition[] = []
    const occupied = new Set<number>()
    const operatorMoves: PlacedPartition[] = []
    let operatorLagBytes = 0
    const withDeadDirectory = this.#outages.withDeadDirectory().filter((id) => reports.has(id))
    let hasLostReplicas = false
    for (const topic of image.topics.topicsById.values()) {
      if (metadata.newest.topics.topicById(topic.id) === undefined) continue
      const isExcluded = excludedTopics.some((pattern) => matches(pattern, topic.name))
      const { minInsyncReplicas } = metadata.topicConfig(topic.name)
      for (const [index, registration] of topic.partitions) {
        const key = balancerMoveKey(topic.id, index)
        const placed = placedPartitionOf(topic.name, index, registration)
        // With fewer replicas than the minimum, a partition rejects `acks=all` writes for as long as it is copied.
        const isPinned = isExcluded || isReassigning(registration) || placed.replicas.length < minInsyncReplicas
        const bytes = reportedSize(reports, placed, placed.replicas) ?? 0
        // A replica that is being repaired in a healthy directory is offline too, but its broker still reports it.
        const lostReplicas = withDeadDirectory.filter(
          (id) =>
            !isOnlineDirectory(directoryOf(registration, id), image.cluster.broker(id)!.directories) &&
            !reports.get(id)!.replicas.has(nameOf(placed)),
        )
        hasLostReplicas ||= lostReplicas.length > 0
        partitions.push({ ...placed, ...this.#traffic.of(key), bytes, isPinned, lostReplicas })
        for (const id of registration.replicas) occupied.add(id)
        if (placed.movingTo !== undefined && !ownMoves.has(key)) {
          operatorMoves.push({ ...placed, lostReplicas })
          operatorLagBytes += measureMove(reports, { ...placed, target: placed.movingTo }).lagBytes
        }
        yield
      }
    }
    const brokers = Array.from(image.cluster.brokers.values(), (registration) => {
      const { id, rack, machine, listeners, inControlledShutdown } = registration
      const host = listeners.get(config.interBrokerListenerName)?.host ?? ''
      // Its remaining disks must not be filled with the share of the failed one.
      const isExcluded = inControlledShutdown || reports.get(id)?.hasFailedDirectory === true
      const reported = planBrokerOf({ id, rack, host, machine }, isExcluded ? undefined : reports.get(id))
      return { ...reported, isCordoned: reported.isCordoned || isCordoned(registration) }
    })
    return { layout: { brokers, partitions }, occupied, operatorMoves, operatorLagBytes, hasLostReplicas }
  }
}

/** Without its size and traffic. */
export function placedPartitionOf(
  topic: string,
  partition: number,
  registration: PartitionRegistration,
): PlacedPartition {
  const { replicas, addingReplicas, removingReplicas, leader, isr } = registration
  const placed = { topic, partition, replicas, leader, isr, bytes: 0 }
  if (!isReassigning(registration)) return placed
  return {
    ...placed,
    replicas: replicas.filter((id) => !addingReplicas.includes(id)),
    movingTo: replicas.filter((id) => !removingReplicas.includes(id)),
  }
}

function* readTraffic(
  image: MetadataImage,
  reports: BrokerReports,
): Generator<void, Map<string, TrafficReading | null>> {
  const readings = new Map<string, TrafficReading | null>()
  for (const { id, name: topic, partitions } of image.topics.topicsById.values()) {
    for (const [partition, { leader, leaderEpoch }] of partitions) {
      const replica = reports.get(leader)?.replicas.get(nameOf({ topic, partition }))
      const reading = replica && { leaderEpoch, bytesIn: replica.bytesIn, bytesOut: replica.bytesOut }
      readings.set(balancerMoveKey(id, partition), reading ?? null)
      yield
    }
  }
  return readings
}

function matches(pattern: string, topic: string): boolean {
  return pattern.endsWith('*') ? topic.startsWith(pattern.slice(0, -1)) : topic === pattern
}
