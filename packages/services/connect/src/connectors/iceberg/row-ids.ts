/** Identifies rows by the values of their id columns. */
import type { SinkRecord } from '../../connector.ts'
import { findField } from '../../data/schema.ts'
import { type Fields, isFields } from '../../data/values.ts'
import { ConfigError, DataError } from '../../errors.ts'
import { type Leaf, leavesOf, type TableSchema } from './metadata.ts'
import { requirePrimitive, type Value } from './primitives.ts'
import { valueAt } from './rows.ts'

/** A JSON array of strings and nulls. It stays the same when a column is promoted from int to long. */
export function tupleKey(values: readonly (Value | null)[]): string {
  return JSON.stringify(values.map(valueKey))
}

function valueKey(value: Value | null): string | null {
  if (value === null) return null
  if (typeof value === 'object') return Buffer.from(value).toString('hex')
  return Object.is(value, -0) ? '-0' : String(value)
}

export class RowIds {
  readonly columns: readonly Leaf[]
  readonly #schema: TableSchema
  readonly #names: readonly string[]

  /** `names` are spelled as in the records. Throws a ConfigError unless they can identify the table's rows. */
  constructor(table: string, schema: TableSchema, names: readonly string[], ignoresCase: boolean) {
    if (names.length === 0) {
      throw new ConfigError(
        `cannot upsert into ${table}: the record key is not a struct. Set iceberg.tables.default-id-columns`,
      )
    }
    const fold = (name: string): string => (ignoresCase ? name.toLowerCase() : name)
    this.#schema = schema
    this.#names = names
    this.columns = names.map((name) => {
      const leaf = leavesOf(schema).find(({ path }) => path.length === 1 && fold(path[0]!) === fold(name))
      if (leaf === undefined) throw new ConfigError(`cannot upsert into ${table}: it has no primitive column ${name}`)
      return leaf
    })
    const declared = schema['identifier-field-ids'] ?? []
    if (
      declared.length > 0 &&
      (declared.length !== names.length || this.columns.some(({ id }) => !declared.includes(id)))
    ) {
      throw new ConfigError(
        `cannot upsert into ${table}: its identifier fields are not (${names.join(', ')}). Change them, or use a new table`,
      )
    }
  }

  /** The schema with the id columns as its identifier fields, if Iceberg allows that for their types. */
  declared(): TableSchema {
    const ids = this.columns.map(({ id }) => id)
    const isAllowed = this.#schema.fields.every(
      ({ id, required, type }) => !ids.includes(id) || (required && type !== 'float' && type !== 'double'),
    )
    return isAllowed ? { ...this.#schema, 'identifier-field-ids': ids } : this.#schema
  }

  /** `row` is the converted value of the record. Throws a DataError. */
  ofRow({ value }: SinkRecord, row: Fields): string {
    const values = this.columns.map(({ path }) => valueAt(row, path))
    // Otherwise, all such records would replace each other.
    const missing = this.#names.find((name, index) => values[index] === null && !Object.hasOwn(value as Fields, name))
    if (missing !== undefined) throw new DataError(`cannot identify the row: the record value has no field ${missing}`)
    return tupleKey(values)
  }

  /** Returns null if the key is out of its column's range, so that no row can have it. Throws a DataError. */
  ofTombstone({ key, keySchema }: SinkRecord): string | null {
    const isPrimitive = key !== null && !isFields(key) && this.#names.length === 1
    const values = this.#names.map((name, index) => {
      if (!isPrimitive && !(isFields(key) && Object.hasOwn(key, name))) {
        throw new DataError(`cannot delete the row: the record key has no field ${name}`)
      }
      const value = isFields(key) ? key[name] : key
      const schema = isPrimitive ? keySchema : keySchema && findField(keySchema, name)?.schema
      const { type } = this.columns[index]!
      const converted = value === null ? null : requirePrimitive(type).read(value, schema ?? undefined)
      if (converted !== undefined || typeof value === 'number' || typeof value === 'bigint') return converted
      throw new DataError(`cannot delete the row: ${name} in the record key does not match the column type ${type}`)
    })
    return values.every((value) => value !== undefined) ? tupleKey(values) : null
  }
}
