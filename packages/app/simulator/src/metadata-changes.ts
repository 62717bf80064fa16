/** Describes committed metadata changes in the log of a single seed, where they explain most failures. */
import type { MetadataImage } from '@ottla/metadata'

/** Yields one line for each broker whose fencing has changed, and for each changed partition. */
export function* describeMetadataChanges(
  before: MetadataImage,
  after: MetadataImage,
  nowMs: number,
): Generator<string> {
  const prefix = `${nowMs.toFixed(1)} metadata`
  for (const { id, fenced } of after.cluster.brokers.values()) {
    if (before.cluster.broker(id)?.fenced !== fenced) {
      yield `${prefix} broker ${id} is ${fenced ? 'fenced' : 'unfenced'}`
    }
  }
  for (const { id, name, partitions } of after.topics.topicsById.values()) {
    for (const [index, registration] of partitions) {
      if (before.topics.topicsById.get(id)?.partitions.get(index) === registration) continue
      const { leader, leaderEpoch, replicas, isr, elr } = registration
      yield `${prefix} ${name}-${index} leader=${leader} epoch=${leaderEpoch} replicas=${replicas.join()} isr=${isr.join()} elr=${elr.join()}`
    }
  }
}
