/** Routes and redrives dead letters. Headers can be forged, so they never select an arbitrary target topic. */

import { sleep } from '@ottla/base'
import { isControlTopic } from '@ottla/base/system-topics'
import { type OffsetRange, Offsets } from '../admin/offsets.ts'
import type { AdminCallOptions } from '../admin/partial.ts'
import { requireSync } from '../callbacks.ts'
import type { Engine } from '../engine/engine.ts'
import { fetchControlResources } from '../engine/security-context.ts'
import { KafkaError } from '../errors.ts'
import { type ProducerRecord, sizeOfRecord } from '../producer/record.ts'
import { HEADER, originalPartitionOf, redriveTopicOf, STREAMS_HEADER, withoutFailureHeaders } from './headers.ts'
import type { Ledger, OffsetSpan } from './ledger.ts'
import type { DeadLetter, DeadLetterSource } from './read.ts'
import { type Move, RedriveWriter } from './writer.ts'

export interface RedriveOptions extends AdminCallOptions {
  /** Only the dead letters of this group. */
  readonly group?: string
  /** Only the dead letters for which this returns true. The others keep waiting. */
  readonly filter?: (letter: DeadLetter) => boolean
  /**
   * Writes the records to this original topic instead, without the headers about their failure. Then every group of
   * that topic gets them again: `groupsOf` names these. Records that came from another topic are skipped. A
   * control topic is rejected. A record with a key returns to its original partition, if a header names it.
   */
  readonly toOriginal?: string
  /** The maximum number of records per second. Default: no limit. */
  readonly perSecond?: number
  /** Returns what a redrive would do, and writes nothing. */
  readonly dryRun?: boolean
  /** Called after each transaction, with the result so far. */
  readonly onProgress?: (result: RedriveResult) => unknown
  /** @internal Only records the dead letters as redriven, because their originals are processed again. */
  readonly marksOnly?: boolean
  /** @internal */
  readonly source?: DeadLetterSource
}

export interface RedriveResult {
  /** The number of records that this call has redriven. */
  readonly redriven: number
  /** The destinations. `group` is null for an original topic. */
  readonly targets: readonly { readonly topic: string; readonly group: string | null; readonly records: number }[]
  /** The records that cannot be redriven in this way. They keep waiting. `reason` says what to do. */
  readonly skipped: readonly { readonly reason: string; readonly records: number }[]
}

const MAX_TRANSACTION_RECORDS = 500
const MAX_TRANSACTION_BYTES = 4 * 1024 * 1024
/** Forged headers can name any number of groups. */
const MAX_REASONS = 20
const TO_ORIGINAL_ADVICE = 'They can only be written to their original topic, where every group receives them again'

export async function redrive(
  engine: Engine,
  topic: string,
  ledger: Ledger,
  options: RedriveOptions & { readonly source: DeadLetterSource; readonly call: AdminCallOptions },
): Promise<RedriveResult> {
  const { toOriginal, perSecond = Infinity, dryRun = false, call } = options
  if (!(perSecond > 0)) throw new KafkaError('INVALID_ARGUMENT', '`perSecond` must be greater than 0')
  // Tools suggest the topic from the headers, and any writer of the dead letter topic can forge those.
  if (toOriginal !== undefined && isControlTopic(toOriginal, await fetchControlResources(engine))) {
    const message = `cannot redrive: "${toOriginal}" is a control topic, so dead letters that name it as their origin may be forged`
    throw new KafkaError('INVALID_ARGUMENT', message, { topic: toOriginal })
  }
  const logRanges = await new Offsets(engine).ranges(topic, call)
  const topics = new Map((await engine.allTopics(call)).map(({ name, partitions }) => [name, partitions.length]))
  if (toOriginal !== undefined && (!topics.has(toOriginal) || toOriginal === topic)) {
    const code = toOriginal === topic ? 'INVALID_ARGUMENT' : 'UNKNOWN_TOPIC_OR_PARTITION'
    throw new KafkaError(code, `original topic "${toOriginal}" does not exist`, { topic: toOriginal })
  }
  const counts = new RedriveCounts(toOriginal === undefined)
  const size = Math.max(1, Math.min(MAX_TRANSACTION_RECORDS, Math.round(perSecond / 5)))
  await using writer = new RedriveWriter(engine, ledger, logRanges, call)
  for (const range of logRanges) {
    let moves: Move[] = []
    let bytes = 0
    const flush = async (): Promise<void> => {
      call.signal?.throwIfAborted()
      const committed = dryRun ? moves : await writer.commit(moves)
      for (const { to } of committed) {
        if (to !== null) counts.moved(to.topic)
      }
      await options.onProgress?.(counts.result)
      if (perSecond < Infinity && !dryRun) await sleep(engine.world.clock, (committed.length / perSecond) * 1000)
      moves = []
      bytes = 0
    }
    const [first] = ledger.waitingIn(range)
    if (first === undefined) continue
    for await (const [letter, span] of withSpans({ ...range, from: first.from }, options.source)) {
      if (ledger.has(letter) || !isSelected(letter, options)) continue
      const to = targetOf(letter, topic, options, topics)
      if (typeof to === 'string') {
        counts.skipped(to)
        continue
      }
      moves.push({ partition: letter.partition, offset: letter.offset, span, to })
      bytes += sizeOfTarget(to)
      if (moves.length >= size || bytes >= MAX_TRANSACTION_BYTES) await flush()
    }
    if (moves.length > 0) await flush()
  }
  return counts.result
}

function sizeOfTarget(to: Move['to']): number {
  return to === null ? 0 : sizeOfRecord(to.record)
}

function isSelected(letter: DeadLetter, { group, filter }: RedriveOptions): boolean {
  return (
    (group === undefined || letter.group === group) && (filter === undefined || requireSync('filter', filter(letter)))
  )
}

/** Yields each record with the offsets up to the next one, so the spans of all records cover the whole range. */
async function* withSpans(
  range: OffsetRange,
  source: DeadLetterSource,
): AsyncGenerator<readonly [DeadLetter, OffsetSpan]> {
  let last: DeadLetter | null = null
  let { from } = range
  for await (const letters of source(range)) {
    for (const letter of letters) {
      if (last !== null) {
        yield [last, [from, letter.offset]]
        from = letter.offset
      }
      last = letter
    }
  }
  if (last !== null) yield [last, [from, range.to]]
}

/** Returns the reason if the record has no target. `topics` holds the partition count of each topic. */
function targetOf(
  letter: DeadLetter,
  from: string,
  { toOriginal, marksOnly }: RedriveOptions,
  topics: ReadonlyMap<string, number>,
): Move['to'] | string {
  if (marksOnly === true) return null
  const { group, origin, headers, problem } = letter
  if (problem !== undefined) return problem
  if (toOriginal !== undefined) {
    if (origin !== null && origin !== toOriginal) return `They originate from another topic, ${quoted(origin)}`
    if (group !== null && letter.key === null && letter.value === null) {
      return 'They have no key and no value. A share group copies these only with errors.deadletterqueue.copy.record.enable=true'
    }
    const record = recordOf(letter, withoutFailureHeaders(headers))
    if (letter.key === null) return { topic: toOriginal, record }
    // The topic's producers may use another partitioner, and a key in two partitions escapes ordering and compaction.
    const original = origin === null ? null : originalPartitionOf(headers)
    const partition = original !== null && original < topics.get(toOriginal)! ? original : undefined
    return { topic: toOriginal, record: partition === undefined ? record : { ...record, partition } }
  }
  if (group === null) {
    return `They name no group, like the dead letters of Connect, Spring and Java's Kafka Streams. ${TO_ORIGINAL_ADVICE}`
  }
  const streamsProblem = headers.find(({ key }) => key === STREAMS_HEADER.problem)?.value
  if (streamsProblem) {
    const reason = Buffer.from(streamsProblem.subarray(0, 200)).toString()
    return `Streams cannot resume them, because ${reason}. From their original topic, earlier steps would process them again`
  }
  const topic = redriveTopicOf(group)
  if (!topics.has(topic)) {
    return (
      `Topic ${quoted(topic)} is missing, or this user is not authorized to describe it. A consumer with \`retry.deadLetterTopic\` ` +
      `creates and reads it, but share groups and other clients do not. ${TO_ORIGINAL_ADVICE}`
    )
  }
  const own = headers.filter(({ key }) => key !== HEADER.redrivenFrom)
  return { topic, record: recordOf(letter, [...own, { key: HEADER.redrivenFrom, value: Buffer.from(from) }]) }
}

function recordOf({ key, value }: DeadLetter, list: DeadLetter['headers']): ProducerRecord {
  // An object without a prototype allows all names, also `__proto__`.
  const headers = Object.create(null) as Record<string, (Uint8Array | null)[]>
  for (const header of list) (headers[header.key] ??= []).push(header.value)
  return { key, value, headers }
}

function quoted(name: string): string {
  return JSON.stringify(name.slice(0, 249))
}

class RedriveCounts {
  readonly #isToGroups: boolean
  readonly #targets = new Map<string, number>()
  readonly #reasons = new Map<string, number>()

  constructor(isToGroups: boolean) {
    this.#isToGroups = isToGroups
  }

  moved(topic: string): void {
    this.#targets.set(topic, (this.#targets.get(topic) ?? 0) + 1)
  }

  skipped(cause: string): void {
    const reason =
      this.#reasons.has(cause) || this.#reasons.size < MAX_REASONS ? cause : 'They were skipped for other reasons'
    this.#reasons.set(reason, (this.#reasons.get(reason) ?? 0) + 1)
  }

  get result(): RedriveResult {
    const targets = Array.from(this.#targets, ([topic, records]) => {
      return { topic, group: this.#isToGroups ? topic.slice(0, -redriveTopicOf('').length) : null, records }
    })
    const skipped = Array.from(this.#reasons, ([reason, records]) => ({ reason, records }))
    return { redriven: targets.reduce((sum, { records }) => sum + records, 0), targets, skipped }
  }
}
