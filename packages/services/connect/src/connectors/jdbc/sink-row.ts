/** The row of a table for a record. */
import type { SinkRecord } from '../../connector.ts'
import type { Schema } from '../../data/schema.ts'
import { fieldsOf, isFields, valueOf } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import type { SinkConfig } from './sink-config.ts'

export interface Cell {
  readonly column: string
  readonly value: unknown
  readonly schema: Schema | null
}

export interface SinkRow {
  readonly keys: readonly Cell[]
  /** null: delete the row. */
  readonly others: readonly Cell[] | null
}

const POSITION_COLUMNS = ['__connect_topic', '__connect_partition', '__connect_offset']

/** Throws a DataError if the record does not fit the settings. */
export function rowOf(config: SinkConfig, record: SinkRecord): SinkRow {
  if (record.value === null && !config['delete.enabled']) {
    throw new DataError('the record has no value. With delete.enabled=true, it would delete the row')
  }
  const keys = keysOf(config, record)
  if (record.value === null) return { keys, others: null }
  const wanted = config['fields.whitelist']
  const others = cellsOf(record.value, record.valueSchema, 'the value').filter(
    ({ column }) => !keys.some((key) => key.column === column) && (wanted.length === 0 || wanted.includes(column)),
  )
  if (keys.length + others.length === 0) throw new DataError(noColumn(record.value, wanted))
  return { keys, others }
}

function noColumn(value: unknown, wanted: readonly string[]): string {
  const found = Object.keys(fieldsOf(value, 'the value'))
  if (found.includes('schema') && found.includes('payload')) {
    return 'the value contains its schema. Set value.converter.schemas.enable=true'
  }
  return found.length === 0 ? 'the value has no fields' : `the value has none of the fields ${wanted.join(', ')}`
}

function keysOf({ 'pk.mode': mode, 'pk.fields': names }: SinkConfig, record: SinkRecord): readonly Cell[] {
  if (mode === 'none') return []
  if (mode === 'kafka') return positionOf(record, names.length === 0 ? POSITION_COLUMNS : names)
  if (mode === 'record_value') return picked(cellsOf(record.value, record.valueSchema, 'the value'), names, 'value')
  if (record.key === null) throw new DataError('the record has no key, and pk.mode=record_key needs one')
  if (isFields(record.key)) return picked(cellsOf(record.key, record.keySchema, 'the key'), names, 'key')
  if (names.length !== 1) throw new DataError('the key is one value, so pk.fields must name one column')
  return [{ column: names[0]!, value: record.key, schema: record.keySchema }]
}

function positionOf({ topic, partition, offset }: SinkRecord, columns: readonly string[]): readonly Cell[] {
  const cells = [
    { value: topic, schema: { type: 'string' } },
    { value: partition, schema: { type: 'int32' } },
    { value: offset, schema: { type: 'int64' } },
  ] as const
  return cells.map((cell, at) => ({ column: columns[at]!, ...cell }))
}

function picked(cells: readonly Cell[], names: readonly string[], part: string): readonly Cell[] {
  if (names.length === 0) return cells
  return names.map((name) => {
    const cell = cells.find(({ column }) => column === name)
    if (cell === undefined) throw new DataError(`the ${part} has no field ${name}, but pk.fields names it`)
    return cell
  })
}

function cellsOf(value: unknown, schema: Schema | null, part: string): Cell[] {
  const fields = fieldsOf(value, `a row of a table: ${part}`)
  if (schema?.fields === undefined) {
    return Object.entries(fields).map(([column, one]) => ({ column, value: one, schema: null }))
  }
  return schema.fields.map((field) => ({
    column: field.name,
    value: valueOf(fields, field.name, field.schema, true) ?? null,
    schema: field.schema,
  }))
}
