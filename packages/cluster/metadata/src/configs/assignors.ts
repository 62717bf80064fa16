import { ConfigError } from './definition.ts'

const CONSUMER_ASSIGNORS: ReadonlyMap<string, string> = new Map([
  ['uniform', 'uniform'],
  ['range', 'range'],
  ['org.apache.kafka.coordinator.group.assignor.UniformAssignor', 'uniform'],
  ['org.apache.kafka.coordinator.group.assignor.RangeAssignor', 'range'],
])

/**
 * Resolves an entry of `group.consumer.assignors` to the name by which clients select it. Throws ConfigError for a
 * custom assignor, because applications can depend on where it places partitions.
 */
export function consumerAssignorName(entry: string): string {
  const name = CONSUMER_ASSIGNORS.get(entry)
  if (name !== undefined) return name
  throw new ConfigError(
    `group.consumer.assignors contains ${entry}, which is not a built-in assignor: use uniform or range, or run this node with Apache Kafka.`,
  )
}
