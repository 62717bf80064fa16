/** Finds the groups that have read lost records, and would skip the new ones that have taken their offsets. */
import { forEachConcurrently } from '@ottla/base'
import { minOf } from '@ottla/base/arrays'
import { type CommittedOffset, type Kafka, KafkaError, type TopicPartition } from '@ottla/client'
import { readersOfTopics } from '@ottla/platform'
import type { PartitionLoss } from '@ottla/protocol'

const CONCURRENT_CHECKS = 16
/** The user may not read the group or the topic, or it was deleted meanwhile. */
const HIDDEN = /^(GROUP_ID_NOT_FOUND|UNKNOWN_TOPIC_OR_PARTITION|(GROUP|TOPIC)_AUTHORIZATION_FAILED)$/

export interface GroupRewind extends TopicPartition {
  readonly groupId: string
  readonly committed: number
  readonly offset: number
}

/** Only sees the groups that the user may describe. Rejects with a KafkaError. */
export async function findSkippingGroups(kafka: Kafka, losses: readonly PartitionLoss[]): Promise<GroupRewind[]> {
  if (losses.length === 0) return []
  const { groups, offsets } = kafka.admin()
  const readers = await readersOfTopics(kafka)
  const groupIds = new Set(losses.flatMap(({ topic }) => readers.get(topic)?.map(({ group }) => group) ?? []))
  const rewinds: GroupRewind[] = []
  for (const groupId of [...groupIds].sort()) {
    for (const position of await groups.positions(groupId)) {
      const { topic, partition, offset: committed, leaderEpoch = -1 } = position
      const own = losses.filter((lost) => lost.topic === topic && lost.partition === partition)
      const firstLost = minOf(own.flatMap(({ ranges }) => ranges.map(({ from }) => from)))
      if (committed <= firstLost) continue
      // Without an epoch, nothing shows whether the group has read the old records or the new ones.
      const offset = leaderEpoch < 0 ? firstLost : await offsets.findTruncation(topic, position)
      if (offset !== null) rewinds.push({ groupId, topic, partition, committed, offset })
    }
  }
  return rewinds
}

/**
 * Finds losses that no broker knows of, as after all nodes were restored from snapshots that are moments apart: a group
 * has committed an offset in a leader epoch that ends before it. An offset alone is no evidence, because applications
 * may commit any. Groups with members are skipped, because they validate their positions themselves (KIP-320), and
 * some clients keep committing an old epoch. Only sees what the user may describe. Rejects with a KafkaError.
 */
export async function findDivergedGroups(kafka: Kafka): Promise<GroupRewind[]> {
  const { groups, offsets } = kafka.admin()
  const stopped = (await groups.list()).filter(({ state }) => state?.toLowerCase() === 'empty')
  const positions: (CommittedOffset & { readonly groupId: string })[] = []
  await forEachConcurrently(stopped, CONCURRENT_CHECKS, async ({ groupId }) => {
    for (const position of (await groups.positions(groupId).catch(ignoreHidden)) ?? []) {
      positions.push({ ...position, groupId })
    }
  })
  const rewinds: GroupRewind[] = []
  const epochs = Map.groupBy(positions, ({ topic, partition, leaderEpoch }) => `${topic}:${partition}:${leaderEpoch}`)
  await forEachConcurrently([...epochs.values()], CONCURRENT_CHECKS, async (inEpoch) => {
    const last = inEpoch.reduce((a, b) => (b.offset > a.offset ? b : a))
    const end = await offsets.findTruncation(last.topic, last, { isObservedEpoch: true }).catch(ignoreHidden)
    for (const { groupId, topic, partition, offset: committed } of inEpoch) {
      if (end !== null && committed > end) rewinds.push({ groupId, topic, partition, committed, offset: end })
    }
  })
  return rewinds.sort(
    (a, b) => a.groupId.localeCompare(b.groupId) || a.topic.localeCompare(b.topic) || a.partition - b.partition,
  )
}

function ignoreHidden(error: unknown): null {
  if (error instanceof KafkaError && HIDDEN.test(error.code)) return null
  throw error
}
