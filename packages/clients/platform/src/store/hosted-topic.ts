import { TABLE_TOMBSTONE_RETENTION_MS } from '@ottla/base/system-topics'
import { type Kafka, KafkaError, type NewTopic } from '@ottla/client'

/** The largest `max.message.bytes` that Amazon MSK Serverless and Confluent Cloud's smaller clusters allow. */
const HOSTED_MAX_MESSAGE_BYTES = 8 * 1024 * 1024

/**
 * Creates one of Ottla's own topics. If a managed service refuses it, tries a smaller message size, and then none of
 * the configs that MSK Serverless fixes: those of segments, which only make old records leave the disk sooner, and our
 * longer retention of tombstones, since a copy resyncs if it has missed some. Other configs are never given up.
 */
export async function createHostedTopic(kafka: Kafka, topic: NewTopic): Promise<void> {
  try {
    await kafka.admin().topics.create(topic)
  } catch (error) {
    if (!(error instanceof KafkaError) || !['POLICY_VIOLATION', 'INVALID_CONFIG'].includes(error.code)) throw error
    const isTooLarge = Number(topic.configs?.['max.message.bytes']) > HOSTED_MAX_MESSAGE_BYTES
    const all = Object.entries(topic.configs ?? {})
    const kept = all.filter(
      ([key, value]) =>
        !key.startsWith('segment.') &&
        !(key === 'delete.retention.ms' && Number(value) === TABLE_TOMBSTONE_RETENTION_MS),
    )
    if (!isTooLarge && kept.length === all.length) throw error
    const message = `creating a topic ${isTooLarge ? 'with a message limit of 8 MiB' : 'without its segment and tombstone configs'}`
    kafka.engine.world.logger.log('warn', message, { topic: topic.name, reason: error.message })
    const smaller = { ...topic.configs, 'max.message.bytes': String(HOSTED_MAX_MESSAGE_BYTES) }
    await createHostedTopic(kafka, { ...topic, configs: isTooLarge ? smaller : Object.fromEntries(kept) })
  }
}
