import { sleep } from '@ottla/base'
import { type Kafka, KafkaError } from '@ottla/client'
import { maxReplicationFactor } from '@ottla/protocol'

const BROKER_WAIT_TIMEOUT_MS = 30_000
const POLL_INTERVAL_MS = 500

/**
 * Returns `desired`, capped at the size of the cluster. A cluster with fewer brokers than its
 * `default.replication.factor` is still forming, and a topic sized for it would lack replicas for good. This waits for
 * the other brokers, and throws INVALID_REPLICATION_FACTOR if they do not register in time.
 */
export async function cappedReplicationFactor(kafka: Kafka, topic: string, desired: number): Promise<number> {
  const { clock, logger } = kafka.engine.world
  const deadline = clock.monotonic() + BROKER_WAIT_TIMEOUT_MS
  for (let isFirst = true; ; isFirst = false) {
    const maxFactor = maxReplicationFactor((await kafka.admin().cluster.describe()).brokers)
    if (maxFactor >= desired) return desired
    const defaultFactor = await probeDefaultFactor(kafka, topic)
    // The controller may already know more brokers than the broker that described the cluster.
    if (defaultFactor !== 'too few brokers') return Math.min(desired, Math.max(maxFactor, defaultFactor))
    if (clock.monotonic() >= deadline) {
      throw new KafkaError(
        'INVALID_REPLICATION_FACTOR',
        `Cannot create ${topic}, because the cluster has fewer brokers or machines than its default.replication.factor. Start the other brokers, lower that setting, or create the topic yourself`,
      )
    }
    if (isFirst) logger.log('warn', 'waiting for more brokers before creating a topic', { topic })
    await sleep(clock, POLL_INTERVAL_MS)
  }
}

/** Validates a creation, because reading the setting needs DESCRIBE_CONFIGS on the cluster. -1 if it is unknown. */
async function probeDefaultFactor(kafka: Kafka, name: string): Promise<number | 'too few brokers'> {
  try {
    const [validated] = await kafka.admin().topics.create({ name, partitions: 1 }, { validateOnly: true })
    return validated!.replicationFactor
  } catch (error) {
    if (!(error instanceof KafkaError) || error.retriable) throw error
    // The real creation reports any other refusal, such as an existing topic.
    return error.code === 'INVALID_REPLICATION_FACTOR' ? 'too few brokers' : -1
  }
}
