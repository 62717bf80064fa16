/** Estimates a flow's backlog, and how long the source can retain it. Queries only the source. */

import { forEachConcurrently, type Logger } from '@ottla/base'
import { type LogDirectory, partial, readRanges, type TopicPartition } from '@ottla/client'
import { type ServiceContext, serviceContext } from '@ottla/service-kit'
import { readConfig } from '../config/read.ts'
import { Clusters, type Side } from '../connectors/mirror/clusters.ts'
import { createTopicFilter, offsetSyncsTopic } from '../connectors/mirror/names.ts'
import { keyOf, OffsetSyncs } from '../connectors/mirror/offset-syncs.ts'
import { findResumption, logIdentityOf } from '../connectors/mirror/resume.ts'
import { copyConfig } from '../connectors/mirror/settings.ts'
import { cappedTimeout } from '../timers.ts'
import { withLoginGrants } from '../worker/login-policy.ts'
import type { Flow } from './flows.ts'

/** The records that a flow has yet to copy. Counts are offset differences, so they include transaction markers. */
export interface Backlog {
  /** `source->target` */
  readonly flow: string
  /** The number of uncopied records in the source. */
  readonly records: number
  /** The growth of the copied topics in the last hour. null if the source does not show their size. */
  readonly bytesPerSecond: number | null
  /**
   * The time in ms until a disk of the source is full at that rate. null if it does not fill, or its size is unknown.
   */
  readonly diskLastsMs: number | null
  /** The time in ms until retention may delete a record if nothing is copied from now on. null: never. */
  readonly retentionLastsMs: number | null
  /** Records that the source deleted before they were copied. Listed until replication resumes. */
  readonly lost: readonly LostRecords[]
}

/** An inclusive offset range. */
export interface LostRecords {
  readonly topic: string
  readonly partition: number
  readonly firstOffset: number
  readonly lastOffset: number
  readonly count: number
}

const RATE_WINDOW_MS = 3_600_000
const CONCURRENT_LOG_CHECKS = 8

interface Partition extends TopicPartition {
  readonly start: number
  readonly end: number
  /** The offset after the last copied record. */
  readonly copied: number
  /** The rate over the window, in records per millisecond. */
  readonly rate: number
}

export function fetchBacklog(flow: Flow, logger: Logger, signal: AbortSignal): Promise<Backlog> {
  return withLoginGrants('trusted', () => measureBacklog(flow, logger, signal))
}

async function measureBacklog(flow: Flow, logger: Logger, signal: AbortSignal): Promise<Backlog> {
  const config = readConfig(copyConfig, flow.connectors)
  if (!config['emit.offset-syncs.enabled']) throw new Error('the lag is unknown, because offset syncs are disabled')
  await using clusters = new Clusters({ config, props: flow.connectors, logger, signal })
  const { call } = clusters
  const source = serviceContext(await clusters.kafka('source', 'consumer'))
  const admin = await clusters.admin('source')
  const topics = (await admin.topics.list(call)).map(({ name }) => name).filter(createTopicFilter(config))
  const side = config['offset-syncs.topic.location'] as Side
  const syncsTopic = offsetSyncsTopic(config)
  const syncs = new OffsetSyncs()
  if ((await (await clusters.admin(side)).topics.list(call)).some(({ name }) => name === syncsTopic)) {
    await syncs.catchUp(await clusters.kafka(side, 'consumer'), syncsTopic, signal)
  }
  const partitions = await fetchPartitions(source, topics, syncs, call)
  // The sizes need DESCRIBE on the cluster, which MirrorMaker may not have.
  const directories = await admin.cluster.logDirectories(undefined, call).catch((): LogDirectory[] => [])
  const sizes = new Map(
    directories.flatMap(({ replicas }) => replicas.map((replica) => [keyOf(replica), replica.bytes])),
  )
  const recordBytes = (partition: Partition): number =>
    (sizes.get(keyOf(partition)) ?? 0) / Math.max(partition.end - partition.start, 1)
  const growth = new Map(partitions.map((partition) => [keyOf(partition), partition.rate * recordBytes(partition)]))
  const disks = directories.map(
    ({ usableBytes, replicas }) =>
      (usableBytes ?? Infinity) / sum(replicas.map((replica) => growth.get(keyOf(replica)) ?? 0)),
  )
  const limits = await fetchRetention(clusters, topics)
  const ages = await fetchBacklogAges(source, partitions, call)
  const retentions = partitions.flatMap((partition) => {
    const { ms, bytes } = limits.get(partition.topic) ?? { ms: Infinity, bytes: Infinity }
    return [
      ms - (ages.get(keyOf(partition)) ?? 0),
      (bytes - lagOf(partition) * recordBytes(partition)) / growth.get(keyOf(partition))!,
    ]
  })
  return {
    flow: flow.name,
    records: sum(partitions.map(lagOf)),
    bytesPerSecond: directories.length === 0 ? null : 1000 * sum([...growth.values()]),
    diskLastsMs: earliest(disks),
    retentionLastsMs: earliest(retentions),
    lost: partitions
      .filter(({ copied, start }) => copied < start)
      .map(({ topic, partition, copied, start }) => ({
        topic,
        partition,
        firstOffset: copied,
        lastOffset: start - 1,
        count: start - copied,
      })),
  }
}

const lagOf = ({ start, end, copied }: Partition): number => Math.max(end - Math.max(start, copied), 0)
const sum = (values: readonly number[]): number => values.reduce((all, value) => all + value, 0)

function earliest(times: readonly number[]): number | null {
  const finite = times.filter((ms) => Number.isFinite(ms))
  return finite.length === 0 ? null : Math.max(Math.round(finite.reduce((a, b) => Math.min(a, b))), 0)
}

async function fetchPartitions(
  { kafka: source, clock }: ServiceContext,
  topics: readonly string[],
  syncs: OffsetSyncs,
  call: Clusters['call'],
): Promise<Partition[]> {
  if (topics.length === 0) return []
  const { offsets } = source.admin()
  const now = clock.now()
  const at = async (position: 'start' | 'end' | number) =>
    new Map((await offsets.list(topics, position, call)).map((result) => [keyOf(result), result]))
  const starts = await at('start')
  const recent = await at(Math.floor(now - RATE_WINDOW_MS))
  const ends = await at('end')
  const partitions = Array.from(starts, ([key, { topic, partition, offset: start }]) => {
    const end = ends.get(key)!.offset
    const first = recent.get(key)
    const count = first === undefined || first.timestamp === null ? 0 : end - first.offset
    // If the log starts inside the window, the rate is measured over a shorter period.
    const windowMs = first?.offset === start ? Math.max(now - (first.timestamp ?? 0), 60_000) : RATE_WINDOW_MS
    return { topic, partition, start, end, copied: syncs.copiedTo({ topic, partition }) ?? 0, rate: count / windowMs }
  })
  await source.engine.refresh(topics)
  await forEachConcurrently(partitions, CONCURRENT_LOG_CHECKS, async (partition) => {
    const stored = syncs.positionOf(partition)
    const log = logIdentityOf(source, partition)
    if (stored !== null && log !== null) {
      const { position } = await findResumption(source, stored, { ...partition, log }, call.signal)
      partition.copied = Math.min(partition.copied, position.offset)
    } else if (partition.copied > partition.end) {
      partition.copied = partition.start
    }
  })
  return partitions
}

/** Infinity: no limit. */
async function fetchRetention(
  clusters: Clusters,
  topics: readonly string[],
): Promise<Map<string, { ms: number; bytes: number }>> {
  if (topics.length === 0) return new Map()
  const { configs } = await clusters.admin('source')
  const { succeeded } = await partial(
    configs.describe(
      topics.map((name) => ({ type: 'topic', name }) as const),
      clusters.call,
    ),
  )
  return new Map(
    succeeded.map(({ name, entries }) => {
      const valueOf = (key: string): string => entries.find((entry) => entry.name === key)?.value ?? '-1'
      const limit = (key: string): number =>
        valueOf('cleanup.policy').includes('delete') && Number(valueOf(key)) >= 0 ? Number(valueOf(key)) : Infinity
      return [name, { ms: limit('retention.ms'), bytes: limit('retention.bytes') }]
    }),
  )
}

/** The age of the oldest waiting record of each partition, in ms. */
async function fetchBacklogAges(
  { kafka: source, clock }: ServiceContext,
  partitions: readonly Partition[],
  call: Clusters['call'],
): Promise<Map<string, number>> {
  const ages = new Map<string, number>()
  const ranges = partitions
    .filter((partition) => lagOf(partition) > 0)
    .map((partition) => ({ ...partition, from: partition.end - lagOf(partition), to: partition.end }))
  const signal = AbortSignal.any([call.signal, AbortSignal.timeout(cappedTimeout(call.totalTimeoutMs))])
  // Each range extends to the log end, because its first offsets may be compacted away or be transaction markers.
  for (const range of ranges) {
    await readRanges(
      source,
      [range],
      async ([first]) => {
        ages.set(keyOf(range), clock.now() - first!.timestamp)
        return first!
      },
      { signal, maxPartitionFetchBytes: 1, fetchMaxWaitMs: 0 },
    )
  }
  return ages
}
