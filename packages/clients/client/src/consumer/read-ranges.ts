import type { Timer } from '@ottla/base'
import type { TopicPartition } from '../engine/call-leaders.ts'
import type { Kafka } from '../kafka.ts'
import type { FetchOptions } from './options.ts'
import type { ConsumerRecord } from './record.ts'

/** How often to check for completion. A range that ends in a transaction marker or gap delivers no final batch. */
const POLL_INTERVAL_MS = 50

/** `to` is exclusive. If it is null, reading never ends. */
export interface PartitionRange extends TopicPartition {
  readonly from: number
  readonly to: number | null
}

export interface ReadOptions extends FetchOptions {
  readonly signal?: AbortSignal
}

/**
 * Reads parts of partitions without a group. Calls `each` with records of one partition at a time, in order. To stop,
 * `each` resolves to a record. Resolves when all ranges are read, when `each` stops, or when the signal aborts.
 */
export async function readRanges(
  kafka: Kafka,
  ranges: readonly PartitionRange[],
  each: (records: readonly ConsumerRecord[]) => Promise<ConsumerRecord | null>,
  { signal, ...options }: ReadOptions = {},
): Promise<void> {
  const unfinished = new Map(
    ranges
      .filter(({ from, to }) => to === null || from < to)
      .map((range) => [`${range.topic}/${range.partition}`, range]),
  )
  if (unfinished.size === 0) return
  await using consumer = kafka.consumer({
    ...options,
    isTraced: false,
    autoOffsetReset: 'earliest',
    ...(signal && { signal }),
  })
  consumer.assign(Array.from(unfinished.values(), ({ topic, partition, from }) => ({ topic, partition, offset: from })))
  const { clock } = kafka.engine.world
  let busy = false
  const finish = (key: string): void => {
    unfinished.delete(key)
    if (unfinished.size === 0) consumer.stop()
  }
  const scheduleCompletionCheck = (): Timer =>
    clock.schedule(POLL_INTERVAL_MS, () => {
      timer = scheduleCompletionCheck()
      if (busy) return
      for (const [key, range] of unfinished) {
        if (range.to !== null && (consumer.position(range) ?? -1) >= range.to) finish(key)
      }
    })
  let timer = scheduleCompletionCheck()
  try {
    await consumer.run({
      eachBatch: async ({ records }) => {
        busy = true
        const { topic, partition } = records[0]!
        const key = `${topic}/${partition}`
        const range = unfinished.get(key)
        if (range !== undefined) {
          const { to } = range
          const inRange = to === null ? records : records.filter(({ offset }) => offset < to)
          if (inRange.length > 0 && (await each(inRange)) !== null) consumer.stop()
          else if (to !== null && records.at(-1)!.offset >= to - 1) finish(key)
        }
        busy = false
      },
    })
  } finally {
    timer.cancel()
  }
}
