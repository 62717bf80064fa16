import { untilAborted } from '@ottla/base'
import type { Producer, ProducerRecord } from '@ottla/client'
import { pluralize, printNote } from '../output/print.ts'
import { formatPosition, type Position, type Row, type Rows, withPosition } from './row.ts'
import type { TimestampCheck } from './timestamp-check.ts'

/** Reading pauses at either limit until the oldest records are acknowledged. */
const MAX_IN_FLIGHT_RECORDS = 50_000
const MAX_IN_FLIGHT_LENGTH = 16 * 1024 * 1024
const MAX_RECORDS_PER_CALL = 1000

interface SendOptions {
  readonly maxInFlight?: number
  /** The value of `--skip`, if the input can be read again with that option. */
  readonly skipped?: number | undefined
  /** Runs once the first row has proved valid, or the input empty, so that unusable input has no side effects. */
  readonly prepareTopic?: () => Promise<void>
  readonly timestamps?: TimestampCheck
}

type Encoder = (row: Row) => ProducerRecord | Promise<ProducerRecord>

/** Sends one record per row, and resolves to their number. Stops at the first failure, and reports what was stored. */
export async function sendAll(
  producer: Producer,
  topic: string,
  input: Rows,
  toRecord: Encoder,
  options: SendOptions,
): Promise<number> {
  const window = new SendWindow(producer, topic, options.maxInFlight ?? MAX_IN_FLIGHT_RECORDS)
  let inputFailure: unknown
  try {
    // A pipe or terminal may stay idle indefinitely, so a failure must not wait for the next row.
    await untilAborted(sendRows(window, input, toRecord, options), window.failed)
  } catch (error) {
    inputFailure = error
  }
  const { acknowledged, failedCount, firstFailure } = await window.finish()
  if (firstFailure === undefined && inputFailure === undefined) return acknowledged
  if (acknowledged > 0) {
    const { skipped } = options
    const resume = skipped === undefined ? '' : `. Correct it, then resume with --skip ${skipped + acknowledged}`
    const ending =
      firstFailure === undefined
        ? ` before the error${resume}`
        : `, but ${failedCount} failed, including ${formatPosition(firstFailure.position)}. Later rows may have been stored`
    printNote(`sent ${pluralize(acknowledged, 'record')} to ${topic}${ending}`)
  }
  throw firstFailure?.error ?? inputFailure
}

async function sendRows(window: SendWindow, input: Rows, toRecord: Encoder, options: SendOptions): Promise<void> {
  const { prepareTopic, timestamps } = options
  let isFirstRow = true
  for await (const rows of input) {
    for (const row of rows) {
      let record: ReturnType<Encoder>
      try {
        // Awaiting a plain value would cost more than the rest of this loop.
        record = toRecord(row)
        if (record instanceof Promise) record = await record
        const check = record.timestamp === undefined ? undefined : timestamps?.check(record.timestamp)
        if (check !== undefined) await check
      } catch (error) {
        throw withPosition(error, row)
      }
      if (isFirstRow) await prepareTopic?.()
      isFirstRow = false
      if (window.add(row, record)) await window.send()
    }
  }
  if (isFirstRow) await prepareTopic?.()
}

interface Outcome {
  acknowledged: number
  failedCount: number
  firstFailure?: { readonly position: Position; readonly error: unknown }
}

/** Hands records to the producer in batches, and limits how many are unacknowledged. */
class SendWindow {
  readonly #producer: Producer
  readonly #topic: string
  readonly #maxRecords: number
  readonly #failed = new AbortController()
  readonly #outcome: Outcome = { acknowledged: 0, failedCount: 0 }
  /** Oldest first. None rejects. */
  readonly #calls = new Set<Promise<void>>()
  readonly #rows: Row[] = []
  readonly #records: ProducerRecord[] = []
  #inFlightRecords = 0
  #inFlightLength = 0

  constructor(producer: Producer, topic: string, maxRecords: number) {
    this.#producer = producer
    this.#topic = topic
    this.#maxRecords = maxRecords
  }

  get failed(): AbortSignal {
    return this.#failed.signal
  }

  /** Returns true if the caller must call `send` before it adds more. */
  add(row: Row, record: ProducerRecord): boolean {
    // The rows that are ready go out together, as soon as the input makes the process wait.
    if (this.#rows.push(row) === 1) setImmediate(() => this.#dispatch())
    this.#records.push(record)
    this.#inFlightRecords++
    this.#inFlightLength += row.text.length
    return this.#rows.length >= MAX_RECORDS_PER_CALL || this.#isFull || this.#outcome.failedCount > 0
  }

  /** Resolves when there is room for more. Rejects once a record has failed. */
  async send(): Promise<void> {
    this.#dispatch()
    for (const call of this.#calls) {
      if (!this.#isFull) break
      await call
    }
    this.failed.throwIfAborted()
  }

  /** Also sends the rows that preceded a bad one, so that `--skip` can resume there. */
  async finish(): Promise<Outcome> {
    this.#dispatch()
    await Promise.all(this.#calls)
    return this.#outcome
  }

  get #isFull(): boolean {
    return this.#inFlightRecords >= this.#maxRecords || this.#inFlightLength >= MAX_IN_FLIGHT_LENGTH
  }

  #dispatch(): void {
    const [rows, records] = [this.#rows.splice(0), this.#records.splice(0)]
    if (rows.length === 0 || this.failed.aborted) return
    const length = rows.reduce((sum, { text }) => sum + text.length, 0)
    const call = this.#settle(this.#producer.sendEach(this.#topic, records), positionsOf(rows), rows.length, length)
    this.#calls.add(call)
    void call.then(() => this.#calls.delete(call))
  }

  async #settle(
    sent: ReturnType<Producer['sendEach']>,
    positionAt: (index: number) => Position,
    count: number,
    length: number,
  ): Promise<void> {
    const results = await sent
    const failures = results.filter((result) => result instanceof Error)
    this.#inFlightRecords -= count
    this.#inFlightLength -= length
    this.#outcome.acknowledged += count - failures.length
    this.#outcome.failedCount += failures.length
    if (failures.length === 0) return
    this.#outcome.firstFailure ??= { position: positionAt(results.indexOf(failures[0]!)), error: failures[0] }
    this.#failed.abort()
  }
}

/** Does not retain the rows, which the garbage collector would otherwise copy until they are acknowledged. */
function positionsOf(rows: readonly Row[]): (index: number) => Position {
  const lines = rows.map(({ line }) => line)
  const { unit, element } = rows[0]!
  return (index) => ({ line: lines[index]!, unit, element: element && element + index })
}
