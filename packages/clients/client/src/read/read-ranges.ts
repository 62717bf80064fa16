import type { Timer, Uuid } from '@ottla/base'
import { partial } from '../admin/partial.ts'
import type { Consumer } from '../consumer/consumer.ts'
import type { FetchOptions } from '../consumer/options.ts'
import type { ConsumerRecord } from '../consumer/record.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import type { Kafka } from '../kafka.ts'
import { SameLogGuard } from './same-log-guard.ts'

/** How often to check for completion. A range that ends in a transaction marker or gap delivers no final batch. */
const POLL_INTERVAL_MS = 50
const END_CHECK_INTERVAL_MS = 2000

/** `to` is exclusive. If it is null, reading never ends. */
export interface PartitionRange extends TopicPartition {
  readonly from: number
  readonly to: number | null
  /** The log has not reached `to` yet. Otherwise a log that ends before `to` has been truncated, and the read fails. */
  readonly endsInFuture?: boolean
  /**
   * For a range that continues an earlier read: a leader epoch in which `from` was valid. The read fails if the log has
   * since been truncated below `from`, even if it has grown again.
   */
  readonly observedEpoch?: number
  /** For such a range: the topic that was read before. The read fails if the topic has been recreated since. */
  readonly topicId?: Uuid | undefined
}

export interface ReadOptions extends FetchOptions {
  readonly signal?: AbortSignal
  /** The most records that one call receives. Default: all that are fetched. */
  readonly maxBatchRecords?: number
  /** For endless ranges that cover whole topics: also reads the partitions that are added later, from their start. */
  readonly includesNewPartitions?: boolean
  /** Makes an endless range fail if its log is truncated or recreated. A bounded range always does. */
  readonly requiresSameLog?: boolean
  readonly flowControl?: FlowControl
}

/** Lets a reader that merges partitions hold back those that are ahead. */
export interface FlowControl {
  /** Called after each batch and each finished range. Must leave at least one of the unfinished partitions running. */
  partitionsToPause(unfinished: readonly TopicPartition[]): readonly TopicPartition[]
}

/**
 * Reads parts of partitions without a group. Calls `each` with records of one partition at a time, in order. To stop,
 * `each` resolves to a record. Resolves when all ranges are read, when `each` stops, or when the signal aborts.
 *
 *     await readRanges(kafka, await kafka.admin().offsets.ranges('orders'), async (records) => {
 *       console.log(records.length)
 *       return null
 *     })
 */
export async function readRanges(
  kafka: Kafka,
  ranges: readonly PartitionRange[],
  each: (records: readonly ConsumerRecord[]) => Promise<ConsumerRecord | null>,
  readOptions: ReadOptions = {},
): Promise<void> {
  const { signal, includesNewPartitions, requiresSameLog, maxBatchRecords, flowControl, ...options } = readOptions
  const unfinished = nonEmptyRanges(ranges)
  if (unfinished.size === 0) return
  const guard: SameLogGuard = new SameLogGuard(kafka.engine, () => consumer.stop())
  await using consumer = kafka.consumer({
    ...options,
    // Otherwise the paused partitions could fill the buffer, and the ones that they wait for would never be fetched.
    ...(flowControl && { fetchesWhenFull: true }),
    isTraced: false,
    autoOffsetReset: 'earliest',
    onPositionReset: (reset) => {
      const range = unfinished.get(`${reset.topic}/${reset.partition}`)
      if (range !== undefined && (range.to !== null || requiresSameLog)) guard.onPositionReset(reset)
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
    else applyFlowControl(flowControl, consumer, unfinished)
  }
  const scheduleCompletionCheck = (): Timer =>
    clock.schedule(POLL_INTERVAL_MS, () => {
      timer = scheduleCompletionCheck()
      if (busy) return
      for (const [key, range] of unfinished) {
        const position = consumer.isAssigned(range) ? consumer.position(range) : null
        if (position !== null && guard.checkPosition(range, position) && position >= (range.to ?? Infinity)) finish(key)
      }
    })
  let timer = scheduleCompletionCheck()
  const stopWatching = includesNewPartitions ? watchNewPartitions(kafka, consumer, unfinished) : null
  const stopCheckingEnds = watchLogEnds(kafka, unfinished, guard)
  try {
    await consumer.run({
      maxBatchRecords,
      eachBatch: async ({ records, log }) => {
        busy = true
        const { topic, partition } = records[0]!
        const key = `${topic}/${partition}`
        const range = unfinished.get(key)
        if (range !== undefined && (await guard.checkBatch(range, records[0]!, log))) {
          const { to } = range
          const inRange = to === null ? records : records.filter(({ offset }) => offset < to)
          if (inRange.length > 0 && (await each(inRange)) !== null) consumer.stop()
          else if (to !== null && records.at(-1)!.offset >= to - 1) finish(key)
          else applyFlowControl(flowControl, consumer, unfinished)
        }
        busy = false
      },
    })
  } finally {
    timer.cancel()
    stopWatching?.()
    stopCheckingEnds()
  }
  guard.throwIfTruncated()
}

function nonEmptyRanges(ranges: readonly PartitionRange[]): Map<string, PartitionRange> {
  return new Map(
    ranges
      .filter(({ from, to }) => to === null || from < to)
      .map((range) => [`${range.topic}/${range.partition}`, range]),
  )
}

function applyFlowControl(
  flowControl: FlowControl | undefined,
  consumer: Consumer,
  unfinished: ReadonlyMap<string, PartitionRange>,
): void {
  if (flowControl === undefined) return
  const all = [...unfinished.values()].filter((range) => consumer.isAssigned(range))
  const paused = new Set(flowControl.partitionsToPause(all))
  // A long poll for the finished partitions would delay each one that is resumed.
  const finished = consumer.assignment.filter(({ topic, partition }) => !unfinished.has(`${topic}/${partition}`))
  consumer.pause([...paused, ...finished])
  consumer.resume(all.filter((range) => !paused.has(range)))
}

/**
 * Reports the logs that now end before their range does, until the returned function is called. A consumer does not
 * notice a truncation ahead of its position. The high watermark of a fetch is no evidence either, because it can move
 * back after a clean election, whereas ListOffsets never does (KIP-207).
 */
function watchLogEnds(kafka: Kafka, ranges: ReadonlyMap<string, PartitionRange>, guard: SameLogGuard): () => void {
  const { clock } = kafka.engine.world
  const controller = new AbortController()
  const { signal } = controller
  const check = async (): Promise<void> => {
    const bounded = [...ranges.values()].filter(({ to, endsInFuture }) => to !== null && endsInFuture !== true)
    if (bounded.length === 0) return
    // The consumer reports the errors that matter.
    const ends = await partial(kafka.admin().offsets.list(bounded, 'end', { signal })).catch(() => null)
    if (signal.aborted) return
    for (const end of ends?.succeeded ?? []) {
      if (end.offset < (ranges.get(`${end.topic}/${end.partition}`)?.to ?? -1)) guard.onTruncated(end, end.offset)
    }
    timer = schedule()
  }
  const schedule = (): Timer => clock.schedule(END_CHECK_INTERVAL_MS, () => void check())
  let timer = schedule()
  return () => {
    timer.cancel()
    controller.abort()
  }
}

/** Adds an endless range for each new partition, until the returned function is called. */
function watchNewPartitions({ engine }: Kafka, consumer: Consumer, ranges: Map<string, PartitionRange>): () => void {
  const topics = new Set([...ranges.values()].filter(({ to }) => to === null).map(({ topic }) => topic))
  const addMissing = (): void => {
    const added: PartitionRange[] = []
    for (const topic of topics) {
      for (const { index: partition } of engine.metadata.topic(topic)?.partitions ?? []) {
        if (!ranges.has(`${topic}/${partition}`)) added.push({ topic, partition, from: 0, to: null })
      }
    }
    for (const range of added) ranges.set(`${range.topic}/${range.partition}`, range)
    if (added.length > 0) consumer.assign([...consumer.assignment, ...added])
  }
  addMissing()
  return engine.metadata.onChange((change) => {
    if (change === 'refresh') addMissing()
  })
}
