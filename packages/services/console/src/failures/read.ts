/**
 * Reads the committed records of a dead letter topic. The search thread decodes them, so that a broker in the same
 * process does not wait.
 */
import { sleep } from '@ottla/base'
import { type Kafka, KafkaError } from '@ottla/client'
import { type FetchedBatches, fetchBatches } from '@ottla/client/internal'
import { nextBatch } from '@ottla/protocol'
import { ApiError, type Call } from '../http/route.ts'
import type { DeadLetterJob, FoundDeadLetters } from '../search/dead-letters.ts'

export type ReadTools = Pick<Call, 'kafka' | 'thread' | 'searchLimit' | 'clock' | 'signal'>

/** Offsets from `from` on and before `to`. */
export interface Range {
  readonly topic: string
  readonly partition: number
  readonly from: number
  readonly to: number
}

const READ_BYTES = 512 * 1024
const PAUSE_MS = 200
const LANE = 'console-records'
const NO_SEARCH = { filter: '', columns: [], isWhole: false, isCommitted: true } as const

/** All records that the topic has now, up to the first open transaction. */
export async function rangesNow(kafka: Kafka, topic: string): Promise<Range[]> {
  const { offsets } = kafka.admin()
  const [starts, ends] = await Promise.all([
    offsets.list(topic, 'start'),
    offsets.list(topic, 'end', { isolation: 'committed' }),
  ])
  return ends.map(({ partition, offset: to }) => {
    const from = starts.find((one) => one.partition === partition)!.offset
    return { topic, partition, from, to }
  })
}

/** Ends only after the last record of the ranges. Throws at a damaged batch, and when the signal aborts. */
export async function* readDeadLetters(
  tools: ReadTools,
  ranges: readonly Range[],
  deadLetters: DeadLetterJob,
): AsyncGenerator<FoundDeadLetters> {
  for (const { topic, partition, from: first, to } of ranges) {
    for (let from = first; from < to; ) {
      const fetched = await committedAt(tools, { topic, partition, from, to })
      if (typeof fetched === 'number') {
        from = fetched
        continue
      }
      const { bytes, aborted: outcomes } = fetched
      const result = await tools.thread.run({ ...NO_SEARCH, bytes, outcomes, topic, partition, from, to, deadLetters })
      const [damaged] = result.records
      if (damaged !== undefined) {
        const message = `The record ${partition}:${damaged.offset} of ${topic} is damaged: ${damaged.problem!}`
        throw new ApiError(422, 'CORRUPT_MESSAGE', message)
      }
      yield result.deadLetters!
      from = result.next!
    }
  }
}

/** Resolves to at least one batch, or to the offset for the next try. */
async function committedAt(
  { kafka, searchLimit, clock, signal }: ReadTools,
  range: Range,
): Promise<FetchedBatches | number> {
  const { topic, partition, from, to } = range
  let fetched: FetchedBatches
  try {
    const options = { isCommitted: true, lane: LANE, signal }
    fetched = await searchLimit.read(
      () => fetchBatches(kafka.engine, { topic, partition }, from, READ_BYTES, options),
      signal,
    )
  } catch (error) {
    if (!(error instanceof KafkaError) || error.code !== 'OFFSET_OUT_OF_RANGE') throw error
    // Retention may have deleted the oldest records in the meantime.
    const [start] = await kafka.admin().offsets.list({ topic, partition }, 'start', { signal })
    if (start!.offset <= from) throw error
    return start!.offset
  }
  if (nextBatch(fetched.bytes, 0) > 0) return fetched
  // Compaction has removed the last records.
  if (fetched.end >= to) return to
  // A new leader does not know yet that the rest is committed.
  await sleep(clock, PAUSE_MS)
  return from
}
