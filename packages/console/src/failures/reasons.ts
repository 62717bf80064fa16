/** Why the records of a dead letter topic have failed. */
import { type ConsumerRecord, type Kafka, type PartitionRange, readRanges } from '@ottla/client'
import type { FailureReason, Failures } from '../record-types.ts'
import { MAX_HEADERS } from '../search/each-record.ts'
import { failureOf, kindOf } from './headers.ts'

const READ = { isolationLevel: 'read_committed', maxHeaders: MAX_HEADERS } as const

/** All records that the topic has now. */
export async function rangesNow(kafka: Kafka, topic: string): Promise<PartitionRange[]> {
  const { offsets } = kafka.admin()
  const [starts, ends] = await Promise.all([offsets.list(topic, 'start'), offsets.list(topic, 'end')])
  return ends.map(({ partition, offset: to }) => {
    const from = starts.find((one) => one.partition === partition)!.offset
    return { topic, partition, from, to }
  })
}

export async function failuresOf(kafka: Kafka, topic: string, signal: AbortSignal): Promise<Failures> {
  const reasons = new Map<string, FailureReason>()
  const ranges = await rangesNow(kafka, topic)
  await readEach(kafka, ranges, signal, async (records) => {
    for (const { headers, timestamp } of records) {
      const failure = failureOf(headers)
      const { origin } = failure
      const reason = kindOf(failure)
      const name = JSON.stringify([origin, reason])
      const { records: before = 0, newest = 0 } = reasons.get(name) ?? {}
      reasons.set(name, { origin, reason, records: before + 1, newest: Math.max(newest, timestamp) })
    }
  })
  return { reasons: [...reasons.values()].sort((a, b) => b.records - a.records) }
}

export async function readEach(
  kafka: Kafka,
  ranges: readonly PartitionRange[],
  signal: AbortSignal,
  each: (records: readonly ConsumerRecord[]) => Promise<void>,
): Promise<void> {
  await readRanges(
    kafka,
    ranges,
    async (records) => {
      await each(records)
      return null
    },
    { ...READ, signal },
  )
}
