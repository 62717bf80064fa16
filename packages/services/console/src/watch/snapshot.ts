/** Takes a snapshot of the cluster state that the pages display. */

import type { Clock } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'
import { CONNECT_CONFIG_TOPIC, isRedriveHelper, topicPolicy } from '@ottla/base/system-topics'
import {
  type Admin,
  type ClusterDescription,
  type GroupMember,
  type Kafka,
  KafkaError,
  type ListedGroup,
  type LogDirectory,
  type PartitionOffset,
  partial,
  type TopicInfo,
  type TopicPartition,
} from '@ottla/client'
import { type MeasuredLag, measureLag, OutOfSyncReplicas } from '@ottla/platform'
import type { LivenessProbe, ProbeFailure } from '../brokers/liveness-probe.ts'

export interface ClusterSnapshot {
  readonly time: number
  /** The round-trip time of a small request. */
  readonly latencyMs: number
  /** The duration of the poll, excluding waits for unresponsive brokers. */
  readonly workMs: number
  readonly cluster: ClusterDescription
  /** Brokers that are unresponsive but not fenced. Their data is missing from the snapshot. */
  readonly unresponsiveBrokers: ReadonlyMap<number, ProbeFailure>
  /** Sorted by name. */
  readonly topics: ReadonlyMap<string, TopicState>
  readonly groups: ReadonlyMap<string, GroupState>
  /** False until all brokers have listed their groups in one poll. Before that, groups may be missing. */
  readonly hasAllGroups: boolean
  readonly storage: StorageInfo
  /** True if the cluster has a group or the usual topic of Kafka Connect. */
  readonly hasConnect: boolean
}

/** Log directories and configs change slowly, so only some polls refresh them. */
export interface StorageInfo {
  readonly time: number
  /** The ids of the brokers that were queried. */
  readonly brokers: readonly number[]
  readonly directories: readonly LogDirectory[]
  /** Why a broker's directories are missing, by its id. */
  readonly failures: ReadonlyMap<number, string>
  readonly configs: ReadonlyMap<string, TopicConfigs>
}

export interface TopicState {
  readonly info: TopicInfo
  /** The offsets of the partitions whose leaders responded. */
  readonly starts: ReadonlyMap<number, number>
  readonly ends: ReadonlyMap<number, number>
}

export interface GroupState extends ListedGroup {
  readonly members: readonly GroupMember[]
  readonly assignor: string
  /** False if the coordinator did not describe the group in this poll. `members` is then stale or empty. */
  readonly isDescribed: boolean
  /** null if the broker does not know offsets of this type of group, or if it does not respond. */
  readonly lag: readonly MeasuredLag[] | null
  /** The topics that the group reads. While `lag` is null, these are the last known ones. */
  readonly topics: readonly string[]
}

export interface TopicConfigs {
  readonly cleanup: string | null
  readonly retentionMs: string | null
  readonly retentionBytes: string | null
  readonly isTiered: boolean
}

export const POLL_OPTIONS = { totalTimeoutMs: 10_000 } as const
/** A coordinator may wait for its commits to replicate, which must not block the shared connection. */
const GROUP_REQUEST_OPTIONS = { ...POLL_OPTIONS, lane: 'console-groups' } as const
/** A share group's coordinator queries another broker. If that broker hangs, other groups must not wait. */
const SHARE_REQUEST_OPTIONS = { ...POLL_OPTIONS, lane: 'console-share-groups' } as const
/** The timeout for group requests while a broker is unresponsive. */
const DEGRADED_GROUPS_TIMEOUT_MS = 1000
const STORAGE_REFRESH_MS = 10_000
/** Registries and workers of Kafka Connect find each other in groups with these protocols. They are not consumers. */
const SERVICE_GROUPS: ReadonlySet<string> = new Set(['sr', 'connect'])
const TOPICS_PER_REQUEST = 500
/** These groups share one lookup of log offsets. It must closely follow their commits, or it overstates the lag. */
const GROUPS_PER_ROUND = 32

/** Rejects if no broker responds. `forceRefresh` forces a refresh of log directories and configs. */
export async function takeSnapshot(
  kafka: Kafka,
  probe: LivenessProbe,
  clock: Clock,
  before: ClusterSnapshot | null,
  forceRefresh: boolean,
): Promise<ClusterSnapshot> {
  const admin = kafka.admin()
  // Probe first, so that the following requests avoid a broker that has just become unresponsive.
  if (before !== null) await probe.findUnresponsive(unfencedBrokers(before.cluster))
  const begin = clock.monotonic()
  const cluster = await admin.cluster.describe(POLL_OPTIONS)
  const latencyMs = clock.monotonic() - begin
  for (const { id, isFenced } of cluster.brokers) {
    if (isFenced) probe.forget(id)
  }
  const running = unfencedBrokers(cluster)
  for (;;) {
    const unresponsiveBrokers = await probe.findUnresponsive(
      running,
      running.every((id) => probe.isSilent(id)),
    )
    const brokers = running.filter((id) => !unresponsiveBrokers.has(id))
    if (brokers.length === 0) {
      throw unresponsiveBrokers.get(running[0]!)?.error ?? new Error('the controller has fenced all brokers')
    }
    const started = clock.monotonic()
    const content = await probe.whileResponsive(
      brokers,
      fetchState(kafka, clock, brokers, unresponsiveBrokers, before, forceRefresh),
    )
    if (content === null) continue
    const ms = clock.monotonic() - started
    const hasTimedOut = ms >= POLL_OPTIONS.totalTimeoutMs && lacksLagResponses(content)
    const waitMs =
      unresponsiveBrokers.size > 0 ? DEGRADED_GROUPS_TIMEOUT_MS : hasTimedOut ? POLL_OPTIONS.totalTimeoutMs : 0
    const workMs = Math.max(0, latencyMs + ms - waitMs)
    return { time: clock.now(), latencyMs, workMs, cluster, unresponsiveBrokers, ...content }
  }
}

/** True if groups are missing, or if the coordinator or a partition leader of a group has not responded. */
export function lacksLagResponses({ groups, hasAllGroups }: Pick<ClusterSnapshot, 'groups' | 'hasAllGroups'>): boolean {
  return !hasAllGroups || [...groups.values()].some(lacksResponse)
}

export function lacksResponse({ lag, topics }: GroupState): boolean {
  return lag === null ? topics.length > 0 : lag.some(({ end }) => end === null)
}

export function unfencedBrokers({ brokers }: ClusterDescription): number[] {
  return brokers.filter(({ isFenced }) => !isFenced).map(({ id }) => id)
}

export function outOfSyncReplicas({ cluster, storage }: ClusterSnapshot): OutOfSyncReplicas {
  const running = cluster.brokers.filter(({ isFenced }) => !isFenced).map(({ id }) => id)
  return new OutOfSyncReplicas(storage.directories, running)
}

/** The ids of the fenced brokers. Kafka 3 does not list them, but their replicas remain, out of sync or offline. */
export function deadBrokers({ cluster, topics }: ClusterSnapshot): number[] {
  const running = new Set(unfencedBrokers(cluster))
  const dead = new Set(cluster.brokers.filter(({ isFenced }) => isFenced).map(({ id }) => id))
  for (const { info } of topics.values()) {
    for (const { leader, replicas, isr } of info.partitions) {
      for (const id of replicas) {
        if (!running.has(id) && (leader < 0 || !isr.includes(id))) dead.add(id)
      }
    }
  }
  return [...dead].sort((a, b) => a - b)
}

/** The ids of the running and the dead brokers, in ascending order. */
export function knownBrokers(snapshot: ClusterSnapshot): number[] {
  return [...unfencedBrokers(snapshot.cluster), ...deadBrokers(snapshot)].sort((a, b) => a - b)
}

/** The highest disk usage, from 0 to 1. null if the brokers are too old to report it. */
export function maxDiskUsage({ storage }: ClusterSnapshot): number | null {
  const shares = storage.directories.flatMap(({ totalBytes, usableBytes }) =>
    totalBytes === null || usableBytes === null || totalBytes === 0 ? [] : [1 - usableBytes / totalBytes],
  )
  return shares.length === 0 ? null : maxOf(shares)
}

/** True if the leader of a partition is missing or has not responded. */
export function lacksOffsets({ info, ends }: TopicState): boolean {
  return ends.size < info.partitions.length
}

/** Queries only `brokers`. */
async function fetchState(
  kafka: Kafka,
  clock: Clock,
  brokers: readonly number[],
  unresponsiveBrokers: ClusterSnapshot['unresponsiveBrokers'],
  before: ClusterSnapshot | null,
  forceRefresh: boolean,
): Promise<Pick<ClusterSnapshot, 'topics' | 'groups' | 'hasAllGroups' | 'storage' | 'hasConnect'>> {
  const admin = kafka.admin()
  const listed = await admin.topics.list({ internal: true, ...POLL_OPTIONS })
  // The client must know the same leaders.
  await kafka.engine.refresh()
  const infos = listed.map((info) => (topicPolicy(info.name).isHidden ? { ...info, isInternal: true } : info))
  const byName = new Map(infos.map((info) => [info.name, info]))
  const hasLiveLeader = ({ topic, partition }: TopicPartition): boolean =>
    brokers.includes(byName.get(topic)?.partitions[partition]?.leader ?? -1)
  const isFresh =
    !forceRefresh &&
    before?.topics.size === infos.length &&
    before.storage.brokers.join() === brokers.join() &&
    clock.now() - before.storage.time < STORAGE_REFRESH_MS
  const groupsRequest = fetchGroups(admin, brokers, hasLiveLeader).catch((error: unknown) => {
    // A slow coordinator must not look like a cluster outage. Known groups remain, with unknown lag.
    if (before !== null && error instanceof KafkaError && error.retriable) return null
    throw error
  })
  const [offsets, groupsResponse, storage] = await Promise.all([
    fetchOffsets(admin, infos, hasLiveLeader),
    unresponsiveBrokers.size === 0
      ? groupsRequest
      : kafka.engine
          .deadline(DEGRADED_GROUPS_TIMEOUT_MS)
          .within(groupsRequest)
          .catch(() => null),
    isFresh ? before.storage : fetchStorageInfo(admin, clock, infos, brokers),
  ])
  const groups = groupsResponse?.groups ?? new Map<string, GroupState>()
  if (before !== null) {
    carryOverGroups(groups, before, (broker) => groupsResponse === null || unresponsiveBrokers.has(broker))
  }
  const topics = new Map(infos.map((info) => [info.name, { info, ...offsets(info.name) }]))
  const hasConnect = topics.has(CONNECT_CONFIG_TOPIC) || (groupsResponse ?? before)?.hasConnect === true
  const hasAllGroups = before?.hasAllGroups === true || (unresponsiveBrokers.size === 0 && groupsResponse !== null)
  return { topics, groups, hasAllGroups, storage, hasConnect }
}

/** Keeps groups whose coordinator did not respond: they still exist, but their lag is unknown. */
function carryOverGroups(
  groups: Map<string, GroupState>,
  before: ClusterSnapshot,
  isUnresponsive: (broker: number) => boolean,
): void {
  for (const [id, group] of before.groups) {
    const found = groups.get(id)
    if (found?.lag === null) {
      groups.set(id, { ...found, topics: group.topics })
    } else if (found === undefined && isUnresponsive(group.coordinator)) {
      groups.set(id, { ...group, isDescribed: false, lag: null })
    }
  }
}

async function fetchStorageInfo(
  admin: Admin,
  clock: Clock,
  infos: readonly TopicInfo[],
  brokers: readonly number[],
): Promise<StorageInfo> {
  const failures = new Map<number, string>()
  const directoriesOf = (id: number): Promise<LogDirectory[]> =>
    admin.cluster.logDirectories(id, POLL_OPTIONS).catch((error: unknown) => {
      failures.set(id, checkFailureText(error))
      return []
    })
  const [directories, configs] = await Promise.all([
    Promise.all(brokers.map(directoriesOf)),
    fetchConfigs(admin, infos),
  ])
  return { time: clock.now(), brokers, directories: directories.flat(), failures, configs }
}

export const CLUSTER_DENIED_TEXT = 'needs DESCRIBE on the cluster'

export function checkFailureText(error: unknown): string {
  if (!(error instanceof KafkaError)) return String(error)
  return error.code === 'CLUSTER_AUTHORIZATION_FAILED' ? CLUSTER_DENIED_TEXT : error.code
}

async function fetchConfigs(admin: Admin, infos: readonly TopicInfo[]): Promise<Map<string, TopicConfigs>> {
  const found = new Map<string, TopicConfigs>()
  const keys = ['cleanup.policy', 'retention.ms', 'retention.bytes', 'remote.storage.enable']
  for (let at = 0; at < infos.length; at += TOPICS_PER_REQUEST) {
    const resources = infos.slice(at, at + TOPICS_PER_REQUEST).map(({ name }) => ({ type: 'topic' as const, name }))
    const { succeeded } = await partial(admin.configs.describe(resources, { keys, ...POLL_OPTIONS }))
    for (const { name, entries } of succeeded) {
      const [cleanup, retentionMs, retentionBytes, remote] = keys.map(
        (key) => entries.find((entry) => entry.name === key)?.value ?? null,
      ) as [string | null, string | null, string | null, string | null]
      found.set(name, { cleanup, retentionMs, retentionBytes, isTiered: remote === 'true' })
    }
  }
  return found
}

type Offsets = Pick<TopicState, 'starts' | 'ends'>
/** True if the partition has a leader that responds. */
type HasLiveLeader = (partition: TopicPartition) => boolean

export async function fetchOffsets(
  admin: Admin,
  infos: readonly TopicInfo[],
  hasLiveLeader: HasLiveLeader,
): Promise<(topic: string) => Offsets> {
  const led = infos.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ index: partition }) => ({ topic, partition })).filter(hasLiveLeader),
  )
  const [starts, ends] = await Promise.all([
    partial(admin.offsets.list(led, 'start', POLL_OPTIONS)),
    partial(admin.offsets.list(led, 'end', POLL_OPTIONS)),
  ])
  const all = new Map<string, { starts: Map<number, number>; ends: Map<number, number> }>()
  for (const { name } of infos) all.set(name, { starts: new Map(), ends: new Map() })
  const fill = (list: readonly PartitionOffset[], kind: 'starts' | 'ends'): void => {
    for (const { topic, partition, offset } of list) all.get(topic)![kind].set(partition, offset)
  }
  fill(starts.succeeded, 'starts')
  fill(ends.succeeded, 'ends')
  return (topic) => all.get(topic)!
}

async function fetchGroups(
  admin: Admin,
  brokers: readonly number[],
  hasLiveLeader: HasLiveLeader,
): Promise<{ groups: Map<string, GroupState>; hasConnect: boolean }> {
  const all = await admin.groups.list({ brokers, ...GROUP_REQUEST_OPTIONS })
  const listed = all.filter(({ protocolType }) => !SERVICE_GROUPS.has(protocolType))
  const groups = new Map<string, GroupState>()
  for (let at = 0; at < listed.length; at += GROUPS_PER_ROUND) {
    const round = await Promise.all(listed.slice(at, at + GROUPS_PER_ROUND).map((group) => fetchGroup(admin, group)))
    const rows = round.flatMap(({ partitions }) => partitions ?? [])
    const results = await measureLag(admin.groups, rows, GROUP_REQUEST_OPTIONS, hasLiveLeader).catch(() => null)
    for (const { partitions, ...group } of round) {
      const lag = partitions === null || results === null ? null : results.splice(0, partitions.length)
      const topics = [...new Set(partitions?.map(({ topic }) => topic))]
      // Sort redrive topics last, for pages that show only the first topic.
      topics.sort((a, b) => Number(isRedriveHelper(a)) - Number(isRedriveHelper(b)))
      groups.set(group.groupId, { ...group, topics, lag })
    }
  }
  return { groups, hasConnect: all.some(({ protocolType }) => protocolType === 'connect') }
}

/** `partitions` is null if they are unknown. */
async function fetchGroup(admin: Admin, listed: ListedGroup) {
  const withoutMembers = { ...listed, members: [], assignor: '' }
  const [described] =
    listed.state === 'Empty'
      ? [withoutMembers]
      : (await partial(admin.groups.describe(listed.groupId, GROUP_REQUEST_OPTIONS))).succeeded
  // The group may have been deleted a moment ago.
  if (described === undefined) return { ...withoutMembers, isDescribed: false, partitions: null }
  const { state, members, assignor } = described
  const options = listed.type === 'share' ? SHARE_REQUEST_OPTIONS : GROUP_REQUEST_OPTIONS
  const partitions = await admin.groups.partitionsOf(described, options).catch(() => null)
  return { ...listed, state, members, assignor, isDescribed: true, partitions }
}
