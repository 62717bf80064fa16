/** Converts the values of records into rows of a table. */
import { Decimal } from '@ottla/base'
import type { Schema } from '../../data/schema.ts'
import { entriesOf, type Fields, isFields, kindOf } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import { isSameKind, NUMBER_TYPES } from './columns.ts'
import { type Column, childrenOf, type StructType } from './metadata.ts'
import { requirePrimitive, type Value } from './primitives.ts'

/** The approximate memory overhead per value. */
const VALUE_OVERHEAD_BYTES = 32

export interface RowOptions {
  readonly ignoresCase: boolean
  /** Rejects a value whose schema is of another kind than its column, even if it could be converted. */
  readonly requiresSameKind: boolean
  /** Called with the path of a field that has a value but no column. */
  readonly onUnknown: (path: string) => void
}

type Convert = (value: unknown, schema: Schema | undefined) => unknown

/** The returned function throws a DataError on a type mismatch. `size` estimates the row's memory in bytes. */
export function createRowReader(
  tableSchema: StructType,
  { ignoresCase, requiresSameKind, onUnknown }: RowOptions,
): (value: unknown, schema: Schema | null) => { fields: Fields; size: number } {
  let size = 0
  const keyOf = (name: string): string => (ignoresCase ? name.toLowerCase() : name)

  function columnConverter({ type, required }: Pick<Column, 'type' | 'required'>, path: string): Convert {
    const convert = typeConverter(type, path)
    const expected = typeof type === 'string' ? type : type.type
    return (value, schema) => {
      size += VALUE_OVERHEAD_BYTES
      if ((value ?? null) === null && !required) return null
      const converted = (value ?? null) === null ? undefined : convert(value, schema)
      if (converted === undefined) {
        throw new DataError(`${path || 'the value'} (${kindOf(value)}) does not match the column type ${expected}`)
      }
      if (typeof converted === 'string' || converted instanceof Uint8Array) size += converted.length
      return converted
    }
  }

  function typeConverter(type: Column['type'], path: string): Convert {
    if (typeof type === 'string') return requiresSameKind ? sameKindConverter(type) : primitiveConverter(type)
    const below = path === '' ? '' : `${path}.`
    const columns = childrenOf(type)
    const converters = columns.map((column) => columnConverter(column, below + column.name))
    if (type.type === 'list') {
      return (value, schema) =>
        Array.isArray(value) ? value.map((item) => converters[0]!(item, schema?.items)) : undefined
    }
    if (type.type === 'map') {
      return (value, schema) =>
        isFields(value) || value instanceof Map
          ? entriesOf(value).map(([key, item]) => ({
              key: converters[0]!(key, schema?.keys),
              value: converters[1]!(item, schema?.values),
            }))
          : undefined
    }
    const columnIndexes = new Map(columns.map(({ name }, index) => [keyOf(name), index]))
    return (value, schema) => {
      if (!isFields(value)) return undefined
      const schemas: Schema[] = []
      for (const field of schema?.fields ?? []) {
        const at = columnIndexes.get(keyOf(field.name))
        if (at !== undefined && (value[field.name] ?? null) !== null) schemas[at] = field.schema
      }
      const given: unknown[] = []
      for (const [name, item] of Object.entries(value)) {
        if ((item ?? null) === null) continue
        const at = columnIndexes.get(keyOf(name))
        if (at === undefined) onUnknown(below + name)
        else if (given[at] === undefined) given[at] = item
        else throw new DataError(`cannot convert the record: two fields map to column ${below}${columns[at]!.name}`)
      }
      return Object.fromEntries(
        columns.map(({ name }, index) => [name, converters[index]!(given[index], schemas[index] ?? schema?.values)]),
      )
    }
  }

  const convertRow = columnConverter({ type: tableSchema, required: true }, '')
  return (value, schema) => {
    size = 4 * VALUE_OVERHEAD_BYTES
    const fields = convertRow(value, schema ?? undefined) as Fields
    return { fields, size }
  }
}

export function valueAt(row: Fields, path: readonly string[]): Value | null {
  let value: unknown = row
  for (const name of path) value = (value as Fields | null)?.[name] ?? null
  return value as Value | null
}

function sameKindConverter(type: string): Convert {
  const convert = primitiveConverter(type)
  let accepted: Schema | undefined
  return (value, schema) => {
    if (schema !== undefined && schema !== accepted && !isSameKind(type, schema)) return undefined
    accepted = schema
    return convert(value, schema)
  }
}

function primitiveConverter(type: string): Convert {
  const { read } = requirePrimitive(type)
  if (!NUMBER_TYPES.test(type)) return read
  return (value, schema) => {
    const number = read(value, schema)
    return number === undefined || preservesDigits(number, value, schema) ? number : undefined
  }
}

/** A column that has become text or an exact number in its source must not lose leading zeros or digits. */
function preservesDigits(number: unknown, value: unknown, schema: Schema | undefined): boolean {
  if (schema === undefined) return true
  if (schema.type.startsWith('int')) return number === value || typeof number !== 'number' || BigInt(number) === value
  if (typeof value !== 'string') return true
  if (schema.name === undefined) return /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/.test(value)
  return typeof number !== 'number' || Decimal.of(number).compare(Decimal.of(value)) === 0
}
