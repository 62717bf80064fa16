import type { Consumer, PositionReset, TopicPartition } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import type { SubTopology } from '../topology/sub-topologies.ts'
import type { Topology } from '../topology/topology.ts'

/** Returns the error for input that was deleted before it was processed, or null if its source allows a reset. */
export function lostInputError(
  { applicationId, topology }: { readonly applicationId: string; readonly topology: Topology },
  { topic, partition, offset, reason }: PositionReset,
): StreamsError | null {
  if (reason !== 'out-of-range' || topology.internalTopics.has(topic)) return null
  const nodes = topology.subTopologies().flatMap((part) => part.nodes)
  const source = nodes.find((node) => node.type === 'source' && node.topics.includes(topic))
  if (source?.type !== 'source' || (source.offsetResetPolicy ?? 'none') !== 'none') return null
  return new StreamsError(
    'INPUT_LOST',
    `partition ${partition} of "${topic}" no longer has offset ${offset}, so the results would lack records. To continue without them, run \`ottla group reset ${applicationId} --topic ${topic} --to +0 --allow-inexact\``,
  )
}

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
