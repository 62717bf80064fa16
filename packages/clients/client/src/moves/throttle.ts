/** Limits how fast replicas are copied. The configs are those of `kafka-reassign-partitions --throttle`. */
import type { Admin } from '../admin/admin.ts'
import type { ConfigResource } from '../admin/configs.ts'
import { partial } from '../admin/partial.ts'
import { groupByTopic } from '../admin/partitions.ts'
import { isKafka4OrLater } from './layout.ts'
import { addedReplicas, type Move } from './model.ts'

const RATE_CONFIGS = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate']
const LEADER_REPLICAS_CONFIG = 'leader.replication.throttled.replicas'
const FOLLOWER_REPLICAS_CONFIG = 'follower.replication.throttled.replicas'

/** After this, each broker sends and receives at most `bytesPerSecond` for the copies of these partitions. */
export async function setThrottle(admin: Admin, moves: readonly Move[], bytesPerSecond: number): Promise<void> {
  const rates = Object.fromEntries(RATE_CONFIGS.map((name) => [name, String(bytesPerSecond)]))
  // Only a broker itself can remove its own configs, so a broker that dies would keep them. Prefer the default.
  // Brokers before 4.0 may ignore it, though.
  const hasDefault = await isKafka4OrLater(admin)
  for (const name of hasDefault ? [''] : (await aliveBrokers(admin)).map(String)) {
    await admin.configs.change({ type: 'broker', name }, { set: rates })
  }
  const copying = moves.filter((move) => addedReplicas(move).length > 0)
  for (const [name, list] of groupByTopic(copying)) {
    const pairs = (brokersOf: (move: Move) => readonly number[]): string =>
      list.flatMap((move) => brokersOf(move).map((id) => `${move.partition}:${id}`)).join(',')
    const set = {
      [LEADER_REPLICAS_CONFIG]: pairs(({ replicas }) => replicas),
      [FOLLOWER_REPLICAS_CONFIG]: pairs(addedReplicas),
    }
    await admin.configs.change({ type: 'topic', name }, { set })
  }
}

/**
 * Removes these configs from all brokers and topics, including those of an earlier run that was killed. Returns false
 * if there were none. Kafka's tool removes them too when a move is complete.
 */
export async function removeThrottle(admin: Admin): Promise<boolean> {
  const topics = await admin.topics.list({ internal: true })
  const topicResources = topics.map(({ name }): ConfigResource => ({ type: 'topic', name }))
  // These come first, because they need no particular broker.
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
