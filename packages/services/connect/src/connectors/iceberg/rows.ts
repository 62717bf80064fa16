/** Converts the values of records into rows of a table. */
import { entriesOf, type Fields, isFields, kindOf } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import { type Column, childrenOf, type StructType } from './metadata.ts'
import { primitiveOf, type Value } from './primitives.ts'

/** The approximate memory overhead per value. */
const VALUE_BYTES = 32

export interface RowOptions {
  readonly ignoresCase: boolean
  /** Called with the path of a field that has a value but no column. */
  readonly onUnknown: (path: string) => void
}

type Convert = (value: unknown) => unknown

/** The returned function throws a DataError on a type mismatch. `size` estimates the row's memory in bytes. */
export function rowReader(
  schema: StructType,
  { ignoresCase, onUnknown }: RowOptions,
): (value: unknown) => { fields: Fields; size: number } {
  let size = 0
  const keyOf = (name: string): string => (ignoresCase ? name.toLowerCase() : name)

  function columnConverter({ type, required }: Pick<Column, 'type' | 'required'>, path: string): Convert {
    const convert = typeConverter(type, path)
    const expected = typeof type === 'string' ? type : type.type
    return (value) => {
      size += VALUE_BYTES
      if ((value ?? null) === null && !required) return null
      const converted = (value ?? null) === null ? undefined : convert(value)
      if (converted === undefined) {
        throw new DataError(`${path || 'the value'} (${kindOf(value)}) does not fit the type ${expected} in the table`)
      }
      if (typeof converted === 'string' || converted instanceof Uint8Array) size += converted.length
      return converted
    }
  }

  function typeConverter(type: Column['type'], path: string): Convert {
    if (typeof type === 'string') return primitiveOf(type).read
    const below = path === '' ? '' : `${path}.`
    const columns = childrenOf(type)
    const converters = columns.map((column) => columnConverter(column, below + column.name))
    if (type.type === 'list') return (value) => (Array.isArray(value) ? value.map(converters[0]!) : undefined)
    if (type.type === 'map') {
      return (value) =>
        isFields(value) || value instanceof Map
          ? entriesOf(value).map(([key, one]) => ({ key: converters[0]!(key), value: converters[1]!(one) }))
          : undefined
    }
    const columnIndexes = new Map(columns.map(({ name }, at) => [keyOf(name), at]))
    return (value) => {
      if (!isFields(value)) return undefined
      const given: unknown[] = []
      for (const [name, one] of Object.entries(value)) {
        if ((one ?? null) === null) continue
        const at = columnIndexes.get(keyOf(name))
        if (at === undefined) onUnknown(below + name)
        else if (given[at] === undefined) given[at] = one
        else throw new DataError(`two fields belong to the column ${below}${columns[at]!.name}`)
      }
      return Object.fromEntries(columns.map(({ name }, at) => [name, converters[at]!(given[at])]))
    }
  }

  const convertRow = columnConverter({ type: schema, required: true }, '')
  return (value) => {
    size = 4 * VALUE_BYTES
    const fields = convertRow(value) as Fields
    return { fields, size }
  }
}

export function valueAt(row: Fields, path: readonly string[]): Value | null {
  let value: unknown = row
  for (const name of path) value = (value as Fields | null)?.[name] ?? null
  return value as Value | null
}
