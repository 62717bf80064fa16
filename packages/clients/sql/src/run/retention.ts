import { KafkaError } from '@ottla/client'
import { describeTopicConfigs } from '../catalog/topic-inspector.ts'
import type { Environment } from './environment.ts'

/**
 * Results carry their event time, so a broker can delete those of old events as soon as they are written. Returns a
 * function that receives each result's timestamp, and reports the first that is affected.
 */
export async function createRetentionCheck(
  topic: string,
  { kafka, onProblem }: Environment,
): Promise<(timestamp: number) => void> {
  const configs = await describeTopicConfigs(topic, { kafka }).catch((error: unknown) => {
    // Writing to a topic does not require the permission to describe its configuration.
    if (error instanceof KafkaError) return null
    throw error
  })
  const retentionMs = Number(configs?.['retention.ms'] ?? -1)
  let isChecking =
    retentionMs >= 0 &&
    configs?.['cleanup.policy']?.includes('delete') === true &&
    configs['message.timestamp.type'] !== 'LogAppendTime'
  return (timestamp) => {
    if (!isChecking || timestamp >= kafka.engine.world.clock.now() - retentionMs) return
    isChecking = false
    onProblem(
      `a result from ${new Date(timestamp).toISOString()} is older than retention.ms of ${topic}, so the broker may delete it within minutes. Raise that setting, or create the topic "with (retention_ms = -1)"`,
    )
  }
}
