/** Converts Connect schemas to Avro like Confluent's AvroConverter, so that readers can restore them. */
import { stringifyJson } from '@ottla/base'
import {
  decimalPrecision,
  decimalScale,
  ENUM,
  FIXED_SIZE,
  type Field,
  hasTextKeys,
  LogicalType,
  type Schema,
  type SchemaType,
  UNION,
} from './connect-schema.ts'
import { Layouts, TypeNames } from './type-names.ts'

type Json = Readonly<Record<string, unknown>>

const DEFAULT_RECORD_NAME = 'io.confluent.connect.avro.ConnectDefault'
export const MAP_ENTRY_NAME = 'io.confluent.connect.avro.MapEntry'

const PRIMITIVE_TYPES: Readonly<Partial<Record<SchemaType, string>>> = {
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

export const AVRO_LOGICAL_TYPES: Readonly<Record<string, string>> = {
  [LogicalType.decimal]: 'decimal',
  [LogicalType.date]: 'date',
  [LogicalType.time]: 'time-millis',
  [LogicalType.timestamp]: 'timestamp-millis',
}

interface AvroOptions {
  /** Whether to write annotations such as `connect.name`. */
  readonly hasMetadata: boolean
  /** Without metadata, still annotates the times for which Connect has no logical type. */
  readonly keepsTimeUnits?: boolean
  /** Returns the default of a schema as Avro's JSON. */
  readonly encodeDefault?: (schema: Schema) => unknown
}

export function toAvroSchema(schema: Schema, options: AvroOptions): string {
  return stringifyJson(new Writer(options).type(schema))
}

class Writer {
  readonly #recordNames = new TypeNames(new Layouts())
  readonly #enumAndFixedNames = new Set<string>()
  readonly #options: AvroOptions
  #unnamedCount = 0

  constructor(options: AvroOptions) {
    this.#options = options
  }

  type(schema: Schema): unknown {
    if (schema.name === UNION) return this.#union(schema)
    const own = this.#required(schema)
    if (schema.optional !== true) return own
    // The default of a field must have the first type of its union.
    return (schema.default ?? null) === null ? ['null', own] : [own, 'null']
  }

  #union({ fields = [], optional, default: fallback }: Schema): unknown[] {
    const branches = fields.map((field) => {
      // A union allows only one string and one bytes branch, so an enum or fixed beside them keeps its type.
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
    if (this.#enumAndFixedNames.has(name)) return name
    this.#enumAndFixedNames.add(name)
    if (size !== undefined) {
      return { type: 'fixed', ...splitName(name), size: Number(size), ...decimalProps(schema), ...this.#props(schema) }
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
        return { type: 'array', items: this.type(schema.items!), ...this.#props(schema) }
      case 'map':
        if (hasTextKeys(schema)) return { type: 'map', values: this.type(schema.values!), ...this.#props(schema) }
        return { type: 'array', items: this.#entry(schema), ...this.#props(schema) }
      default: {
        const type = PRIMITIVE_TYPES[schema.type]!
        const props = { ...decimalProps(schema), ...this.#props(schema) }
        return Object.keys(props).length === 0 ? type : { type, ...props }
      }
    }
  }

  #record(schema: Schema): unknown {
    const preferred = validName(schema.name ?? this.#newName(DEFAULT_RECORD_NAME))
    const { name, isNew } = this.#recordNames.assign(preferred, schema.fields!)
    // A second definition of the same name is not allowed.
    if (!isNew) return name
    const fields = schema.fields!.map((field) => this.#field(field.name, field.schema))
    return { type: 'record', ...splitName(name), fields, ...this.#props(schema) }
  }

  #field(name: string, schema: Schema): Json {
    const type = this.type(schema)
    const doc = schema.doc === undefined ? {} : { doc: schema.doc }
    if ((schema.default ?? null) !== null) return { name, type, ...doc, default: this.#options.encodeDefault?.(schema) }
    return schema.optional === true ? { name, type, ...doc, default: null } : { name, type, ...doc }
  }

  #entry({ keys, values }: Schema): Json {
    const fields = [this.#field('key', keys!), this.#field('value', values!)]
    const name = this.#newName(MAP_ENTRY_NAME)
    return {
      type: 'record',
      ...splitName(name),
      fields,
      ...(name === MAP_ENTRY_NAME ? {} : { 'connect.internal.type': 'MapEntry' }),
    }
  }

  #newName(name: string): string {
    this.#unnamedCount++
    return this.#unnamedCount === 1 ? name : `${name}${this.#unnamedCount}`
  }

  #props({ type, name, avroLogicalType, version, parameters }: Schema): Json {
    const logical =
      name !== undefined && Object.hasOwn(AVRO_LOGICAL_TYPES, name) ? { logicalType: AVRO_LOGICAL_TYPES[name] } : {}
    if (!this.#options.hasMetadata) {
      if (this.#options.keepsTimeUnits !== true) return logical
      if (avroLogicalType !== undefined) return { logicalType: avroLogicalType }
      return name?.startsWith('io.debezium.time.') === true ? { 'connect.name': name } : logical
    }
    return {
      ...(version === undefined ? {} : { 'connect.version': version }),
      ...(parameters === undefined ? {} : { 'connect.parameters': parameters }),
      ...(name === undefined ? {} : { 'connect.name': name }),
      ...(type === 'int8' || type === 'int16' ? { 'connect.type': type } : {}),
      ...logical,
    }
  }
}

function decimalProps(schema: Schema): Json {
  if (schema.name !== LogicalType.decimal) return {}
  return { scale: decimalScale(schema), precision: decimalPrecision(schema, 64) }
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
