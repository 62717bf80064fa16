import { jsonNumber } from '@ottla/base'
import type { Fields } from '../../data/values.ts'
import { ConfigError } from '../../errors.ts'
import { type Column, quoted } from './database.ts'
import type { SourceConfig } from './source-config.ts'

/** A time of the database, exact to the microsecond, as Java stores it: ms, and the nanoseconds of its second. */
interface ExactTime {
  readonly ms: number
  readonly nanos: number
}

/** How far a table was read. */
export class Position {
  readonly #mode: string
  readonly #id: string
  readonly #times: readonly string[]
  readonly #delayMs: number
  #lastId: string
  #lastTime: ExactTime
  /** Rows may have the same time. Only when the next time begins, a restart may skip all of them. */
  #finished: ExactTime

  constructor(config: SourceConfig, offset: Fields | null) {
    this.#mode = config.mode
    this.#id = config['incrementing.column.name']
    this.#times = config['timestamp.column.name']
    this.#delayMs = config['timestamp.delay.interval.ms']
    this.#lastId = String((offset?.['incrementing'] as number | bigint | undefined) ?? -1)
    this.#lastTime = { ms: Number(offset?.['timestamp'] ?? 0), nanos: Number(offset?.['timestamp_nanos'] ?? 0) }
    this.#finished = this.#lastTime
  }

  /** Selects the rows after this position. */
  select(from: string): string {
    // After a failure in the middle of a result, its last time begins again.
    if (this.#mode === 'timestamp') this.#lastTime = this.#finished
    const all = `SELECT * FROM ${from}`
    if (this.#mode === 'bulk') return all
    const id = quoted(this.#id)
    if (this.#mode === 'incrementing') return `${all} WHERE ${id} > ${this.#lastId} ORDER BY ${id}`
    const time = `COALESCE(${this.#times.map(quoted).join(', ')})`
    const last = `'${textOfTime(this.#lastTime)}'`
    const end = `${time} < CURRENT_TIMESTAMP(6) - INTERVAL '${this.#delayMs / 1000}' SECOND`
    if (this.#mode === 'timestamp') return `${all} WHERE ${time} > ${last} AND ${end} ORDER BY ${time}`
    const isNew = `(${time} > ${last} OR (${time} = ${last} AND ${id} > ${this.#lastId}))`
    return `${all} WHERE ${isNew} AND ${end} ORDER BY ${time}, ${id}`
  }

  /** Moves behind a row, and returns the offset to store with it. */
  after(columns: readonly Column[], row: readonly unknown[]): Fields {
    if (this.#mode === 'bulk') return {}
    const valueOf = (name: string): unknown => {
      const at = columns.findIndex((column) => column.name === name)
      if (at < 0) throw new ConfigError(`there is no column ${name}`)
      return row[at]
    }
    if (this.#mode !== 'timestamp') this.#lastId = String(valueOf(this.#id) as string | bigint)
    if (this.#mode === 'incrementing') return { incrementing: numberOf(this.#lastId) }
    const time = timeOf(this.#times.map(valueOf).find((value) => value !== null) as string)
    if (time.ms !== this.#lastTime.ms || time.nanos !== this.#lastTime.nanos) this.#finished = this.#lastTime
    this.#lastTime = time
    if (this.#mode === 'timestamp') return offsetOf(this.#finished)
    return { incrementing: numberOf(this.#lastId), ...offsetOf(time) }
  }

  /** All rows of the query were read. */
  end(): void {
    this.#finished = this.#lastTime
  }
}

/** The offset becomes JSON, which keeps all digits of this number. */
function numberOf(text: string): unknown {
  return Number.isSafeInteger(Number(text)) ? Number(text) : jsonNumber(text)
}

function offsetOf({ ms, nanos }: ExactTime): Fields {
  return { timestamp: ms, timestamp_nanos: nanos }
}

/** `2026-01-31 12:00:00.123456`, in UTC. */
function timeOf(text: string): ExactTime {
  const [, second, fraction = ''] = /^(.{19})(?:\.(\d+))?/.exec(text) ?? []
  const ms = Date.parse(`${second?.replace(' ', 'T')}Z`)
  if (Number.isNaN(ms)) throw new ConfigError(`${JSON.stringify(text)} is not a time`)
  const nanos = Number(fraction.padEnd(9, '0'))
  return { ms: ms + Math.floor(nanos / 1e6), nanos }
}

function textOfTime({ ms, nanos }: ExactTime): string {
  const second = new Date(ms).toISOString().slice(0, 19).replace('T', ' ')
  return `${second}.${String(Math.floor(nanos / 1000)).padStart(6, '0')}`
}
