import type { Consumer, TopicPartition } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import type { SubTopology } from '../topology/sub-topologies.ts'

/** Applies the source's reset policy to partitions without a committed offset. `now` is in ms since the epoch. */
export async function resetOffsets(
  consumer: Consumer,
  { nodes }: SubTopology,
  partitions: readonly TopicPartition[],
  now: number,
): Promise<void> {
  for (const node of nodes) {
    if (node.type !== 'source') continue
    const { offsetResetPolicy: policy = 'earliest', topics } = node
    if (policy === 'earliest') continue
    const own = partitions.filter(({ topic }) => topics.includes(topic))
    const committed = await consumer.committed(own)
    for (const uncommitted of own.filter((_, index) => committed[index] === null)) {
      if (policy === 'none') {
        throw new StreamsError(
          'NO_OFFSET',
          `partition ${uncommitted.partition} of "${uncommitted.topic}" has no committed offset, and \`offsetResetPolicy\` is \`none\`: set the offsets of the group first`,
        )
      }
      consumer.seek(uncommitted, policy === 'latest' ? policy : { timestamp: now - policy.byDurationMs })
    }
  }
}
