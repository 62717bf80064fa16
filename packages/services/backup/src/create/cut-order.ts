import { forEachConcurrently } from '@ottla/base'
import { CUT_PHASES, topicPolicy } from '@ottla/base/system-topics'
import type { Kafka, TopicPartition } from '@ottla/client'
import { hasCode } from '../archive.ts'
import { readCommitted, type SourceTopic } from '../source.ts'
import { CONCURRENCY } from '../work.ts'
import type { Availability } from './availability.ts'

/** Matches the keys with which the topic of a Schema Registry begins. */
const REGISTRY_KEY_PATTERN = /"keytype"\s*:\s*"(SCHEMA|CONFIG|MODE|NOOP)"/

/** Groups the partitions in the order in which a cut must read their end offsets. */
export async function cutOrder(
  kafka: Kafka,
  topics: readonly SourceTopic[],
  availability: Availability,
): Promise<TopicPartition[][]> {
  const phases = new Map(topics.map((topic) => [topic, topicPolicy(topic.name).cutPhase]))
  await forEachConcurrently(topics, CONCURRENCY, (topic) =>
    availability.attempt({ topic: topic.name, partition: 0 }, async () => {
      try {
        if (await isCustomSchemaTopic(kafka, topic)) phases.set(topic, 'schemas')
      } catch (error) {
        // The copy reports damaged batches, with advice, and handles a log that was just truncated or recreated.
        if (!hasCode(error, 'CORRUPT_MESSAGE') && !hasCode(error, 'OFFSET_OUT_OF_RANGE')) throw error
      }
    }),
  )
  return CUT_PHASES.map((phase) => topics.flatMap((topic) => (phases.get(topic) === phase ? topic.partitions : [])))
}

/** A registry's topic can have any name, so it is recognized by the keys of its first records. */
async function isCustomSchemaTopic(kafka: Kafka, { name, configs, partitions }: SourceTopic): Promise<boolean> {
  if (topicPolicy(name).owner !== null || partitions.length !== 1 || configs['cleanup.policy'] !== 'compact') {
    return false
  }
  const [range] = await kafka.admin().offsets.ranges(name)
  for await (const records of readCommitted(kafka, range!, { skipsOversized: true })) {
    if (records.length > 0) return records.some(({ key }) => REGISTRY_KEY_PATTERN.test(String(key)))
  }
  return false
}
