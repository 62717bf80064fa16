import { jsonNumber } from '@ottla/base'
import type { Fields } from '../../data/values.ts'
import { ConfigError } from '../../errors.ts'
import { floorDiv } from '../debezium/times.ts'
import { type Column, type Database, quoteIdentifier } from './database.ts'
import type { SourceConfig } from './source-config.ts'
import { toInstant } from './source-values.ts'
import { type DatabaseZone, sqlTime } from './times.ts'

/** The incrementing and timestamp columns. Null or empty if the mode does not use them. */
export interface OffsetColumns {
  readonly id: Column | null
  readonly times: readonly Column[]
}

/** Where a poll ends: at the time of the database, or at an id. */
export interface Horizon {
  readonly now: bigint
  readonly maxId: string | null
}

/** The read position in a table. Times are in epoch microseconds. */
export class Position {
  readonly #config: SourceConfig
  readonly #offsetColumns: OffsetColumns
  readonly #zone: DatabaseZone
  #lastId: string
  #lastTime: bigint | null
  /** The last fully read timestamp. Rows can share one, so it is complete only when a later one appears. */
  #completedTime: bigint | null

  constructor(config: SourceConfig, offsetColumns: OffsetColumns, zone: DatabaseZone, offset: Fields | null) {
    this.#config = config
    this.#offsetColumns = offsetColumns
    this.#zone = zone
    this.#lastId = String((offset?.['incrementing'] as number | bigint | undefined) ?? config['incrementing.initial'])
    const initial = config['timestamp.initial'] ?? config['timestamp.initial.ms']
    this.#lastTime = offset === null && initial === -1 ? null : timeFromOffset(offset ?? { timestamp: initial })
    this.#completedTime = this.#lastTime
  }

  /** null until a row has been read, in this run or an earlier one. */
  get lastId(): string | null {
    return this.#lastId === String(this.#config['incrementing.initial']) ? null : this.#lastId
  }

  /** Selects the largest new id. null unless the id alone orders the rows. */
  selectLastId(from: string): string | null {
    const { id, times } = this.#offsetColumns
    if (id === null || times.length > 0) return null
    const name = quoteIdentifier(id.name)
    return `SELECT MAX(${name}) FROM ${from} WHERE ${name} > ${this.#lastId}`
  }

  /** Selects the rows after this position, up to the horizon. */
  select(from: string, { now, maxId }: Horizon): string {
    const all = `SELECT * FROM ${from}`
    const { id, times } = this.#offsetColumns
    const isLarger = id === null ? '' : `${quoteIdentifier(id.name)} > ${this.#lastId}`
    if (times.length === 0) {
      if (id === null) return all
      const isSettled = maxId === null ? '' : ` AND ${quoteIdentifier(id.name)} <= ${maxId}`
      return `${all} WHERE ${isLarger}${isSettled} ORDER BY ${quoteIdentifier(id.name)}`
    }
    this.#completedTime ??= now
    // After a failure partway through a result, the rows with its last timestamp are read again.
    if (id === null || this.#lastTime === null) this.#lastTime = this.#completedTime
    const names = times.map(({ name }) => quoteIdentifier(name))
    // COALESCE prevents the use of an index, so avoid it for a single column.
    const time = names.length === 1 ? names[0] : `COALESCE(${names.join(', ')})`
    const literal = (us: bigint): string => `'${sqlTime(times[0]!.time === 'local' ? this.#zone.local(us) : us)}'`
    const last = literal(this.#lastTime)
    const end = `${time} < ${literal(now - BigInt(this.#config['timestamp.delay.interval.ms']) * 1000n)}`
    if (id === null) return `${all} WHERE ${time} > ${last} AND ${end} ORDER BY ${time}`
    return `${all} WHERE (${time} > ${last} OR (${time} = ${last} AND ${isLarger})) AND ${end} ORDER BY ${time}, ${quoteIdentifier(id.name)}`
  }

  /** Advances past a row, and returns its offset. */
  after(columns: readonly Column[], row: readonly unknown[]): Fields {
    const { id, times } = this.#offsetColumns
    const valueOf = ({ name }: Column): unknown => {
      const index = columns.findIndex((column) => column.name === name)
      if (index < 0) throw new ConfigError(`column ${name} does not exist`)
      return row[index]
    }
    if (id !== null) this.#lastId = String(valueOf(id) as string | bigint)
    const counted = id === null ? {} : { incrementing: toExactNumber(this.#lastId) }
    if (times.length === 0) return counted
    const column = times.find((time) => valueOf(time) !== null)!
    const time = toInstant(column, valueOf(column), this.#zone)
    if (time !== this.#lastTime) this.#completedTime = this.#lastTime
    this.#lastTime = time
    return { ...counted, ...timeToOffset(id === null ? this.#completedTime! : time) }
  }

  /** Called when the result is exhausted. */
  end(): void {
    this.#completedTime = this.#lastTime
  }
}

/** Runs a query for one id. The result becomes part of other queries, so it is checked to be a number. */
export async function selectId(database: Database, sql: string): Promise<string | null> {
  let id: unknown = null
  for await (const { rows } of database.pages(sql, 2)) id = rows[0]?.[0] ?? id
  if (id === null) return null
  const text = String(id as string | bigint)
  toExactNumber(text)
  return text
}

/** Returns a number that keeps its full precision in the offset's JSON. */
export function toExactNumber(text: string): unknown {
  if (!/^-?\d+(?:\.\d+)?$/.test(text)) {
    throw new ConfigError('incrementing.column.name must name a numeric column without NULL values')
  }
  return Number.isSafeInteger(Number(text)) ? Number(text) : jsonNumber(text)
}

const SECOND_US = 1_000_000n

/** Like java.sql.Timestamp: epoch milliseconds, and the nanoseconds within the second. */
function timeToOffset(us: bigint): Fields {
  const micros = us - floorDiv(us, SECOND_US) * SECOND_US
  return { timestamp: Number(floorDiv(us, 1000n)), timestamp_nanos: Number(micros) * 1000 }
}

function timeFromOffset({ timestamp = 0, timestamp_nanos: nanos }: Fields): bigint {
  const us = BigInt(Number(timestamp)) * 1000n
  return nanos === undefined ? us : floorDiv(us, SECOND_US) * SECOND_US + BigInt(Number(nanos)) / 1000n
}
