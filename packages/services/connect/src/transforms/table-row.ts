/**
 * Presents a topic to a sink as rows: the key is a struct of the key columns, the value is the complete row including
 * those columns, and a tombstone deletes it. Records that cannot be presented in this way fail.
 */
import { createHash } from 'node:crypto'
import { Decimal } from '@ottla/base'
import { VARIABLE_SCALE_DECIMAL } from '@ottla/schema/type-mapping'
import { list, string } from '../config/key.ts'
import { type Config, readConfig } from '../config/read.ts'
import { parseSchemaSetting } from '../converters/json-schema.ts'
import { fromJson } from '../converters/json-value.ts'
import { textOf } from '../converters/simple.ts'
import { plainDecimal } from '../data/decimal.ts'
import { type Conversion, formatVariableDecimal, TextType, textConversion } from '../data/logical-text.ts'
import {
  type Data,
  type Field,
  findField,
  LogicalType,
  NULL_DATA,
  optional,
  type Schema,
  timestampSchema,
} from '../data/schema.ts'
import { type Fields, isFields, requireFields } from '../data/values.ts'
import { DataError } from '../errors.ts'
import type { ConnectRecord } from '../record.ts'
import { isChangeEvent } from './debezium/envelope.ts'
import { DEFAULT_PLACEHOLDER, placeholderTest } from './debezium/unavailable.ts'
import { oncePerSchema, type TransformationType } from './transformation.ts'

export const DEFAULT_KEY_COLUMN = 'key'
/** The limit of Elasticsearch. */
const MAX_ID_BYTES = 512
const STRING_SCHEMA: Schema = { type: 'string' }

/** Unlike a field of a struct, a primitive key cannot be null. */
const required = oncePerSchema((schema) => ({ ...schema, optional: false }))

const configDefinition = {
  mode: string('A `table` requires keys, and has deletes. A `stream` only adds rows, and skips tombstones.', {
    default: 'table',
    oneOf: ['table', 'stream'],
  }),
  'key.fields': list(
    `The key columns. A key with other fields fails. Default: the key's fields, or \`${DEFAULT_KEY_COLUMN}\` for a primitive.`,
    { default: [] },
  ),
  'window.fields': list("With WindowedConverter, the columns for the window's start and a session's end.", {
    default: [],
  }),
  'key.schema': string("The types of schemaless JSON keys, in JsonConverter's notation.", { default: '' }),
  'value.schema': string('The types of schemaless JSON values. A value with other fields fails.', { default: '' }),
  exclude: list('The columns to leave out.', { default: [] }),
  'key.format': string(
    'With `string`, the key becomes the text of its only column, or a JSON array of such texts. Use it for Redis, with `logical.types=text`.',
    {
      default: 'struct',
      oneOf: ['struct', 'string'],
    },
  ),
  'logical.types': string('With `text`, times become ISO 8601, and variable-scale decimals and bits become digits.', {
    default: 'keep',
    oneOf: ['keep', 'text'],
  }),
  'unavailable.value.placeholder': string('A row with this placeholder fails. Empty: no check.', {
    default: DEFAULT_PLACEHOLDER,
  }),
}

export const tableRow: TransformationType = {
  class: 'ottla.connect.transforms.TableRow',
  config: configDefinition,
  create: (props) => {
    const reader = new RowReader(readConfig(configDefinition, props))
    return (record) => {
      const row = reader.read(record)
      return row && { ...record, ...row }
    }
  },
}

interface Cell extends Data {
  readonly name: string
}

class RowReader {
  readonly #config: Config<typeof configDefinition>
  readonly #keySchema: Schema | null
  readonly #valueSchema: Schema | null
  readonly #isPlaceholder: ReturnType<typeof placeholderTest>
  readonly #conversions = new WeakMap<Schema, Conversion>()
  readonly #keyStruct = structBuilder()
  readonly #rowStruct = structBuilder()

  constructor(config: Config<typeof configDefinition>) {
    const placeholder = config['unavailable.value.placeholder']
    this.#config = config
    this.#keySchema = parseSchemaSetting('key.schema', config['key.schema'])
    this.#valueSchema = parseSchemaSetting('value.schema', config['value.schema'])
    this.#isPlaceholder = placeholder === '' ? () => false : placeholderTest(placeholder)
  }

  read(record: ConnectRecord): Pick<ConnectRecord, 'key' | 'value'> | null {
    const isTable = this.#config.mode === 'table'
    const row = this.#unwrap(record.value)
    if (row.value === null && !isTable) return null
    if (record.key.value === null && isTable) {
      throw new DataError('cannot identify the row: the record has no key. Give the source table a primary key')
    }
    const keyCells = record.key.value === null ? [] : this.#keyCells(record.key).map((cell) => this.#convert(cell))
    const key =
      this.#config['key.format'] === 'string'
        ? { schema: STRING_SCHEMA, value: idOf(keyCells) }
        : this.#keyStruct(keyCells)
    if (row.value === null) return { key, value: NULL_DATA }
    const cells = cellsOf(withDeclaredTypes(row, this.#valueSchema)).filter(
      ({ name }) => !this.#config.exclude.includes(name),
    )
    this.#checkComplete(cells)
    return {
      key,
      value: this.#rowStruct(
        mergeKey(
          keyCells,
          cells.map((cell) => this.#convert(cell)),
        ),
      ),
    }
  }

  #unwrap(value: Data): Data {
    // ExtractNewRecordState's `rewrite` mode marks a deletion in this way.
    if (this.#config.mode === 'table' && isFields(value.value) && value.value['__deleted'] === 'true') return NULL_DATA
    if (!isChangeEvent(value)) return value
    const { op } = value.value as Fields
    if (op === 't') {
      throw new DataError(
        'cannot apply a truncate event, because it is not ordered with the other partitions. Capture the table with `ottla connect create URL --changes`, which deletes each row',
      )
    }
    if (this.#config.mode === 'stream' && op !== 'c' && op !== 'r') {
      throw new DataError('cannot apply an update or a delete without a key. Give the source table a primary key')
    }
    return fieldOf(value, 'after')
  }

  #keyCells(given: Data): Cell[] {
    const { 'key.fields': expected, 'window.fields': windowFields } = this.#config
    const key = withDeclaredTypes(windowFields.length === 0 ? given : fieldOf(given, 'key'), this.#keySchema)
    const cells = isFields(key.value)
      ? cellsOf(key)
      : [
          {
            value: key.value,
            schema: this.#config.mode === 'table' ? key.schema && required(key.schema) : key.schema,
            name: expected[0] ?? DEFAULT_KEY_COLUMN,
          },
        ]
    const names = cells.map(({ name }) => name)
    if (expected.length > 0 && !haveSameNames(names, expected)) {
      throw new DataError(
        `the record's key has the columns (${names.join(', ')}), but the target's has (${expected.join(', ')}). After a primary key changes, drop the target, and repeat \`ottla connect create\` for this sink`,
      )
    }
    // JSON does not define an order of fields, but ids depend on it.
    if (key.schema === null) cells.sort((left, right) => (left.name < right.name ? -1 : 1))
    const bounds = windowFields.map((name, index) => {
      const { value: epochMs } = fieldOf(given, index === 0 ? 'start' : 'end')
      if (typeof epochMs !== 'number') {
        throw new DataError(`the key has no window bound for ${name}. Use WindowedConverter`)
      }
      return { name, schema: timestampSchema, value: new Date(epochMs) }
    })
    return [...cells, ...bounds]
  }

  #checkComplete(cells: readonly Cell[]): void {
    const missing = cells.find(({ schema, value }) => this.#isPlaceholder(schema, value))
    if (missing === undefined) return
    throw new DataError(
      `column ${missing.name} contains a placeholder, because the database did not log its unchanged value. Set REPLICA IDENTITY FULL on the source table, and capture it into a new topic`,
    )
  }

  #convert(cell: Cell): Cell {
    if (cell.schema === null) return cell
    let conversion = this.#conversions.get(cell.schema)
    if (conversion === undefined) {
      // Without its default, no later step can substitute it for NULL.
      const { default: fallback, ...plain } = cell.schema
      const schema = fallback === undefined ? cell.schema : plain
      conversion =
        this.#config['logical.types'] === 'text' ? textConversion(schema) : { schema, convert: (value) => value }
      this.#conversions.set(cell.schema, conversion)
    }
    return { name: cell.name, schema: conversion.schema, value: conversion.convert(cell.value) }
  }
}

/** Ignores order and case. */
export function haveSameNames(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((name) => includesName(right, name))
}

export function includesName(names: readonly string[], wanted: string): boolean {
  return names.some((name) => name.toLowerCase() === wanted.toLowerCase())
}

/** The columns of a key, a row or a change event. Empty for a primitive. */
export function columnNamesOf(data: Data): string[] {
  const row = isChangeEvent(data) ? fieldOf(data, 'after') : data
  return row.schema?.fields?.map(({ name }) => name) ?? (isFields(row.value) ? Object.keys(row.value) : [])
}

function fieldOf({ schema, value }: Data, name: string): Data {
  return {
    schema: (schema && findField(schema, name)?.schema) ?? null,
    value: requireFields(value, 'TableRow')[name] ?? null,
  }
}

function cellsOf({ schema, value }: Data): Cell[] {
  const fields = requireFields(value, 'TableRow')
  if (schema?.fields === undefined) {
    return Object.entries(fields).map(([name, item]) => ({ name, schema: null, value: item }))
  }
  return schema.fields.map((field) => ({
    name: field.name,
    schema: field.schema,
    value: fields[field.name] ?? null,
  }))
}

function withDeclaredTypes(data: Data, schema: Schema | null): Data {
  if (schema === null || data.schema !== null) return data
  const undeclared = columnNamesOf(data).find((name) => findField(schema, name) === undefined)
  if (undeclared !== undefined) {
    throw new DataError(
      `the type of the new field ${undeclared} is unknown. Run \`ottla connect create\` again to add it`,
    )
  }
  return { schema, value: fromJson(schema, data.value, true) }
}

function mergeKey(keyCells: readonly Cell[], cells: readonly Cell[]): Cell[] {
  const onlyInKey = keyCells.filter((key) => {
    const cell = cells.find(({ name }) => name === key.name)
    if (cell === undefined) return true
    if (cell.value === key.value || canonicalText(cell) === canonicalText(key)) return false
    throw new DataError(
      `column ${key.name} differs between the record's key and value. Set key.fields to another name, or exclude the value's field`,
    )
  })
  return [...onlyInKey, ...cells]
}

/** Unaffected by widening the column. A decimal may have a variable scale in the key, and a fixed one in the value. */
function canonicalText({ schema, value }: Cell): string | null {
  if (value === null) return null
  const isVariable = schema?.name === VARIABLE_SCALE_DECIMAL
  if (!isVariable && schema?.name !== LogicalType.decimal && schema?.name !== TextType.decimal) {
    return textOf(schema, value)
  }
  return plainDecimal(Decimal.of(isVariable ? formatVariableDecimal(value) : (value as string)).trimmed())
}

function idOf(keyCells: readonly Cell[]): string {
  const texts = keyCells.map(canonicalText)
  const id = texts.length === 1 ? texts[0] : JSON.stringify(texts)
  return id && Buffer.byteLength(id) <= MAX_ID_BYTES
    ? id
    : `sha256:${createHash('sha256').update(JSON.stringify(texts)).digest('hex')}`
}

/** Consecutive rows with the same columns share a schema object, because sinks cache by its identity. */
function structBuilder(): (cells: readonly Cell[]) => Data {
  let current: Schema = { type: 'struct', fields: [] }
  return (cells) => {
    const value = Object.fromEntries(cells.map((cell) => [cell.name, cell.value]))
    // The value's columns come last.
    if ((cells.at(-1)?.schema ?? null) === null) return { schema: null, value }
    const fields = cells.map(({ name, schema, value: item }) => ({ name, schema: schema ?? inferKeySchema(item) }))
    const isSame = (field: Field, index: number): boolean =>
      field.name === fields[index]!.name && field.schema === fields[index]!.schema
    if (current.fields!.length !== fields.length || !current.fields!.every(isSame)) current = { type: 'struct', fields }
    return { schema: current, value }
  }
}

const INFERRED_SCHEMAS: Readonly<Record<string, Schema>> = {
  string: optional({ type: 'string' }),
  boolean: optional({ type: 'boolean' }),
  bigint: optional({ type: 'int64' }),
}

/** A schemaless key must not cost the row its types. */
function inferKeySchema(value: unknown): Schema {
  const schema = INFERRED_SCHEMAS[Number.isInteger(value) ? 'bigint' : typeof value]
  if (schema === undefined) throw new DataError('cannot infer the type of a key column. Set key.schema')
  return schema
}
