import type { Timer } from '@ottla/base'
import type { TopicPartition } from '../engine/call-leaders.ts'
import { KafkaError } from '../errors.ts'
import type { Kafka } from '../kafka.ts'
import type { Consumer } from './consumer.ts'
import type { FetchOptions, PositionReset } from './options.ts'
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
  /** For endless ranges that cover whole topics: also reads the partitions that are added later, from their start. */
  readonly includesNewPartitions?: boolean
  /** Makes an endless range fail if its log is truncated or recreated. A bounded range always does. */
  readonly requiresSameLog?: boolean
}

/**
 * Reads parts of partitions without a group. Calls `each` with records of one partition at a time, in order. To stop,
 * `each` resolves to a record. Resolves when all ranges are read, when `each` stops, or when the signal aborts.
 */
export async function readRanges(
  kafka: Kafka,
  ranges: readonly PartitionRange[],
  each: (records: readonly ConsumerRecord[]) => Promise<ConsumerRecord | null>,
  { signal, includesNewPartitions = false, requiresSameLog = false, ...options }: ReadOptions = {},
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
    onPositionReset: (reset) => {
      const range = unfinished.get(`${reset.topic}/${reset.partition}`)
      if (range !== undefined && (range.to !== null || requiresSameLog)) requireSameLog(reset)
      options.onPositionReset?.(reset)
    },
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
  const stopWatching = includesNewPartitions ? watchNewPartitions(kafka, consumer, unfinished) : null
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
    stopWatching?.()
  }
}

function requireSameLog({ topic, partition, offset, reason }: PositionReset): void {
  // Retention has only shortened the same log.
  if (reason === 'out-of-range') return
  const code = reason === 'recreated' ? 'INCONSISTENT_TOPIC_ID' : 'OFFSET_OUT_OF_RANGE'
  const message = `${topic}-${partition} was ${reason} while it was being read at offset ${offset}. Start again to read its current records`
  throw new KafkaError(code, message, { topic, partition })
}

/** Adds an endless range for each new partition, until the returned function is called. */
function watchNewPartitions({ engine }: Kafka, consumer: Consumer, ranges: Map<string, PartitionRange>): () => void {
  const topics = new Set([...ranges.values()].filter(({ to }) => to === null).map(({ topic }) => topic))
  const addMissing = (): void => {
    const added: PartitionRange[] = []
    for (const topic of topics) {
      for (const { index: partition } of engine.metadata.topic(topic)?.partitions ?? [])
        if (!ranges.has(`${topic}/${partition}`)) added.push({ topic, partition, from: 0, to: null })
    }
    for (const range of added) ranges.set(`${range.topic}/${range.partition}`, range)
    if (added.length > 0) consumer.assign([...consumer.assignment, ...added])
  }
  addMissing()
  return engine.metadata.onChange((change) => {
    if (change === 'refresh') addMissing()
  })
}
