/** Infers columns from record schemas, or from values if the records are schemaless. */
import { Decimal } from '@ottla/base'
import { decimalPrecision } from '@ottla/schema/connect-schema'
import type { SinkRecord } from '../../connector.ts'
import { scaleOf } from '../../data/decimal.ts'
import { TextType } from '../../data/logical-text.ts'
import { LogicalType, type Schema } from '../../data/schema.ts'
import { isFields } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import { type Column, childrenOf, type TableSchema, type Type } from './metadata.ts'
import { parseDecimalType } from './primitives.ts'

const MAX_NEW_COLUMNS = 10_000
const MAX_DEPTH = 32
const MAX_DECIMAL_PRECISION = 38
export const NUMBER_TYPES: RegExp = /^(?:int|long|float|double|decimal)/

const ICEBERG_TYPES: Readonly<Record<string, string>> = {
  int8: 'int',
  int16: 'int',
  int32: 'int',
  int64: 'long',
  bytes: 'binary',
}
const LOGICAL_TYPES: ReadonlyMap<string | undefined, string> = new Map([
  [LogicalType.date, 'date'],
  [LogicalType.time, 'time'],
  [LogicalType.timestamp, 'timestamptz'],
  [TextType.date, 'date'],
  [TextType.time, 'time'],
  [TextType.timestamp, 'timestamp'],
  [TextType.zonedTimestamp, 'timestamptz'],
  ['time-micros', 'time'],
  ['timestamp-micros', 'timestamptz'],
  ['local-timestamp-millis', 'timestamp'],
  ['local-timestamp-micros', 'timestamp'],
])

export interface ColumnOptions {
  readonly minDecimalScale: number
  readonly forcesOptional: boolean
  readonly ignoresCase: boolean
}

/** A value with its schema. If there is a schema, the value does not matter. */
interface Sample {
  readonly schema: Schema | null
  readonly value?: unknown
}

/** Evolves a table schema to accommodate records. Columns keep their ids and are never removed. */
export class SchemaDraft {
  schema: TableSchema
  lastId: number
  readonly #options: ColumnOptions
  /** Columns with a higher id are not in the table yet. */
  readonly #lastStoredId: number
  readonly #seenSchemas = new Set<Schema>()

  /** Omit `schema` for a new table. */
  constructor(options: ColumnOptions, schema?: TableSchema, lastId = 0) {
    this.#options = options
    this.schema = schema ?? { type: 'struct', 'schema-id': 0, fields: [] }
    this.lastId = lastId
    this.#lastStoredId = lastId
  }

  /** `schema` stays the same object if the record needs no change. After a DataError, nothing has changed. */
  add({ value, valueSchema: schema }: SinkRecord): void {
    if (schema !== null && this.#seenSchemas.has(schema)) return
    const { lastId } = this
    try {
      if (!isFields(value)) throw new DataError('the record value must be a struct or a map to be written to a table')
      const sample = { schema: schema?.type === 'struct' ? schema : null, value }
      const widened = this.#widen(this.schema, sample, 0, 0) as TableSchema
      if (this.lastId > lastId) checkNames(widened, '', new Set())
      this.schema = widened
      if (sample.schema !== null) this.#seenSchemas.add(sample.schema)
    } catch (error) {
      this.lastId = lastId
      throw error
    }
  }

  /** `type` is null for a new column. Returns null if no type can be inferred, as from null or an empty array. */
  #widen(type: Type | null, sample: Sample, id: number, depth: number): Type | null {
    if (depth > MAX_DEPTH) throw new DataError(`the value is nested more than ${MAX_DEPTH} levels deep`)
    const kind = kindOf(sample, this.#options.minDecimalScale)
    if (kind === null) return type
    if (kind !== 'struct' && kind !== 'list' && kind !== 'map') {
      if (typeof type === 'string' && type.startsWith('decimal')) return promoteDecimal(type, sample)
      return type === null || needsPromotion(type, kind, sample, id > this.#lastStoredId) ? kind : type
    }
    if (typeof type === 'string' || (type !== null && type.type !== kind)) return type
    if (type?.type === 'struct' || kind === 'struct') {
      const before = type === null ? [] : childrenOf(type)
      const fields = this.#widenFields(before, sample, depth)
      return fields === before ? type : { ...type, type: 'struct', fields }
    }
    return this.#widenCollection(type, kind, sample, depth)
  }

  #widenCollection(
    type: Exclude<Type, string> | null,
    kind: 'list' | 'map',
    { schema, value }: Sample,
    depth: number,
  ): Type | null {
    const parts: Sample[][] =
      schema === null
        ? [(value as unknown[]).map((item) => ({ schema, value: item }))]
        : (kind === 'list' ? [schema.items!] : [schema.keys!, schema.values!]).map((nested) => [{ schema: nested }])
    const before = type === null ? [] : childrenOf(type)
    const [first, second] = parts.map((samples, index) => {
      // The keys of a map cannot change.
      if (kind === 'map' && index === 0 && before[0] !== undefined) return before[0]
      return samples.reduce<Column | undefined>(
        (sample, next) => this.#widenColumn(sample, '', next, true, depth),
        before[index],
      )
    })
    if (first === undefined || (kind === 'map' && second === undefined)) return type
    if (first === before[0] && second === before[1]) return type
    if (second === undefined) {
      return { type: 'list', 'element-id': first.id, 'element-required': first.required, element: first.type }
    }
    const values = { 'value-id': second.id, 'value-required': second.required, value: second.type }
    return { type: 'map', 'key-id': first.id, key: first.type, ...values }
  }

  #widenFields(before: readonly Column[], { schema, value }: Sample, depth: number): readonly Column[] {
    const keyOf = (name: string): string => (this.#options.ignoresCase ? name.toLowerCase() : name)
    const samples: readonly (Sample & { name: string })[] =
      schema?.fields ??
      Object.entries(value as object).map(([name, item]) => ({ name, schema, value: item as unknown }))
    const columns = new Map(before.map((column) => [keyOf(column.name), column]))
    const missing = new Map(columns)
    for (const sample of samples) {
      if (sample.name === '') throw new DataError('cannot create a column for a field with an empty name')
      if (!sample.name.isWellFormed()) throw new DataError('cannot create a column: a field name is not valid Unicode')
      const key = keyOf(sample.name)
      // A column added to an existing struct must be optional, because older rows lack it.
      const column = this.#widenColumn(columns.get(key), sample.name, sample, before.length === 0, depth)
      if (column !== undefined) columns.set(key, column)
      missing.delete(key)
    }
    // Only a record with a schema makes missing columns optional. In schemaless data, the omission may be a mistake.
    if (schema !== null) {
      for (const [key, column] of missing) columns.set(key, this.#makeOptional(column))
    }
    const after = [...columns.values()]
    return after.every((column, index) => column === before[index]) ? before : after
  }

  #widenColumn(
    column: Column | undefined,
    name: string,
    sample: Sample,
    mayBeRequired: boolean,
    depth: number,
  ): Column | undefined {
    const type = this.#widen(column?.type ?? null, sample, column?.id ?? 0, depth + 1)
    if (type === null) return undefined
    if (column !== undefined) {
      const changed = type === column.type ? column : { ...column, type }
      return sample.schema?.optional === true ? this.#makeOptional(changed) : changed
    }
    if (this.lastId >= MAX_NEW_COLUMNS) {
      throw new DataError(`cannot add a column: the table would exceed ${MAX_NEW_COLUMNS} columns`)
    }
    const isRequired = sample.schema !== null && sample.schema.optional !== true && !this.#options.forcesOptional
    return { id: ++this.lastId, name, required: isRequired && mayBeRequired, type }
  }

  #makeOptional(column: Column): Column {
    const isIdentifier = this.schema['identifier-field-ids']?.includes(column.id) === true
    return column.required && !isIdentifier ? { ...column, required: false } : column
  }
}

/** Iceberg names a column by its path with dots. Its libraries refuse a schema in which two have the same name. */
function checkNames(type: Type, prefix: string, names: Set<string>): void {
  if (typeof type === 'string') return
  for (const column of childrenOf(type)) {
    const name = prefix + column.name
    if (names.has(name)) {
      throw new DataError(
        `two columns would have the name ${name}. Use ReplaceField to rename the field that contains a dot`,
      )
    }
    names.add(name)
    checkNames(column.type, `${name}.`, names)
  }
}

const isInt = (value: unknown): boolean => typeof value === 'number' && (value | 0) === value

/** A primitive type, `struct`, `list` or `map`. null if it is unknown. */
function kindOf({ schema, value }: Sample, minDecimalScale: number): string | null {
  if (schema?.name === LogicalType.decimal) {
    const scale = scaleOf(schema)
    if (scale > MAX_DECIMAL_PRECISION) {
      throw new DataError(`an Iceberg decimal supports at most ${MAX_DECIMAL_PRECISION} digits`)
    }
    const integerDigits = decimalPrecision(schema, MAX_DECIMAL_PRECISION) - scale
    const reserve = Math.min(minDecimalScale, MAX_DECIMAL_PRECISION - integerDigits)
    return `decimal(${MAX_DECIMAL_PRECISION}, ${Math.max(scale, reserve, 0)})`
  }
  if (schema?.type === 'array') return 'list'
  if (schema !== null) {
    return LOGICAL_TYPES.get(schema.avroLogicalType ?? schema.name) ?? ICEBERG_TYPES[schema.type] ?? schema.type
  }
  if (typeof value === 'string' || typeof value === 'boolean') return typeof value
  if (typeof value === 'bigint' || Number.isSafeInteger(value)) return 'long'
  if (typeof value === 'number' || value instanceof Decimal) return 'double'
  if (value instanceof Date) return 'timestamptz'
  if (value instanceof Uint8Array) return 'binary'
  if (Array.isArray(value)) return 'list'
  return isFields(value) ? 'struct' : null
}

/** Whether a primitive column compares and sorts values as their source does. It may still be too narrow for one. */
export function isSameKind(type: string, schema: Schema): boolean {
  const kind = kindOf({ schema }, 0)!
  if (kind === type) return true
  if (NUMBER_TYPES.test(type)) return NUMBER_TYPES.test(kind) || schema.name === TextType.decimal
  // The sink never creates these two, so the table's owner chose them.
  if (type === 'uuid' || type.startsWith('fixed')) return true
  // Spark's TIMESTAMP has a zone, and Connect's Timestamp does not say whether its source had one.
  return type === 'timestamptz' ? kind === 'timestamp' : type === 'timestamp' && schema.name === LogicalType.timestamp
}

/** Iceberg can raise the precision of a column, but not its scale. */
function promoteDecimal(type: string, { schema }: Sample): string {
  const column = parseDecimalType(type)
  if (column === null || schema?.name !== LogicalType.decimal) return type
  const precision = Math.min(decimalPrecision(schema, 0) - scaleOf(schema) + column.scale, MAX_DECIMAL_PRECISION)
  return precision > column.precision ? `decimal(${precision}, ${column.scale})` : type
}

/** Whether a primitive column must change to the sample's type in order to hold it. */
function needsPromotion(type: Type, sampleType: Type, { schema, value }: Sample, isNewColumn: boolean): boolean {
  if (type === 'int' && sampleType === 'long') return schema !== null || !isInt(value)
  if (type === 'float' && sampleType === 'double') return schema !== null
  // In JSON, 10 and 10.5 have the same type, but Iceberg cannot promote a stored long column to double.
  return type === 'long' && sampleType === 'double' && schema === null && isNewColumn
}
