/** Asks the cluster for everything that the pages show all the time. */
import type { Clock } from '@ottla/base'
import {
  type Admin,
  type ClusterDescription,
  type GroupMember,
  type ListedGroup,
  type LogDirectory,
  type PartitionLag,
  type PartitionOffset,
  partial,
  type TopicInfo,
} from '@ottla/client'

export interface Round {
  readonly time: number
  /** How long a broker needed for a small request. */
  readonly answerMs: number
  readonly cluster: ClusterDescription
  /** By name, in the order of the names. */
  readonly topics: ReadonlyMap<string, TopicState>
  readonly groups: ReadonlyMap<string, GroupState>
  readonly slow: SlowFacts
  /** True if the cluster has a group or the usual topic of Kafka Connect. */
  readonly hasConnect: boolean
}

/** Disks and settings change slowly, so only some rounds ask for them. */
export interface SlowFacts {
  readonly time: number
  readonly directories: readonly LogDirectory[]
  readonly configs: ReadonlyMap<string, TopicConfigs>
}

export interface TopicState {
  readonly info: TopicInfo
  /** Offsets of all partitions that have answered. */
  readonly starts: ReadonlyMap<number, number>
  readonly ends: ReadonlyMap<number, number>
}

export interface GroupState extends ListedGroup {
  readonly members: readonly GroupMember[]
  readonly assignor: string
  /** null if the broker does not know offsets of this type of group. */
  readonly lag: readonly PartitionLag[] | null
}

export interface TopicConfigs {
  readonly cleanup: string | null
  readonly retentionMs: string | null
  readonly retentionBytes: string | null
}

export const CALL = { totalTimeoutMs: 10_000 } as const
const SLOW_MS = 10_000
/** The schema registry and Kafka Connect keep their state in these topics. For Kafka, they are like all others. */
const SERVICE_TOPIC = /^(_schemas|connect-(configs|offsets|status))$/
/** Registries and workers of Kafka Connect find each other in groups with these protocols. They are not consumers. */
const SERVICE_GROUPS: ReadonlySet<string> = new Set(['sr', 'connect'])
const TOPICS_IN_REQUEST = 500
const GROUPS_AT_ONCE = 8

/** Rejects if no broker answers. */
export async function lookAround(admin: Admin, clock: Clock, before: Round | null): Promise<Round> {
  const begin = clock.monotonic()
  const cluster = await admin.cluster.describe(CALL)
  const answerMs = clock.monotonic() - begin
  const listed = await admin.topics.list({ internal: true, ...CALL })
  const infos = listed.map((info) => (SERVICE_TOPIC.test(info.name) ? { ...info, isInternal: true } : info))
  const isFresh = before?.topics.size === infos.length && clock.now() - before.slow.time < SLOW_MS
  const allGroups = await admin.groups.list(CALL)
  const [offsets, groups, slow] = await Promise.all([
    offsetsOf(admin, infos),
    groupsOf(admin, allGroups),
    isFresh ? before.slow : slowFacts(admin, clock, infos),
  ])
  const topics = new Map(infos.map((info) => [info.name, { info, ...offsets(info.name) }]))
  const hasConnect = topics.has('connect-configs') || allGroups.some(({ protocolType }) => protocolType === 'connect')
  return { time: clock.now(), answerMs, cluster, topics, groups, slow, hasConnect }
}

async function slowFacts(admin: Admin, clock: Clock, infos: readonly TopicInfo[]): Promise<SlowFacts> {
  const [directories, configs] = await Promise.all([
    // A user without the permission sees the rest.
    admin.cluster.logDirectories(undefined, CALL).catch((): LogDirectory[] => []),
    configsOf(admin, infos),
  ])
  return { time: clock.now(), directories, configs }
}

async function configsOf(admin: Admin, infos: readonly TopicInfo[]): Promise<Map<string, TopicConfigs>> {
  const found = new Map<string, TopicConfigs>()
  const keys = ['cleanup.policy', 'retention.ms', 'retention.bytes']
  for (let at = 0; at < infos.length; at += TOPICS_IN_REQUEST) {
    const resources = infos.slice(at, at + TOPICS_IN_REQUEST).map(({ name }) => ({ type: 'topic' as const, name }))
    const { succeeded } = await partial(admin.configs.describe(resources, { keys, ...CALL }))
    for (const { name, entries } of succeeded) {
      const [cleanup, retentionMs, retentionBytes] = keys.map(
        (key) => entries.find((entry) => entry.name === key)?.value ?? null,
      ) as [string | null, string | null, string | null]
      found.set(name, { cleanup, retentionMs, retentionBytes })
    }
  }
  return found
}

type Offsets = Pick<TopicState, 'starts' | 'ends'>

async function offsetsOf(admin: Admin, infos: readonly TopicInfo[]): Promise<(topic: string) => Offsets> {
  const led = infos.flatMap(({ name: topic, partitions }) =>
    partitions.filter(({ leader }) => leader >= 0).map(({ index: partition }) => ({ topic, partition })),
  )
  const [starts, ends] = await Promise.all([
    partial(admin.offsets.list(led, 'start', CALL)),
    partial(admin.offsets.list(led, 'end', CALL)),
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

async function groupsOf(admin: Admin, all: readonly ListedGroup[]): Promise<Map<string, GroupState>> {
  const listed = all.filter(({ protocolType }) => !SERVICE_GROUPS.has(protocolType))
  const groups = new Map<string, GroupState>()
  for (let at = 0; at < listed.length; at += GROUPS_AT_ONCE) {
    const some = await Promise.all(listed.slice(at, at + GROUPS_AT_ONCE).map((group) => stateOf(admin, group)))
    for (const group of some) groups.set(group.groupId, group)
  }
  return groups
}

async function stateOf(admin: Admin, listed: ListedGroup): Promise<GroupState> {
  const [described, lag] = await Promise.all([
    partial(admin.groups.describe(listed.groupId, CALL)),
    // The group may have been deleted a moment ago.
    partial(admin.groups.lag(listed.groupId, { time: true, ...CALL })).catch(() => null),
  ])
  const { members = [], assignor = '', state = listed.state } = described.succeeded[0] ?? {}
  return { ...listed, state, members, assignor, lag: lag?.succeeded ?? null }
}
