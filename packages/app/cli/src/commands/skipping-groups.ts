/** Finds the groups that have read lost records, and would skip the new ones that have taken their offsets. */
import { minOf } from '@ottla/base/arrays'
import { type Kafka, partial, type TopicPartition } from '@ottla/client'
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

/**
 * If all nodes are restored from snapshots, no broker knows of a loss, but a later snapshot can hold offsets of records
 * that an earlier one lacks. Only sees the groups that the user may describe. Rejects with a KafkaError.
 */
export async function findGroupsBeyondEnd(kafka: Kafka): Promise<GroupRewind[]> {
  const { groups, offsets } = kafka.admin()
  const groupIds = new Set([...(await readersOfTopics(kafka)).values()].flat().map(({ group }) => group))
  const rewinds: GroupRewind[] = []
  for (const groupId of [...groupIds].sort()) {
    // The ends are read last, because both advance.
    const positions = (await partial(groups.positions(groupId))).succeeded
    const selection = positions.map(({ topic, partition }) => ({ topic, partition }))
    const ends =
      selection.length === 0
        ? []
        : (await partial(offsets.list(selection, 'end', { isolation: 'uncommitted' }))).succeeded
    const committedOffsets = new Map(positions.map(({ topic, partition, offset }) => [`${topic}-${partition}`, offset]))
    for (const { topic, partition, offset } of ends) {
      const committed = committedOffsets.get(`${topic}-${partition}`)!
      if (committed > offset) rewinds.push({ groupId, topic, partition, committed, offset })
    }
  }
  return rewinds
}
