/**
 * Schemas of Connect as Avro, in the form of Confluent's AvroConverter. So programs that read Avro can restore the
 * schema of Connect.
 */
import { stringifyJson } from '@ottla/base'
import { decimalPrecision, scaleOf } from '../data/decimal.ts'
import { type Field, LogicalType, type Schema, type SchemaType } from '../data/schema.ts'
import { entriesOf, type Fields, itemsOf } from '../data/values.ts'
import { ENUM, FIXED_SIZE, hasTextKeys, toAvro, UNION } from './value.ts'

type Json = Readonly<Record<string, unknown>>

const UNNAMED = 'io.confluent.connect.avro.ConnectDefault'
export const ENTRY = 'io.confluent.connect.avro.MapEntry'

const SIMPLE: Readonly<Partial<Record<SchemaType, string>>> = {
  int8: 'int',
  int16: 'int',
  int32: 'int',
  int64: 'long',
  float: 'float',
  double: 'double',
  boolean: 'boolean',
  string: 'string',
  bytes: 'bytes',
}

export const LOGICAL: Readonly<Record<string, string>> = {
  [LogicalType.decimal]: 'decimal',
  [LogicalType.date]: 'date',
  [LogicalType.time]: 'time-millis',
  [LogicalType.timestamp]: 'timestamp-millis',
}

/** The Avro schema as JSON. */
export function avroSchemaOf(schema: Schema): string {
  return stringifyJson(new Writer().type(schema))
}

class Writer {
  readonly #names = new Set<string>()
  #unnamed = 0

  type(schema: Schema): unknown {
    if (schema.name === UNION) return this.#union(schema)
    const own = this.#required(schema)
    if (schema.optional !== true) return own
    // The default of a field must have the first type of its union.
    return (schema.default ?? null) === null ? ['null', own] : [own, 'null']
  }

  #union({ fields = [], optional, default: fallback }: Schema): unknown[] {
    const branches = fields.map((field) => {
      // A union can have only one string and one bytes. So beside these, an enum and a fixed keep their types.
      const isAlone = fields.every((other) => other === field || other.schema.type !== field.schema.type)
      return (isAlone ? null : this.#named(field)) ?? this.#required(field.schema)
    })
    if (optional !== true) return branches
    return (fallback ?? null) === null ? ['null', ...branches] : [...branches, 'null']
  }

  /** null if the branch was neither an enum nor a fixed. */
  #named({ name: branch, schema }: Field): unknown {
    const { parameters = {} } = schema
    const size = parameters[FIXED_SIZE]
    const name = size === undefined ? parameters[ENUM] : validName(branch)
    if (name === undefined) return null
    if (this.#names.has(name)) return name
    this.#names.add(name)
    if (size !== undefined) {
      return { type: 'fixed', ...splitName(name), size: Number(size), ...sizeOf(schema), ...propsOf(schema) }
    }
    const symbols = Object.entries(parameters).flatMap(([key, symbol]) => (key.startsWith(`${ENUM}.`) ? symbol : []))
    return { type: 'enum', ...splitName(name), symbols }
  }

  #required(schema: Schema): unknown {
    // All other types are in the table.
    // oxlint-disable-next-line typescript/switch-exhaustiveness-check
    switch (schema.type) {
      case 'struct':
        return this.#record(schema)
      case 'array':
        return { type: 'array', items: this.type(schema.items!), ...propsOf(schema) }
      case 'map':
        if (hasTextKeys(schema)) return { type: 'map', values: this.type(schema.values!), ...propsOf(schema) }
        return { type: 'array', items: this.#entry(schema), ...propsOf(schema) }
      default: {
        const type = SIMPLE[schema.type]!
        const props = { ...sizeOf(schema), ...propsOf(schema) }
        return Object.keys(props).length === 0 ? type : { type, ...props }
      }
    }
  }

  #record(schema: Schema): unknown {
    const name = validName(schema.name ?? this.#newName(UNNAMED))
    // A second definition of the same name is not allowed.
    if (this.#names.has(name)) return name
    this.#names.add(name)
    const fields = schema.fields!.map((field) => this.#field(field.name, field.schema))
    return { type: 'record', ...splitName(name), fields, ...propsOf(schema) }
  }

  #field(name: string, schema: Schema): Json {
    const type = this.type(schema)
    const doc = schema.doc === undefined ? {} : { doc: schema.doc }
    if ((schema.default ?? null) !== null) return { name, type, ...doc, default: defaultOf(schema, schema.default) }
    return schema.optional === true ? { name, type, ...doc, default: null } : { name, type, ...doc }
  }

  #entry({ keys, values }: Schema): Json {
    const fields = [this.#field('key', keys!), this.#field('value', values!)]
    const name = this.#newName(ENTRY)
    return {
      type: 'record',
      ...splitName(name),
      fields,
      ...(name === ENTRY ? {} : { 'connect.internal.type': 'MapEntry' }),
    }
  }

  #newName(name: string): string {
    this.#unnamed++
    return this.#unnamed === 1 ? name : `${name}${this.#unnamed}`
  }
}

/** What Avro cannot say, and the annotations that other programs know. */
function propsOf(schema: Schema): Json {
  const { type, name, version, parameters } = schema
  return {
    ...(version === undefined ? {} : { 'connect.version': version }),
    ...(parameters === undefined ? {} : { 'connect.parameters': parameters }),
    ...(name === undefined ? {} : { 'connect.name': name }),
    ...(type === 'int8' || type === 'int16' ? { 'connect.type': type } : {}),
    ...(name !== undefined && name in LOGICAL ? { logicalType: LOGICAL[name] } : {}),
  }
}

function sizeOf(schema: Schema): Json {
  if (schema.name !== LogicalType.decimal) return {}
  return { scale: scaleOf(schema), precision: decimalPrecision(schema, 64) }
}

/** In Avro, the bytes of a default are a string with one character for each byte, and a union names no branch. */
function defaultOf(schema: Schema, given: unknown): unknown {
  if ((given ?? null) === null) return null
  if (schema.type === 'struct') {
    const parts = schema.fields!.map(({ name, schema: inner }) => {
      return [name, defaultOf(inner, (given as Fields)[name] ?? inner.default)] as const
    })
    return schema.name === UNION ? (parts.find(([, one]) => one !== null)?.[1] ?? null) : Object.fromEntries(parts)
  }
  if (schema.type === 'array') return itemsOf(given).map((item) => defaultOf(schema.items!, item))
  if (schema.type === 'map') {
    const entries = entriesOf(given).map(([key, one]) => [defaultOf(schema.keys!, key), defaultOf(schema.values!, one)])
    return hasTextKeys(schema) ? Object.fromEntries(entries) : entries.map(([key, value]) => ({ key, value }))
  }
  const value = toAvro(schema, given)
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
  return value instanceof Uint8Array ? Buffer.from(value).toString('latin1') : value
}

export function validName(name: string): string {
  return name
    .split('.')
    .map((part) => part.replaceAll(/\W/g, '_').replace(/^(?=\d)/, '_'))
    .join('.')
}

function splitName(name: string): Json {
  const dot = name.lastIndexOf('.')
  return dot === -1 ? { name } : { name: name.slice(dot + 1), namespace: name.slice(0, dot) }
}
