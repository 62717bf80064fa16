/** Limits how fast replicas are copied. The configs are those of `kafka-reassign-partitions --throttle`. */
import type { Admin } from '../admin/admin.ts'
import type { ConfigResource } from '../admin/configs.ts'
import { partial } from '../admin/partial.ts'
import { byTopic } from '../admin/partitions.ts'
import { added, type Move } from './plan.ts'

const RATES = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate']
const SENDING = 'leader.replication.throttled.replicas'
const RECEIVING = 'follower.replication.throttled.replicas'

/** After this, each broker sends and receives at most `bytesPerSecond` for the copies of these partitions. */
export async function setThrottle(admin: Admin, moves: readonly Move[], bytesPerSecond: number): Promise<void> {
  const rates = Object.fromEntries(RATES.map((name) => [name, String(bytesPerSecond)]))
  for (const id of await aliveBrokers(admin)) {
    await admin.configs.change({ type: 'broker', name: String(id) }, { set: rates })
  }
  const copying = moves.filter((move) => added(move).length > 0)
  for (const [name, list] of byTopic(copying)) {
    const pairs = (brokersOf: (move: Move) => readonly number[]): string =>
      list.flatMap((move) => brokersOf(move).map((id) => `${move.partition}:${id}`)).join(',')
    const set = { [SENDING]: pairs(({ replicas }) => replicas), [RECEIVING]: pairs(added) }
    await admin.configs.change({ type: 'topic', name }, { set })
  }
}

/**
 * Removes these configs from all brokers and topics, also those of an earlier run that was killed. Returns false if
 * there were none. Kafka's tool removes them too when a move is complete.
 */
export async function removeThrottle(admin: Admin): Promise<boolean> {
  const topics = await admin.topics.list({ internal: true })
  const resources: ConfigResource[] = [
    ...(await aliveBrokers(admin)).map((id) => ({ type: 'broker', name: String(id) }) as const),
    ...topics.map(({ name }) => ({ type: 'topic', name }) as const),
  ]
  // A topic may have been deleted after the list was read.
  const { succeeded } = await partial(admin.configs.describe(resources, { keys: [...RATES, SENDING, RECEIVING] }))
  let isRemoved = false
  for (const { type, name, entries } of succeeded) {
    const reset = entries
      .filter(({ source }) => source === 'dynamic-broker' || source === 'topic')
      .map((one) => one.name)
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
