import type { ConsumerRecord, Kafka } from '@ottla/client'
import { type ReadOptions, readRanges } from '@ottla/client/internal'
import type { Mask, RegistryClient } from '@ottla/schema'
import { ProcessingError } from '@ottla/streams'
import { SqlError, withPlace } from '../errors.ts'
import type { Select } from '../language/syntax.ts'
import { isTable, type Planned, planned } from '../plan/query.ts'
import type { JsonObject, Result } from '../plan/row.ts'
import { historyOf, type Input, inputsOf } from './inputs.ts'
import { LocalTopology, localRows } from './local-topology.ts'
import { masksFor } from './masking.ts'
import { RecordReader } from './records.ts'
import { ResultTable } from './result-table.ts'
import { TimeOrder } from './time-order.ts'

export interface Progress {
  readonly topic: string
  /** The number of records that the query has read. */
  readonly records: number
  /** The number of records that the topic had at the start, also older ones. */
  readonly existing: number
  /** The number of rows that were passed on. */
  readonly rows: number
}

/** Shows the results of a query. */
export interface View {
  /**
   * Gets new rows. With groups, it gets rows that have changed, and those of removed groups have the field `_deleted`.
   */
  readonly add: (rows: readonly JsonObject[], isCaughtUp: boolean) => Promise<void>
  /** Called when all records that existed at the start are processed. */
  readonly caughtUp: (progress: Progress) => Promise<void>
}

export interface RunOptions {
  /** Ends after the records that exist now. */
  readonly exit: boolean
  readonly signal: AbortSignal
}

interface OpenOptions extends Pick<RunOptions, 'exit'> {
  /** Shows tagged fields, if the user has the permission. */
  readonly unmask?: boolean
  /** Called for each key or value that gets a mask. */
  readonly onMask?: (topic: string, mask: Mask) => void
}

interface Parts {
  readonly kafka: Kafka
  readonly reader: RecordReader
  readonly select: Select
  readonly inputs: readonly Input[]
}

/** A query whose names are checked. */
export class Query {
  readonly select: Select
  /** The current results of the groups, or the rows to sort. null if the query has neither. */
  readonly table: ResultTable | null
  readonly #kafka: Kafka
  readonly #reader: RecordReader
  readonly #inputs: readonly Input[]
  readonly #topology: LocalTopology
  #results: (readonly [key: string, result: Result | null])[] = []
  readonly #progress: { -readonly [F in keyof Progress]: Progress[F] }

  /**
   * `text` is the whole statement. `exit` must be that of `run`: only a query that ends can sort rows without groups.
   * Throws SqlError if the query is wrong.
   */
  static async open(
    kafka: Kafka,
    text: string,
    select: Select,
    registry: RegistryClient,
    { exit, unmask = false, onMask }: OpenOptions = { exit: false },
  ): Promise<Query> {
    const reader = new RecordReader(registry, text, { masks: await masksFor(kafka, select, registry, unmask), onMask })
    const inputs = await inputsOf(kafka, select, reader)
    const now = (): number => kafka.engine.world.clock.now()
    const plan = withPlace(text, () => planned(select, { sources: inputs, read: localRows, now, sortsRows: exit }))
    return new Query({ kafka, reader, select, inputs }, plan)
  }

  private constructor({ kafka, reader, select, inputs }: Parts, { builder, results }: Planned) {
    this.#kafka = kafka
    this.#reader = reader
    this.select = select
    this.table = isTable(select) || select.orderBy.length > 0 ? new ResultTable(select) : null
    this.#inputs = inputs
    results.forEach((key, result) => void this.#results.push([key, result]), { name: 'result' })
    this.#topology = new LocalTopology(builder.build())
    const { starts, ends } = inputs[0]!
    const existing = ends.reduce((sum, { offset }, at) => sum + offset - starts[at]!.offset, 0)
    this.#progress = { topic: select.from.topic, records: 0, existing, rows: 0 }
  }

  /** Ends at the limit of the query, or at the signal. Throws SqlError if a record does not fit the query. */
  async run(view: View, { exit, signal }: RunOptions): Promise<void> {
    const reading: ReadOptions = { signal, isolationLevel: 'read_committed' }
    await this.#readTables(reading)
    const history = await historyOf(this.#kafka, this.#inputs[0]!, this.select.start)
    const order = this.table === null ? null : new TimeOrder(history)
    const take = async (records: readonly ConsumerRecord[], isCaughtUp: boolean): Promise<ConsumerRecord | null> => {
      await this.#process(records, isCaughtUp)
      await this.#pass(view, isCaughtUp)
      return this.#isFull ? records.at(-1)! : null
    }
    await readRanges(this.#kafka, history, (records) => take(order?.add(records) ?? records, false), reading)
    if (order !== null) await take(order.rest(), false)
    if (this.#isFull || signal.aborted) return
    await view.caughtUp(this.#progress)
    if (exit) return
    const ends = new Map(
      this.#inputs.flatMap((input) => input.ends.map((end) => [`${end.topic}/${end.partition}`, end])),
    )
    const later = Array.from(ends.values(), ({ topic, partition, offset }) => ({
      topic,
      partition,
      from: offset,
      to: null,
    }))
    await readRanges(this.#kafka, later, (records) => take(records, true), reading)
  }

  /** With groups, the limit is for the rows of the table. */
  get #isFull(): boolean {
    const { limit } = this.select
    return this.table === null && limit !== null && this.#progress.rows + this.#results.length >= limit
  }

  /** Joined topics are read first. Otherwise old records would not find their partners. */
  async #readTables(reading: ReadOptions): Promise<void> {
    for (const input of this.#inputs.slice(1)) {
      const ranges = await historyOf(this.#kafka, input, 'beginning')
      const take = async (records: readonly ConsumerRecord[]): Promise<null> => {
        for (const record of records) await this.#processAs(input, record)
        return null
      }
      await readRanges(this.#kafka, ranges, take, reading)
    }
  }

  async #process(records: readonly ConsumerRecord[], isCaughtUp: boolean): Promise<void> {
    const { from } = this.select
    // The existing records of joined topics were read already.
    const inputs = isCaughtUp ? this.#inputs.toReversed() : this.#inputs.slice(0, 1)
    for (const record of records) {
      for (const source of inputs) if (source.topic === record.topic) await this.#processAs(source, record)
      if (record.topic === from.topic) this.#progress.records++
      if (this.#isFull) break
    }
  }

  async #processAs({ alias }: Input, record: ConsumerRecord): Promise<void> {
    try {
      await this.#topology.process(alias, await this.#reader.row(record))
    } catch (error) {
      throw explained(error, record)
    }
  }

  async #pass(view: View, isCaughtUp: boolean): Promise<void> {
    const results = this.#results
    this.#results = []
    const rows = this.table === null ? results.map(([, result]) => result!.row) : this.#changes(this.table, results)
    this.#progress.rows += rows.length
    if (rows.length > 0) await view.add(rows, isCaughtUp)
  }

  /** Only the last change of each group counts. */
  #changes(table: ResultTable, results: readonly (readonly [string, Result | null])[]): JsonObject[] {
    if (!isTable(this.select)) return table.append(results.map(([, result]) => result!))
    const rows = Array.from(new Map(results), ([key, result]) => table.change(key, result))
    table.forgetOld()
    return rows.filter((row) => row !== null)
  }
}

/** Names the record that does not fit the query. */
function explained(error: unknown, { topic, partition, offset }: ConsumerRecord): unknown {
  const cause = error instanceof ProcessingError ? error.cause : error
  if (!(cause instanceof SqlError)) return error
  return new SqlError(`${topic}, partition ${partition}, offset ${offset}: ${cause.message}`)
}
