/**
 * Consumer lag metrics, named as in kafka_exporter. Each broker exports the partitions that it leads. It polls all
 * coordinators for committed offsets, but only while the metrics are being scraped.
 */
import { type Clock, type Logger, type MetricSample, type Metrics, type Timer } from '@ottla/base'
import type { PartitionLog } from '@ottla/log'
import { ErrorCode, ListGroupsRequestType, maxTimestampOf, OffsetFetchRequestType } from '@ottla/protocol'
import type { BrokerPeers } from '../cluster/broker-peers.ts'
import type { MetadataView } from '../cluster/metadata-view.ts'
import { copyBatches } from '../fetch/copy-batches.ts'
import type { ReplicaManager } from '../replication/replica-manager.ts'

const REFRESH_INTERVAL_MS = 5000
/** Polling stops after this long without a scrape. Prometheus scrapes at least once a minute. */
const IDLE_TIMEOUT_MS = 90_000
/** OffsetFetch supports several groups from v8, and topic names up to v9. */
const MIN_OFFSET_FETCH_VERSION = 8
const OFFSET_FETCH_BY_NAME = { ...OffsetFetchRequestType, maxVersion: 9 }
/** Clients choose group ids, and every series repeats one. Unbounded, they could make every scrape fail. */
const MAX_GROUP_ID_LENGTH = 1000
/** The approximate limit for the text of each of the three metrics, which fits about 60,000 typical offsets. */
const MAX_METRIC_BYTES = 8 * 1024 * 1024
/** The name, the label names and the value of a series. */
const SERIES_OVERHEAD_BYTES = 80

interface CommittedOffset {
  readonly groupId: string
  readonly topic: string
  readonly partition: number
  readonly offset: number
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
  #samples: readonly MetricSample[] = []
  #exportedGroups: ReadonlySet<string> = new Set()
  #omittedGroups = 0
  #lastScrapeMs = 0
  #timer: Timer | null = null
  #closed = false

  constructor(options: ConsumerLagOptions) {
    this.#options = options
    options.metrics.source(() => this.#read())
    options.metrics.gauge({ group: 'ottla', type: 'consumergroup', name: 'omitted_groups' }, () => this.#omittedGroups)
  }

  close(): void {
    this.#closed = true
    this.#timer?.cancel()
  }

  #read(): readonly MetricSample[] {
    const { clock } = this.#options
    this.#lastScrapeMs = clock.monotonic()
    this.#timer ??= clock.schedule(0, () => void this.#refresh())
    // Since the last refresh, a topic may have been deleted, or a new leader may have begun to report a partition.
    const led = this.#samples.filter(
      ({ id: { tags } }) => this.#leaderLog(tags!['topic']!, Number(tags!['partition'])) !== null,
    )
    return [...led, ...topicSums(led)]
  }

  #leaderLog(topic: string, partition: number): PartitionLog | null {
    const replica = this.#options.replicas.findByName(topic, partition)
    return typeof replica !== 'number' && replica.isLeader ? replica.log : null
  }

  async #refresh(): Promise<void> {
    const { clock, logger } = this.#options
    try {
      this.#samples = await this.#measure()
    } catch (error) {
      // Another broker may be shutting down. Stale values would hide that the lag is unknown.
      this.#samples = []
      logger.log('debug', 'failed to compute consumer group lag', { error })
    }
    const isScraped = clock.monotonic() - this.#lastScrapeMs < IDLE_TIMEOUT_MS
    this.#timer = isScraped && !this.#closed ? clock.schedule(REFRESH_INTERVAL_MS, () => void this.#refresh()) : null
  }

  async #measure(): Promise<MetricSample[]> {
    const { metadata, clock } = this.#options
    const live = [...metadata.image.cluster.brokers.values()].filter(({ fenced }) => !fenced)
    const committed = (await Promise.all(live.map(({ id }) => this.#fetchCommittedOffsets(id)))).flat()
    const samples: MetricSample[] = []
    for (const { groupId, topic, partition, offset } of this.#selectExported(committed)) {
      const log = this.#leaderLog(topic, partition)
      if (log === null) continue
      // Records before the start are deleted, so they do not count.
      const next = Math.max(offset, log.logStartOffset)
      const lag = Math.max(0, log.highWatermark - next)
      const writtenAt = lag === 0 ? null : await timestampAt(log, next)
      const tags = { consumergroup: groupId, topic, partition: String(partition) }
      const add = (group: string, name: string, value: number): void => {
        samples.push({ id: { group, type: 'consumergroup', name, tags }, kind: 'gauge', value })
      }
      add('kafka', 'current_offset', offset)
      add('kafka', 'lag', lag)
      add('ottla', 'lag_seconds', writtenAt === null ? 0 : Math.max(0, clock.now() - writtenAt) / 1000)
    }
    return samples
  }

  /** Selects whole groups within the limits. Those already exported come first, so a flood cannot hide them. */
  #selectExported(committed: readonly CommittedOffset[]): CommittedOffset[] {
    const led = committed.filter(({ topic, partition }) => this.#leaderLog(topic, partition) !== null)
    const bytesByGroup = new Map<string, number>()
    for (const { groupId, topic } of led) {
      const idBytes = groupId.length > MAX_GROUP_ID_LENGTH ? Infinity : Buffer.byteLength(groupId)
      bytesByGroup.set(groupId, (bytesByGroup.get(groupId) ?? 0) + idBytes + topic.length + SERIES_OVERHEAD_BYTES)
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
    return led.filter(({ groupId }) => exported.has(groupId))
  }

  /** The committed offsets of all groups that the broker coordinates. */
  async #fetchCommittedOffsets(brokerId: number): Promise<CommittedOffset[]> {
    const { peers } = this.#options
    const listed = await peers.request(brokerId, ListGroupsRequestType, ListGroupsRequestType.create(), 0)
    const groups = listed.groups
      .filter(({ protocolType }) => protocolType !== 'share' && protocolType !== 'connect')
      .map(({ groupId }) => ({ groupId, memberId: null, memberEpoch: -1, topics: null, unknownTags: null }))
    if (groups.length === 0) return []
    const response = await peers.request(
      brokerId,
      OFFSET_FETCH_BY_NAME,
      OffsetFetchRequestType.create({ groups }),
      MIN_OFFSET_FETCH_VERSION,
    )
    return response.groups.flatMap(({ groupId, topics }) =>
      topics.flatMap(({ name: topic, partitions }) =>
        partitions
          .filter(({ errorCode, committedOffset }) => errorCode === ErrorCode.NONE && committedOffset >= 0n)
          .map(({ partitionIndex, committedOffset }) => {
            return { groupId, topic, partition: partitionIndex, offset: Number(committedOffset) }
          }),
      ),
    )
  }
}

/** kafka_exporter's `_sum` series. Each broker sums the partitions that it leads. */
function topicSums(samples: readonly MetricSample[]): Iterable<MetricSample> {
  const sums = new Map<string, MetricSample>()
  for (const { id, kind, value } of samples) {
    if (id.group !== 'kafka') continue
    const { partition: _, ...tags } = id.tags!
    const key = `${id.name} ${tags['topic']} ${tags['consumergroup']}`
    sums.set(key, { id: { ...id, name: `${id.name}_sum`, tags }, kind, value: value + (sums.get(key)?.value ?? 0) })
  }
  return sums.values()
}

/** The time of the batch that contains the offset, in ms. null if there is no batch. */
async function timestampAt(log: PartitionLog, offset: number): Promise<number | null> {
  const bytes = await copyBatches(log, offset, 1)
  const timestamp = bytes === null || bytes.length === 0 ? -1 : maxTimestampOf(bytes, 0)
  return timestamp < 0 ? null : timestamp
}
