/** Finds the groups that have read lost records, and would skip the new ones that have taken their offsets. */
import { minOf } from '@ottla/base/arrays'
import type { Kafka, TopicPartition } from '@ottla/client'
import { readersOfTopics } from '@ottla/platform'
import type { DataLoss } from '@ottla/protocol'

export interface GroupRewind extends TopicPartition {
  readonly groupId: string
  readonly committed: number
  readonly offset: number
}

/** Only sees the groups that the user may describe. Rejects with a KafkaError. */
export async function findSkippingGroups(
  kafka: Kafka,
  losses: readonly (TopicPartition & { readonly loss: DataLoss })[],
): Promise<GroupRewind[]> {
  if (losses.length === 0) return []
  const { groups, offsets } = kafka.admin()
  const readers = await readersOfTopics(kafka)
  const groupIds = new Set(losses.flatMap(({ topic }) => readers.get(topic)?.map(({ group }) => group) ?? []))
  const rewinds: GroupRewind[] = []
  for (const groupId of [...groupIds].sort()) {
    for (const position of await groups.positions(groupId)) {
      const { topic, partition, offset: committed, leaderEpoch = -1 } = position
      const own = losses.filter((lost) => lost.topic === topic && lost.partition === partition)
      const firstLost = minOf(own.flatMap(({ loss }) => loss.ranges.map(({ from }) => from)))
      if (committed <= firstLost) continue
      // Without an epoch, nothing shows whether the group has read the old records or the new ones.
      const offset = leaderEpoch < 0 ? firstLost : await offsets.findTruncation(topic, position)
      if (offset !== null) rewinds.push({ groupId, topic, partition, committed, offset })
    }
  }
  return rewinds
}
