import { type Kafka, KafkaError, partial } from '@ottla/client'

/**
 * Resolves to the broker's explanation if a restore or a mirror is filling this compacted state topic, or else to null.
 * Its owner must not start until then, because the offsets of its groups arrive last. Only a write reveals this to a
 * user without permissions on the cluster, so it deletes a key that is never used. Rejects with a KafkaError.
 */
export async function readOnlyReason(kafka: Kafka, topic: string): Promise<string | null> {
  const { failed } = await partial(kafka.admin().topics.describe(topic))
  if (failed.get(topic)?.code === 'UNKNOWN_TOPIC_OR_PARTITION') return null
  // A new idempotent producer can violate a policy too.
  await using producer = kafka.producer({ traced: 'none', idempotent: false, allowAutoTopicCreation: false })
  try {
    await producer.send(topic, { key: 'ottla-probe', value: null, partition: 0 })
    return null
  } catch (error) {
    if (error instanceof KafkaError && error.code === 'POLICY_VIOLATION') return error.message
    throw error
  }
}
