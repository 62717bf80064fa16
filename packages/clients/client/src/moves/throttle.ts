/** Limits how fast replicas are copied. The configs are those of `kafka-reassign-partitions --throttle`. */
import { splitList } from '@ottla/base'
import type { Admin } from '../admin/admin.ts'
import type { ConfigResource } from '../admin/configs.ts'
import { partial } from '../admin/partial.ts'
import { groupByTopic } from '../admin/partitions.ts'
import { isKafka4OrLater } from './layout.ts'
import { addedReplicas, type Move } from './model.ts'

const RATE_CONFIGS = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate']
const LEADER_REPLICAS_CONFIG = 'leader.replication.throttled.replicas'
const FOLLOWER_REPLICAS_CONFIG = 'follower.replication.throttled.replicas'

/**
 * After this, each broker sends and receives at most `bytesPerSecond` for the copies of these partitions. The rate is
 * shared with the replicas that are already throttled.
 */
export async function setThrottle(admin: Admin, moves: readonly Move[], bytesPerSecond: number): Promise<void> {
  await setRates(admin, bytesPerSecond)
  await addThrottledReplicas(admin, moves)
}

/**
 * Sets the throttle again if another client has removed it. The configs have no owner, and between two batches of
 * moves they look like the remains of a killed run.
 */
export async function restoreThrottle(admin: Admin, moves: readonly Move[], bytesPerSecond: number): Promise<void> {
  if (await addThrottledReplicas(admin, moves)) await setRates(admin, bytesPerSecond)
}

async function setRates(admin: Admin, bytesPerSecond: number): Promise<void> {
  const rates = Object.fromEntries(RATE_CONFIGS.map((name) => [name, String(bytesPerSecond)]))
  // Only a broker itself can remove its own configs, so a broker that dies would keep them. Prefer the default.
  // Brokers before 4.0 may ignore it, though.
  const hasDefault = await isKafka4OrLater(admin)
  if (hasDefault) await admin.configs.change({ type: 'broker', name: '' }, { set: rates })
  for (const id of await aliveBrokers(admin)) {
    const resource = { type: 'broker', name: String(id) } as const
    // Other tools leave rates on individual brokers, which would take precedence over the default.
    if (hasDefault) await removeFrom(admin, [resource])
    else await admin.configs.change(resource, { set: rates })
  }
}

/** Returns false if all of them were already listed. */
async function addThrottledReplicas(admin: Admin, moves: readonly Move[]): Promise<boolean> {
  const copying = groupByTopic(moves.filter((move) => addedReplicas(move).length > 0))
  let isAdded = false
  for (const { name, leaders, followers } of await fetchThrottledReplicas(admin, copying.keys())) {
    const set: Record<string, string> = {}
    const extend = (key: string, listed: ReadonlySet<string>, brokersOf: (move: Move) => readonly number[]): void => {
      const needed = copying.get(name)!.flatMap((move) => replicaEntries(move.partition, brokersOf(move)))
      const missing = needed.filter((entry) => !isListed(listed, entry))
      if (missing.length > 0) set[key] = [...listed, ...missing].join(',')
    }
    extend(LEADER_REPLICAS_CONFIG, leaders, ({ replicas }) => replicas)
    extend(FOLLOWER_REPLICAS_CONFIG, followers, addedReplicas)
    if (Object.keys(set).length === 0) continue
    await admin.configs.change({ type: 'topic', name }, { set })
    isAdded = true
  }
  return isAdded
}

/** Omits deleted topics. */
async function fetchThrottledReplicas(
  admin: Admin,
  topics: Iterable<string>,
): Promise<{ name: string; leaders: Set<string>; followers: Set<string> }[]> {
  const resources = Array.from(topics, (name): ConfigResource => ({ type: 'topic', name }))
  const { succeeded, failed } = await partial(
    admin.configs.describe(resources, { keys: [LEADER_REPLICAS_CONFIG, FOLLOWER_REPLICAS_CONFIG] }),
  )
  for (const error of failed.values()) {
    if (error.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw error
  }
  return succeeded.map(({ name, entries }) => {
    const listed = (key: string) => new Set(splitList(entries.find((entry) => entry.name === key)?.value ?? ''))
    return { name, leaders: listed(LEADER_REPLICAS_CONFIG), followers: listed(FOLLOWER_REPLICAS_CONFIG) }
  })
}

function replicaEntries(partition: number, brokerIds: readonly number[]): string[] {
  return brokerIds.map((id) => `${partition}:${id}`)
}

function isListed(listed: ReadonlySet<string>, entry: string): boolean {
  return listed.has(entry) || listed.has('*')
}

/** The topics that have a throttled reassignment in progress. */
async function topicsInUse(admin: Admin): Promise<Set<string>> {
  const moving = groupByTopic(await admin.replicas.reassignments())
  const inUse = new Set<string>()
  for (const { name, followers } of await fetchThrottledReplicas(admin, moving.keys())) {
    const copies = moving.get(name)!.flatMap(({ partition, adding }) => replicaEntries(partition, adding))
    if (copies.some((entry) => isListed(followers, entry))) inUse.add(name)
  }
  return inUse
}

/**
 * Removes these configs from all brokers and topics, including those of an earlier run that was killed, but keeps what
 * reassignments in progress still use. Returns false if it removed nothing.
 */
export async function removeThrottle(admin: Admin): Promise<boolean> {
  const topics = await admin.topics.list({ internal: true })
  const inUse = await topicsInUse(admin)
  const topicResources = topics
    .filter(({ name }) => !inUse.has(name))
    .map(({ name }): ConfigResource => ({ type: 'topic', name }))
  if (inUse.size > 0) return await removeFrom(admin, topicResources)
  // These come first, because they need no particular broker. `restoreThrottle` relies on the rate going first.
  const removed = [await removeFrom(admin, [{ type: 'broker', name: '' }]), await removeFrom(admin, topicResources)]
  for (const id of await aliveBrokers(admin)) {
    removed.push(await removeFrom(admin, [{ type: 'broker', name: String(id) }]))
  }
  return removed.includes(true)
}

async function removeFrom(admin: Admin, resources: readonly ConfigResource[]): Promise<boolean> {
  // A topic may have been deleted after the list was read.
  const { succeeded } = await partial(
    admin.configs.describe(resources, { keys: [...RATE_CONFIGS, LEADER_REPLICAS_CONFIG, FOLLOWER_REPLICAS_CONFIG] }),
  )
  let isRemoved = false
  for (const { type, name, entries } of succeeded) {
    const dynamicSource = type === 'topic' ? 'topic' : name === '' ? 'dynamic-default-broker' : 'dynamic-broker'
    const reset = entries.filter(({ source }) => source === dynamicSource).map((entry) => entry.name)
    if (reset.length === 0) continue
    await admin.configs.change({ type, name }, { reset })
    isRemoved = true
  }
  return isRemoved
}

async function aliveBrokers(admin: Admin): Promise<number[]> {
  const { brokers } = await admin.cluster.describe()
  return brokers.filter(({ isFenced }) => !isFenced).map(({ id }) => id)
}
