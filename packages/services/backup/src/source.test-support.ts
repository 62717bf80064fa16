import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { onTestFinished } from 'vitest'

/** Starts a broker for the current test and returns its client. Every topic has one partition. */
export async function startSource(topics: readonly string[]): Promise<Kafka> {
  const cluster = await startKafka({
    topics,
    config: { 'num.partitions': 1, 'remote.log.storage.system.enable': false, 'offsets.topic.num.partitions': 1 },
  })
  onTestFinished(() => cluster.stop())
  const kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  onTestFinished(() => kafka.close())
  return kafka
}
