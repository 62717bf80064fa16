// Brings topics into the state that they would have after their retention time.
import { type ConsumerRecord, type Kafka, readRanges } from '@ottla/client'
import { until } from '../harness/process.ts'
import type { Platform } from './platform.ts'

/** Each topic keeps its own cleanup policy. */
const SHORT_RETENTION = {
  'retention.ms': '1',
  'segment.ms': '100',
  'max.compaction.lag.ms': '100',
  'min.cleanable.dirty.ratio': '0',
}

/**
 * Resolves when no expired or old records remain, and the topics have their previous configs again. Tombstones stay,
 * because the cleaner removes them in a second pass, which needs new records.
 */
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
  const [config] = await kafka.admin().configs.describe({ type: 'topic', name: topic }, { keys: ['cleanup.policy'] })
  const keys = await recordsByKey(kafka, topic)
  return config!.entries[0]!.value === 'compact' ? keys.every((records) => records.length === 1) : keys.length === 0
}

/** The number of records that remain once all tombstones have expired. */
export async function countLiveKeys(kafka: Kafka, topic: string): Promise<number> {
  return (await recordsByKey(kafka, topic)).filter((records) => records.at(-1)!.value !== null).length
}

/** Groups records as compaction does: by partition and key bytes. */
async function recordsByKey(kafka: Kafka, topic: string): Promise<readonly ConsumerRecord[][]> {
  const records: ConsumerRecord[] = []
  await readRanges(kafka, await kafka.admin().offsets.ranges(topic), async (batch) => {
    records.push(...batch)
    return null
  })
  return [...Map.groupBy(records, ({ partition, key }) => `${partition} ${key?.toString('hex')}`).values()]
}
