// Brings topics into the state that they would have after their retention time.
import { type ConsumerRecord, type Kafka, readRanges } from '@ottla/client'
import { until } from '../harness/process.ts'
import type { Platform } from './platform.ts'

/** Each topic keeps its own cleanup policy. */
const SHORT_RETENTION = {
  'retention.ms': '1',
  'segment.ms': '100',
  'max.compaction.lag.ms': '100',
  'delete.retention.ms': '0',
  'min.cleanable.dirty.ratio': '0',
}

/** Resolves when no tombstones or superseded records remain, and the topics have their previous configs again. */
export async function passRetention({ kafka }: Platform, topics: readonly string[]): Promise<void> {
  const { configs } = kafka.admin()
  for (const topic of topics) await configs.change({ type: 'topic', name: topic }, { set: SHORT_RETENTION })
  for (const topic of topics) {
    await until(`${topic} is cleaned`, 120_000, async () => (await isClean(kafka, topic)) || undefined)
  }
  for (const topic of topics) {
    await configs.change({ type: 'topic', name: topic }, { reset: Object.keys(SHORT_RETENTION) })
  }
}

async function isClean(kafka: Kafka, topic: string): Promise<boolean> {
  const records: ConsumerRecord[] = []
  await readRanges(kafka, await kafka.admin().offsets.ranges(topic), async (batch) => {
    records.push(...batch)
    return null
  })
  const liveKeys = records
    .filter(({ value }) => value !== null)
    .map(({ partition, key }) => `${partition} ${key?.toString('hex')}`)
  return new Set(liveKeys).size === records.length
}
