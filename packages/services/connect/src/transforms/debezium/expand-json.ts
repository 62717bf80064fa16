/** The payload of an outbox event as a struct, with a schema that is derived from its JSON. */
import { fieldName } from '../../connectors/debezium/names.ts'
import { exactNumber } from '../../converters/simple.ts'
import type { Data, Field, Schema } from '../../data/schema.ts'
import { DataError } from '../../errors.ts'
import type { OutboxConfig } from './event-router-config.ts'

/** Preserves a number's source text, because `1.0` must become a double and `1` an integer. */
class NumberLiteral {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

type Reviver = (key: string, value: unknown, context?: { readonly source: string }) => unknown

const keepDigits: Reviver = (_key, value, context) =>
  typeof value === 'number' ? new NumberLiteral(context!.source) : value
const typedData = (type: Schema['type'], value: unknown, more: Partial<Schema> = {}): Data => ({
  schema: { type, optional: true, ...more },
  value,
})

/** Throws if the string is not a JSON object or array, or if no schema can describe it. */
export function expandJson(text: string, config: OutboxConfig): Data {
  const data = /^[[{]/.test(text)
    ? inferData(JSON.parse(text, keepDigits), config['table.field.event.payload'], config)
    : null
  if (data === null) throw new DataError('the payload is not a JSON object or a non-empty array')
  return data
}

/** Returns null to omit the value. `name` names the schema of a struct. */
function inferData(json: unknown, name: string, config: OutboxConfig): Data | null {
  if (json === null) return config['table.json.payload.null.behavior'] === 'ignore' ? null : typedData('bytes', null)
  if (typeof json !== 'object') return typedData(typeof json as 'string' | 'boolean', json)
  if (json instanceof NumberLiteral) return inferNumberData(json.text)
  if (Array.isArray(json)) return inferArrayData(json, name, config)
  const parts = Object.entries(json).flatMap(([key, item]) => {
    const field = fieldName(key, config['field.name.adjustment.mode'])
    const data = inferData(item, name === '' ? field : `${name}.${field}`, config)
    return data === null ? [] : [{ name: field, schema: data.schema!, value: data.value }]
  })
  const value = Object.fromEntries(parts.map((part) => [part.name, part.value]))
  if (Object.keys(value).length < parts.length) throw new DataError('two fields would have the same name')
  const fields = parts.map((part) => ({ name: part.name, schema: part.schema }))
  return typedData('struct', value, name === '' ? { fields } : { name, fields })
}

function inferNumberData(text: string): Data {
  if (/[.eE]/.test(text)) return typedData('double', Number(text))
  const value = text.length > 20 ? null : BigInt(text)
  if (value === null || BigInt.asIntN(64, value) !== value) throw new DataError('an integer has more than 64 bits')
  return typedData(BigInt.asIntN(32, value) === value ? 'int32' : 'int64', exactNumber(value))
}

function inferArrayData(json: readonly unknown[], name: string, config: OutboxConfig): Data | null {
  if (json.length === 0) {
    const isKept = config['table.json.payload.empty.array.behavior'] === 'optional_string'
    return isKept ? typedData('array', [], { items: { type: 'string', optional: true } }) : null
  }
  // In Debezium, the structs in an array of arrays have no name.
  const items = json.map((item) => inferData(item, Array.isArray(item) ? '' : name, config))
  if (items.some((item, index) => item === null && json[index] !== null)) {
    throw new DataError('an array contains an empty array')
  }
  const schemas = items.flatMap((item) => item?.schema ?? [])
  if (schemas.length === 0) throw new DataError('an array contains only nulls')
  const values = items.map((item) => item?.value ?? null)
  return typedData('array', values, { items: mergeSchemas(schemas) })
}

/** Merges the schemas of array items. `bytes` represents null, so it is compatible with every type. */
function mergeSchemas(all: readonly Schema[]): Schema {
  const schemas = all.filter(({ type }) => type !== 'bytes')
  const [first = all[0]!] = schemas
  if (schemas.some(({ type }) => type !== first.type)) throw new DataError('an array contains items of different types')
  if (first.type === 'array') return { ...first, items: mergeSchemas(schemas.map(({ items }) => items!)) }
  if (first.type !== 'struct') return first
  const byName = Map.groupBy(
    schemas.flatMap(({ fields }) => fields!),
    ({ name }) => name,
  )
  const fields = Array.from(
    byName,
    ([name, same]): Field => ({ name, schema: mergeSchemas(same.map(({ schema }) => schema)) }),
  )
  return { ...first, fields }
}
