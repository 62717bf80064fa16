import { Offsets } from '../admin/offsets.ts'
import type { ConsumerRecord } from '../consumer/record.ts'
import type { Engine } from '../engine/engine.ts'
import { committedRecords, SMALL_BATCH_LIMITS } from './committed-records.ts'

const MAX_PARTITIONS = 16
const OFFSETS_PER_END = 20
const CALL_OPTIONS = { totalTimeoutMs: 5000, isolation: 'committed' } as const
const DECODING_OPTIONS = { batchLimits: SMALL_BATCH_LIMITS, skipsOversized: true } as const

/** Yields the oldest and the newest committed records of a topic's largest partitions. Throws a KafkaError. */
export async function* sampleTopic(engine: Engine, topic: string): AsyncGenerator<ConsumerRecord> {
  const offsets = new Offsets(engine)
  const starts = new Map(
    (await offsets.list(topic, 'start', CALL_OPTIONS)).map((start) => [start.partition, start.offset]),
  )
  const ranges = (await offsets.list(topic, 'end', CALL_OPTIONS))
    .map(({ partition, offset }) => ({ topic, partition, from: starts.get(partition) ?? offset, to: offset }))
    .sort((a, b) => b.to - b.from - (a.to - a.from))
    .slice(0, MAX_PARTITIONS)
    .flatMap((range) => [
      { ...range, to: Math.min(range.from + OFFSETS_PER_END, range.to) },
      { ...range, from: Math.max(range.from + OFFSETS_PER_END, range.to - OFFSETS_PER_END) },
    ])
  for (const range of ranges) {
    for await (const records of committedRecords(engine, range, CALL_OPTIONS, DECODING_OPTIONS)) {
      for (const record of records) {
        yield record
        // The caller decodes each record, possibly in a process that several users share.
        await new Promise<void>((resolve) => engine.world.clock.defer(resolve))
      }
    }
  }
}
