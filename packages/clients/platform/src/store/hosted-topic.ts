import { type Kafka, KafkaError, type NewTopic } from '@ottla/client'

/** The largest `max.message.bytes` that Amazon MSK Serverless and Confluent Cloud's smaller clusters allow. */
const HOSTED_MAX_MESSAGE_BYTES = 8 * 1024 * 1024

/**
 * Creates one of Ottla's own topics. If a managed service refuses it, tries a smaller message size, and then no segment
 * configs, which only make old records leave the disk sooner. Configs that protect records are never given up.
 */
export async function createHostedTopic(kafka: Kafka, topic: NewTopic): Promise<void> {
  try {
    await kafka.admin().topics.create(topic)
  } catch (error) {
    if (!(error instanceof KafkaError) || !['POLICY_VIOLATION', 'INVALID_CONFIG'].includes(error.code)) throw error
    const isTooLarge = Number(topic.configs?.['max.message.bytes']) > HOSTED_MAX_MESSAGE_BYTES
    const all = Object.entries(topic.configs ?? {})
    const kept = all.filter(([key]) => !key.startsWith('segment.'))
    if (!isTooLarge && kept.length === all.length) throw error
    const message = `creating a topic ${isTooLarge ? 'with a message limit of 8 MiB' : 'without its segment configs'}`
    kafka.engine.world.logger.log('warn', message, { topic: topic.name, reason: error.message })
    const smaller = { ...topic.configs, 'max.message.bytes': String(HOSTED_MAX_MESSAGE_BYTES) }
    await createHostedTopic(kafka, { ...topic, configs: isTooLarge ? smaller : Object.fromEntries(kept) })
  }
}
