import { forEachConcurrently } from '@ottla/base'
import { CUT_PHASES, topicPolicy } from '@ottla/base/system-topics'
import type { Kafka, TopicPartition } from '@ottla/client'
import { committedRecords, currentRanges } from '@ottla/client/internal'
import { hasCode } from '../archive.ts'
import type { SourceTopic } from '../source.ts'
import { CONCURRENCY } from '../work.ts'

/** Matches the keys with which the topic of a Schema Registry begins. */
const REGISTRY_KEY = /"keytype"\s*:\s*"(SCHEMA|CONFIG|MODE|NOOP)"/

/** Groups the partitions in the order in which a cut must read their end offsets. */
export async function cutOrder(kafka: Kafka, topics: readonly SourceTopic[]): Promise<TopicPartition[][]> {
  const phases = new Map(topics.map((topic) => [topic, topicPolicy(topic.name).cutPhase]))
  await forEachConcurrently(topics, CONCURRENCY, async (topic) => {
    try {
      if (await isCustomSchemaTopic(kafka, topic)) phases.set(topic, 'schemas')
    } catch (error) {
      // The copy reports damaged batches, with advice.
      if (!hasCode(error, 'CORRUPT_MESSAGE')) throw error
    }
  })
  return CUT_PHASES.map((phase) => topics.flatMap((topic) => (phases.get(topic) === phase ? topic.partitions : [])))
}

/** A registry's topic can have any name, so it is recognized by the keys of its first records. */
async function isCustomSchemaTopic({ engine }: Kafka, { name, configs, partitions }: SourceTopic): Promise<boolean> {
  if (topicPolicy(name).owner !== null || partitions.length !== 1 || configs['cleanup.policy'] !== 'compact')
    return false
  const [range] = await currentRanges(engine, name, {})
  for await (const records of committedRecords(engine, range!, {}, { skipsOversized: true })) {
    if (records.length > 0) return records.some(({ key }) => REGISTRY_KEY.test(String(key)))
  }
  return false
}
