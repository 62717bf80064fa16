/** Converts records to table rows. */
import type { SinkRecord } from '../../connector.ts'
import type { Schema } from '../../data/schema.ts'
import { isFields, requireFields, valueOf } from '../../data/values.ts'
import { DataError } from '../../errors.ts'

export interface Cell {
  readonly column: string
  readonly value: unknown
  readonly schema: Schema | null
  /** In epoch microseconds. It replaces the value when the time zone of the column is known. */
  readonly instant?: bigint
  /** The type of the column, when it is known. */
  readonly type?: string
}

export interface SinkRow {
  readonly table: string
  readonly keys: readonly Cell[]
  /** null: delete the row. */
  readonly nonKeyCells: readonly Cell[] | null
  /** True: delete all rows. */
  readonly isTruncation?: boolean
  /** Whether NULL identifies a row like any other key value, as in the result of a GROUP BY. */
  readonly hasNullableKey?: boolean
  /** Whether to set columns that are GENERATED ALWAYS AS IDENTITY. */
  readonly overridesIdentity?: boolean
}

/** The primary key settings, such as `pk.mode` and `pk.fields`, where `prefix` is `pk`. */
export interface KeyRule {
  readonly mode: string
  readonly names: readonly string[]
  readonly prefix: string
  readonly usesDefaults: boolean
}

const POSITION_COLUMNS = ['__connect_topic', '__connect_partition', '__connect_offset']

/** `cells` are the fields of `value` that the field list selects. */
export function withValue(
  row: SinkRow,
  cells: readonly Cell[],
  value: unknown,
  fieldNames: readonly string[],
): SinkRow {
  const nonKeyCells = cells.filter(({ column }) => !row.keys.some((key) => key.column === column))
  if (row.keys.length + nonKeyCells.length === 0) throw new DataError(noColumnsMessage(value, fieldNames))
  return { ...row, nonKeyCells }
}

function noColumnsMessage(value: unknown, fieldNames: readonly string[]): string {
  const found = Object.keys(requireFields(value, 'the value'))
  if (found.includes('schema') && found.includes('payload')) {
    return 'the record value is a schema and payload envelope. Set value.converter.schemas.enable=true'
  }
  return found.length === 0 ? 'the value has no fields' : `the value has none of the fields ${fieldNames.join(', ')}`
}

/** Throws a DataError if the record does not fit the settings. */
export function keyCellsOf(rule: KeyRule, record: SinkRecord): readonly Cell[] {
  const { mode, names, prefix, usesDefaults } = rule
  if (mode === 'none') return []
  if (mode === 'kafka') return positionCellsOf(record, names.length === 0 ? POSITION_COLUMNS : names)
  if (mode === 'record_value') {
    return pickKeyCells(cellsOf(record.value, record.valueSchema, 'the value', usesDefaults), rule, 'value')
  }
  if (mode === 'record_header') return pickKeyCells(record.headers.map(headerCell), rule, 'list of headers')
  if (record.key === null) throw new DataError(`the record has no key, but ${prefix}.mode=record_key requires one`)
  if (isFields(record.key)) {
    return pickKeyCells(cellsOf(record.key, record.keySchema, 'the key', usesDefaults), rule, 'key')
  }
  if (names.length !== 1) throw new DataError(`the record key is a primitive, so ${prefix}.fields must name one column`)
  return [{ column: names[0]!, value: record.key, schema: record.keySchema }]
}

function headerCell({ key, value }: SinkRecord['headers'][number]): Cell {
  const isInteger = Number.isInteger(value) || typeof value === 'bigint'
  return {
    column: key,
    value,
    schema: isInteger ? { type: 'int64' } : typeof value === 'string' ? { type: 'string' } : null,
  }
}

function positionCellsOf({ topic, partition, offset }: SinkRecord, columns: readonly string[]): readonly Cell[] {
  const cells = [
    { value: topic, schema: { type: 'string' } },
    { value: partition, schema: { type: 'int32' } },
    { value: offset, schema: { type: 'int64' } },
  ] as const
  return cells.map((cell, index) => ({ column: columns[index]!, ...cell }))
}

function pickKeyCells(cells: readonly Cell[], { names, prefix }: KeyRule, part: string): readonly Cell[] {
  if (cells.length === 0) throw new DataError(`the ${part} has no fields for the primary key`)
  if (names.length === 0) return cells
  return names.map((name) => {
    const cell = cells.find(({ column }) => column === name)
    if (cell === undefined) throw new DataError(`the ${part} has no field ${name}, which is listed in ${prefix}.fields`)
    return cell
  })
}

export function cellsOf(value: unknown, schema: Schema | null, part: string, usesDefaults: boolean): Cell[] {
  const fields = requireFields(value, `a row of a table: ${part}`)
  if (schema?.fields === undefined) {
    return Object.entries(fields).map(([column, item]) => ({ column, value: item, schema: null }))
  }
  return schema.fields.map((field) => ({
    column: field.name,
    value: valueOf(fields, field.name, field.schema, usesDefaults) ?? null,
    schema: field.schema,
  }))
}
