import type { TopicPartition } from '../../engine/call-leaders.ts'
import { type PartitionAssignor, sortMembers } from './assignor.ts'

/**
 * For each topic, every member gets a range of partitions. Partitions with the same number in different topics go to
 * the same member.
 */
export const rangeAssignor: PartitionAssignor = {
  name: 'range',
  assign(members, partitions) {
    const assignments = new Map<string, TopicPartition[]>(members.map(({ memberId }) => [memberId, []]))
    for (const [topic, count] of partitions) {
      const subscribers = sortMembers(members).filter(({ topics }) => topics.includes(topic))
      let next = 0
      for (const [i, { memberId }] of subscribers.entries()) {
        const share = Math.floor(count / subscribers.length) + (i < count % subscribers.length ? 1 : 0)
        for (const end = next + share; next < end; next++) assignments.get(memberId)!.push({ topic, partition: next })
      }
    }
    return assignments
  },
}
