/** The records of Debezium: `before` and `after` are the row, and `source` says where the change comes from. */
import type { SourceRecord } from '../../connector.ts'
import { type Field, optional, type Schema, struct } from '../../data/schema.ts'
import type { Fields } from '../../data/values.ts'
import { DataError } from '../../errors.ts'

const TEXT: Schema = { type: 'string' }
const LONG: Schema = { type: 'int64' }

const TRANSACTION = struct(
  { id: TEXT, total_order: LONG, data_collection_order: LONG },
  { name: 'event.block', version: 1, optional: true },
)

const SNAPSHOT: Schema = {
  type: 'string',
  optional: true,
  name: 'io.debezium.data.Enum',
  version: 1,
  parameters: { allowed: 'true,first,first_in_data_collection,last_in_data_collection,last,false,incremental' },
  default: 'false',
}

/** The fields of `source` that all databases have. */
export const COMMON_SOURCE: Readonly<Record<string, Schema>> = {
  version: TEXT,
  connector: TEXT,
  name: TEXT,
  ts_ms: LONG,
  snapshot: SNAPSHOT,
  db: TEXT,
  sequence: optional(TEXT),
  ts_us: optional(LONG),
  ts_ns: optional(LONG),
}

/** `us` is in µs since 1970. */
export function times(us: bigint): Fields {
  return { ts_ms: Number(us / 1000n), ts_us: Number(us), ts_ns: us * 1000n }
}

export interface CapturedColumn {
  readonly name: string
  readonly schema: Schema
  /** Reads the text of a value. */
  readonly read: (text: string) => unknown
  /** The value if the log does not have it, because it is large and has not changed. */
  readonly unavailable: unknown
  /** The value of a required column if the log does not have it. */
  readonly empty: unknown
}

/** The texts of a row. null: NULL. undefined: the log does not have the value. */
export type TextRow = readonly (string | null | undefined)[]

export interface Change {
  /** r: read by the snapshot. */
  readonly op: 'c' | 'u' | 'd' | 'r'
  readonly before: TextRow | null
  readonly after: TextRow | null
  readonly source: Fields
}

export interface Place {
  readonly source: Fields
  readonly offset: Fields
}

export class CapturedTable {
  readonly #topic: string
  /** Each value of a row has a column here. null: the connector leaves it out. */
  readonly #columns: readonly (CapturedColumn | null)[]
  readonly #keys: readonly CapturedColumn[]
  readonly #keySchema: Schema | null
  readonly #schema: Schema
  readonly #hasTombstones: boolean

  constructor(
    topic: string,
    columns: readonly (CapturedColumn | null)[],
    keys: readonly string[],
    source: Schema,
    hasTombstones: boolean,
  ) {
    const fieldsOf = (some: readonly CapturedColumn[]): Field[] => some.map(({ name, schema }) => ({ name, schema }))
    this.#topic = topic
    this.#columns = columns
    const captured = columns.filter((column) => column !== null)
    this.#keys = keys.flatMap((key) => captured.find(({ name }) => name === key) ?? [])
    this.#hasTombstones = hasTombstones
    this.#keySchema =
      this.#keys.length === 0 ? null : { type: 'struct', fields: fieldsOf(this.#keys), name: `${topic}.Key` }
    const row: Schema = { type: 'struct', fields: fieldsOf(captured), name: `${topic}.Value`, optional: true }
    const fields = {
      before: row,
      after: row,
      source,
      transaction: TRANSACTION,
      op: TEXT,
      ts_ms: optional(LONG),
      ts_us: optional(LONG),
      ts_ns: optional(LONG),
    }
    this.#schema = struct(fields, { name: `${topic}.Envelope`, version: 2 })
  }

  /** A row that gets another key becomes a deletion and a new row. */
  records({ op, before, after, source }: Change, place: Place): SourceRecord[] {
    const nowUs = BigInt(Date.now()) * 1000n
    // With `REPLICA IDENTITY FULL`, the old row has the large values that have not changed.
    const whole = after?.map((text, at) => (text === undefined ? (before?.[at] ?? undefined) : text)) ?? null
    const [old, row] = [this.#row(before), this.#row(whole)]
    const record = (type: string, of: Fields, values: Fields, headers: Fields = {}): SourceRecord => ({
      topic: this.#topic,
      ...this.#key(of),
      value: { before: null, after: null, ...values, source, transaction: null, op: type, ...times(nowUs) },
      valueSchema: this.#schema,
      headers,
      ...place,
    })
    const deletion = (headers?: Fields): SourceRecord[] => {
      const one = record('d', old!, { before: old }, headers)
      if (!this.#hasTombstones) return [one]
      const { value: _value, valueSchema: _schema, ...rest } = one
      return [one, { ...rest, value: null }]
    }
    if (row === null) return deletion()
    const [from, to] = [old === null ? null : this.#key(old).key, this.#key(row).key]
    if (op !== 'u' || from === null || JSON.stringify(from, exact) === JSON.stringify(to, exact)) {
      return [record(op, row, { before: old, after: row })]
    }
    return [...deletion({ '__debezium.newkey': to }), record('c', row, { after: row }, { '__debezium.oldkey': from })]
  }

  #key(row: Fields): { key: unknown; keySchema?: Schema } {
    if (this.#keySchema === null) return { key: null }
    return { key: Object.fromEntries(this.#keys.map(({ name }) => [name, row[name]])), keySchema: this.#keySchema }
  }

  #row(texts: TextRow | null): Fields | null {
    if (texts === null) return null
    return Object.fromEntries(
      this.#columns.flatMap((column, at) => (column === null ? [] : [[column.name, valueOf(column, texts[at])]])),
    ) as Fields
  }
}

function valueOf({ name, schema, read, unavailable, empty }: CapturedColumn, text: string | null | undefined): unknown {
  if (text === undefined) return unavailable
  if (text !== null) {
    try {
      return read(text)
    } catch (error) {
      throw new DataError(`the column ${name}: ${(error as Error).message}`, { cause: error })
    }
  }
  // The log has only the key of a deleted row, but the schema may require the other values.
  return schema.optional === true ? null : (schema.default ?? empty)
}

const exact = (_name: string, value: unknown): unknown => (typeof value === 'bigint' ? String(value) : value)
