import { Offsets } from '../admin/offsets.ts'
import type { ConsumerRecord } from '../consumer/record.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import type { Engine } from '../engine/engine.ts'
import { committedRecords, SMALL_BATCH_LIMITS } from './committed-records.ts'

const MAX_PARTITIONS = 16
const RECORDS_PER_END = 20
const CALL_OPTIONS = { totalTimeoutMs: 5000, isolation: 'committed' } as const
const DECODING_OPTIONS = { batchLimits: SMALL_BATCH_LIMITS, skipsOversized: true } as const

/**
 * Yields the oldest and the newest committed records of the largest partitions of one topic. They are evidence for
 * reporting a problem, and must not choose a format or a partition. Throws a KafkaError.
 */
export async function* sampleTopic(
  engine: Engine,
  source: string | readonly TopicPartition[],
): AsyncGenerator<ConsumerRecord> {
  const offsets = new Offsets(engine)
  const starts = new Map(
    (await offsets.list(source, 'start', CALL_OPTIONS)).map((start) => [start.partition, start.offset]),
  )
  const ranges = (await offsets.list(source, 'end', CALL_OPTIONS))
    .map(({ topic, partition, offset }) => ({ topic, partition, from: starts.get(partition) ?? offset, to: offset }))
    .sort((a, b) => b.to - b.from - (a.to - a.from))
    .slice(0, MAX_PARTITIONS)
    .flatMap((range) => {
      // Compaction leaves gaps, so the oldest records can be anywhere before the newest.
      const newest = Math.max(range.from, range.to - RECORDS_PER_END)
      return [
        { ...range, to: newest },
        { ...range, from: newest },
      ]
    })
  for (const range of ranges) {
    let left = RECORDS_PER_END
    for await (const records of committedRecords(engine, range, CALL_OPTIONS, DECODING_OPTIONS)) {
      for (const record of records.slice(0, left)) {
        yield record
        // The caller decodes each record, possibly in a process that several users share.
        await new Promise<void>((resolve) => engine.world.clock.defer(resolve))
      }
      left -= records.length
      if (left <= 0) break
    }
  }
}
