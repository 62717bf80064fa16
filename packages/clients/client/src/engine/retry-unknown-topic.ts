import { sleep } from '@ottla/base'
import { KafkaError } from '../errors.ts'
import type { Engine } from './engine.ts'

const NEW_TOPIC_RETRIES = 100
const NEW_TOPIC_RETRY_MS = 100

/** Retries a request about a topic that may be so new that some brokers do not know it yet. */
export async function retryOnUnknownTopic<T>(engine: Engine, request: () => Promise<T>): Promise<T> {
  for (let triesLeft = NEW_TOPIC_RETRIES; ; triesLeft--) {
    try {
      return await request()
    } catch (error) {
      const isNew = error instanceof KafkaError && error.code === 'UNKNOWN_TOPIC_OR_PARTITION'
      if (!isNew || triesLeft === 0) throw error
      await sleep(engine.world.clock, NEW_TOPIC_RETRY_MS)
    }
  }
}
