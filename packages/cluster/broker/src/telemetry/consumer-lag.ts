/**
 * Consumer lag metrics, named as in kafka_exporter. Each broker exports the partitions that it leads. It polls all
 * coordinators for committed offsets, but only while the metrics are being scraped.
 */

import {
  type Awaitable,
  after,
  awaitAll,
  type Clock,
  type Logger,
  type MetricSample,
  type Metrics,
  type ScheduledTask,
  Scheduler,
  TimeSlicer,
} from '@ottla/base'
import { chunksOf } from '@ottla/base/arrays'
import type { PartitionLog } from '@ottla/log'
import { ErrorCode, ListGroupsRequestType, OffsetFetchRequestType, type OffsetFetchResponse } from '@ottla/protocol'
import type { BrokerPeers } from '../cluster/broker-peers.ts'
import type { MetadataView } from '../cluster/metadata-view.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'

/** The cost of a refresh grows with the committed offsets of the whole cluster, and so does its interval. */
const INTERVAL_MS_PER_OFFSET = 0.75
const MIN_INTERVAL_MS = 5000
const MAX_INTERVAL_MS = 30_000
/** A response is encoded and decoded in one step. */
const GROUPS_PER_REQUEST = 64
/** Polling stops after this long without a scrape. Prometheus scrapes at least once a minute. */
const IDLE_TIMEOUT_MS = 90_000
/** OffsetFetch supports several groups from v8, and topic names up to v9. */
const MIN_OFFSET_FETCH_VERSION = 8
const OFFSET_FETCH_BY_NAME = { ...OffsetFetchRequestType, maxVersion: 9 }
/** Clients choose group ids, and every series repeats one. Unbounded, they could make every scrape fail. */
const MAX_GROUP_ID_LENGTH = 1000
/** The approximate limit for the text of each metric, which fits about 60,000 typical offsets. */
const MAX_METRIC_BYTES = 8 * 1024 * 1024
/** The name, the label names and the value of a series. */
const SERIES_OVERHEAD_BYTES = 80

interface CommittedOffset {
  readonly partition: number
  readonly offset: number
  readonly log: PartitionLog
}

interface PartitionLag extends CommittedOffset {
  readonly records: number
  readonly seconds: number
}

/** One group's entries for the partitions of one topic that this broker leads. */
interface GroupTopic<T> {
  readonly groupId: string
  readonly topic: string
  readonly partitions: readonly T[]
}

export interface ConsumerLagOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly metadata: MetadataView
  readonly peers: BrokerPeers
  readonly replicas: ReplicaManager
}

export class ConsumerLag {
  readonly #options: ConsumerLagOptions
  readonly #task: ScheduledTask
  #lags: readonly GroupTopic<PartitionLag>[] = []
  /** The batch timestamps that the last refresh used, by offset. */
  #timestamps = new Map<PartitionLog, Map<number, number>>()
  #exportedGroups: ReadonlySet<string> = new Set()
  #omittedGroups = 0
  /** The number of offsets that the last refresh received, including those of other brokers' partitions. */
  #fetchedOffsets = 0
  #lastScrapeMs = -Infinity

  constructor(options: ConsumerLagOptions) {
    this.#options = options
    this.#task = new Scheduler(options).every(
      'consumer lag',
      () => this.#intervalMs(),
      () => this.#refresh(),
    )
    options.metrics.source(() => this.#samples())
    options.metrics.gauge({ group: 'ottla', type: 'consumergroup', name: 'omitted_groups' }, () => this.#omittedGroups)
  }

  close(): void {
    this.#task.cancel()
  }

  get #isScraped(): boolean {
    return this.#options.clock.monotonic() - this.#lastScrapeMs < IDLE_TIMEOUT_MS
  }

  #intervalMs(): number {
    if (!this.#isScraped) return Infinity
    return Math.min(MAX_INTERVAL_MS, Math.max(MIN_INTERVAL_MS, this.#fetchedOffsets * INTERVAL_MS_PER_OFFSET))
  }

  *#samples(): Generator<MetricSample> {
    const { clock, metrics } = this.#options
    if (!this.#isScraped) this.#task.wake()
    this.#lastScrapeMs = clock.monotonic()
    for (const { groupId: consumergroup, topic, partitions } of this.#lags) {
      // Since the last refresh, a topic may have been deleted, or a new leader may have begun to report a partition.
      const led = partitions.filter(({ partition, log }) => this.#leaderLog(topic, partition) === log)
      if (led.length === 0) continue
      const total = { offset: 0, records: 0, seconds: 0 }
      for (const { partition, offset, records, seconds } of led) {
        total.offset += offset
        total.records += records
        total.seconds = Math.max(total.seconds, seconds)
        if (!metrics.hasPartitionSeries) continue
        const tags = { consumergroup, topic, partition: String(partition) }
        yield gauge('kafka', 'current_offset', tags, offset)
        yield gauge('kafka', 'lag', tags, records)
        yield gauge('ottla', 'lag_seconds', tags, seconds)
      }
      const tags = { consumergroup, topic }
      yield gauge('kafka', 'current_offset_sum', tags, total.offset)
      yield gauge('kafka', 'lag_sum', tags, total.records)
      if (!metrics.hasPartitionSeries) yield gauge('ottla', 'lag_seconds', tags, total.seconds)
    }
  }

  #leaderLog(topic: string, partition: number): PartitionLog | null {
    const replica = this.#options.replicas.findByName(topic, partition)
    return typeof replica !== 'number' && replica.isLeader ? replica.log : null
  }

  async #refresh(): Promise<void> {
    const live = [...this.#options.metadata.image.cluster.brokers.values()].filter(({ fenced }) => !fenced)
    const lags: GroupTopic<PartitionLag>[] = []
    const previousTimestamps = this.#timestamps
    this.#timestamps = new Map()
    this.#fetchedOffsets = 0
    const seenGroups = new Set<string>()
    const measureGroupsOf = async (brokerId: number): Promise<void> => {
      for await (const committed of this.#committedOffsets(brokerId, seenGroups)) {
        const partitions: PartitionLag[] = []
        await TimeSlicer.of(this.#options.clock).forEach(committed.partitions, (entry) =>
          after(this.#measure(entry, previousTimestamps.get(entry.log)), (lag) => partitions.push(lag)),
        )
        lags.push({ ...committed, partitions })
      }
    }
    try {
      await awaitAll(live.map(({ id }) => measureGroupsOf(id)))
    } finally {
      // Stale values would hide that a lag is unknown.
      this.#lags = this.#selectExported(lags)
    }
  }

  #measure({ partition, offset, log }: CommittedOffset, known?: ReadonlyMap<number, number>): Awaitable<PartitionLag> {
    // Records before the start are deleted, so they do not count.
    const next = Math.max(offset, log.logStartOffset)
    const records = Math.max(0, log.highWatermark - next)
    if (records === 0) return { partition, offset, log, records, seconds: 0 }
    const timestamps = this.#timestamps.get(log) ?? new Map<number, number>()
    this.#timestamps.set(log, timestamps)
    return after(timestamps.get(next) ?? known?.get(next) ?? log.batchTimestampAt(next), (timestamp) => {
      if (timestamp !== null) timestamps.set(next, timestamp)
      const ageMs = timestamp === null || timestamp < 0 ? 0 : Math.max(0, this.#options.clock.now() - timestamp)
      return { partition, offset, log, records, seconds: ageMs / 1000 }
    })
  }

  /** Selects whole groups within the limits. Those already exported come first, so a flood cannot hide them. */
  #selectExported(lags: readonly GroupTopic<PartitionLag>[]): GroupTopic<PartitionLag>[] {
    const bytesByGroup = new Map<string, number>()
    for (const { groupId, topic, partitions } of lags) {
      const idBytes = groupId.length > MAX_GROUP_ID_LENGTH ? Infinity : Buffer.byteLength(groupId)
      const seriesCount = this.#options.metrics.hasPartitionSeries ? partitions.length : 1
      const bytes = seriesCount * (idBytes + topic.length + SERIES_OVERHEAD_BYTES)
      bytesByGroup.set(groupId, (bytesByGroup.get(groupId) ?? 0) + bytes)
    }
    const exported = new Set<string>()
    let remainingBytes = MAX_METRIC_BYTES
    for (const groupId of new Set([...this.#exportedGroups, ...bytesByGroup.keys()])) {
      const bytes = bytesByGroup.get(groupId)
      if (bytes === undefined || bytes > remainingBytes) continue
      remainingBytes -= bytes
      exported.add(groupId)
    }
    this.#exportedGroups = exported
    this.#omittedGroups = bytesByGroup.size - exported.size
    return lags.filter(({ groupId }) => exported.has(groupId))
  }

  /** The offsets of the groups that a broker coordinates. Ends early if that broker fails, which is routine. */
  async *#committedOffsets(brokerId: number, seenGroups: Set<string>): AsyncGenerator<GroupTopic<CommittedOffset>> {
    const { peers, logger } = this.#options
    try {
      const listed = await peers.request(brokerId, ListGroupsRequestType, ListGroupsRequestType.create(), 0)
      const groups = listed.groups
        .filter(({ protocolType }) => protocolType !== 'share' && protocolType !== 'connect')
        .map(({ groupId }) => ({ groupId, memberId: null, memberEpoch: -1, topics: null, unknownTags: null }))
      for (const chunk of chunksOf(groups, GROUPS_PER_REQUEST)) {
        const request = OffsetFetchRequestType.create({ groups: chunk })
        const response = await peers.request(brokerId, OFFSET_FETCH_BY_NAME, request, MIN_OFFSET_FETCH_VERSION)
        for (const group of response.groups) {
          // While a group moves, two coordinators may report it.
          if (group.topics.length === 0 || seenGroups.has(group.groupId)) continue
          seenGroups.add(group.groupId)
          yield* this.#ledOffsets(group)
        }
      }
    } catch (error) {
      logger.log('debug', 'failed to fetch committed offsets for the lag metrics', { broker: brokerId, error })
    }
  }

  *#ledOffsets({ groupId, topics }: OffsetFetchResponse['groups'][number]): Generator<GroupTopic<CommittedOffset>> {
    for (const { name: topic, partitions: fetched } of topics) {
      this.#fetchedOffsets += fetched.length
      const partitions: CommittedOffset[] = []
      for (const { errorCode, committedOffset, partitionIndex: partition } of fetched) {
        const log = errorCode === ErrorCode.NONE && committedOffset >= 0n ? this.#leaderLog(topic, partition) : null
        if (log !== null) partitions.push({ partition, offset: Number(committedOffset), log })
      }
      if (partitions.length > 0) yield { groupId, topic, partitions }
    }
  }
}

function gauge(group: string, name: string, tags: Readonly<Record<string, string>>, value: number): MetricSample {
  return { id: { group, type: 'consumergroup', name, tags }, kind: 'gauge', value }
}
