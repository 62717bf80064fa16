import type { TopicPartition } from '../../engine/call-leaders.ts'
import { type PartitionAssignor, sortMembers } from './assignor.ts'

/**
 * For each topic, every member gets a range of partitions. Partitions with the same number in different topics go to
 * the same member.
 */
export const range: PartitionAssignor = {
  name: 'range',
  assign(members, partitions) {
    const shares = new Map<string, TopicPartition[]>(members.map(({ memberId }) => [memberId, []]))
    for (const [topic, count] of partitions) {
      const readers = sortMembers(members).filter(({ topics }) => topics.includes(topic))
      let next = 0
      for (const [i, { memberId }] of readers.entries()) {
        const share = Math.floor(count / readers.length) + (i < count % readers.length ? 1 : 0)
        for (const end = next + share; next < end; next++) shares.get(memberId)!.push({ topic, partition: next })
      }
    }
    return shares
  },
}
