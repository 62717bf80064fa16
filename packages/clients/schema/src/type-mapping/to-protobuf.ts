/** Connect's schemas as Protobuf, in the form of Confluent's converter. */

import { pushAll } from '@ottla/base/arrays'
import { namespaceOf, shortName } from '../avro/types.ts'
import { TYPE_NAMES } from '../protobuf/descriptor.ts'
import type { TimeKind } from '../times.ts'
import { entryFields, type Field, LogicalType, type Schema, type SchemaType } from './connect-schema.ts'
import { validName } from './to-avro.ts'
import { Layouts, TypeNames } from './type-names.ts'

/** How a field represents null. With `lost`, it reads back as 0 or as an empty string. */
export type NullEncoding = 'lost' | 'optional' | 'wrapper'

interface ProtobufOptions {
  readonly nulls: NullEncoding
  /** Writes `map<string, V>` instead of repeated entries. All keys must be strings then. */
  readonly hasNativeMaps?: boolean
}

/** The message definitions of a file, or those nested in a message. */
interface Scope {
  readonly names: TypeNames
  readonly lines: string[]
}

/** A field declaration that begins with one of these words does not refer to a message of that name. */
const KEYWORDS = [...TYPE_NAMES, ...'extend extensions map oneof option optional repeated required reserved'.split(' ')]

/** The type of Protobuf, and the message that wraps it. */
const PRIMITIVE_TYPES: Readonly<Partial<Record<SchemaType, readonly [string, string]>>> = {
  int8: ['int32', 'Int32Value'],
  int16: ['int32', 'Int32Value'],
  int32: ['int32', 'Int32Value'],
  int64: ['int64', 'Int64Value'],
  float: ['float', 'FloatValue'],
  double: ['double', 'DoubleValue'],
  boolean: ['bool', 'BoolValue'],
  string: ['string', 'StringValue'],
  bytes: ['bytes', 'BytesValue'],
}

export const WELL_KNOWN_TYPES = [
  { kind: 'decimal', name: '.confluent.type.Decimal', file: 'confluent/type/decimal.proto' },
  { kind: 'date', name: '.google.type.Date', file: 'google/type/date.proto' },
  { kind: 'time', name: '.google.type.TimeOfDay', file: 'google/type/timeofday.proto' },
  { kind: 'timestamp', name: '.google.protobuf.Timestamp', file: 'google/protobuf/timestamp.proto' },
] as const

/** The well-known message for a time. `nanos` is the fraction of its second. */
export function timeMessage(kind: TimeKind, date: Date, nanos: number = date.getUTCMilliseconds() * 1e6): object {
  if (kind === 'timestamp') return { seconds: Math.floor(date.getTime() / 1000), nanos }
  if (kind === 'date') return { year: date.getUTCFullYear(), month: date.getUTCMonth() + 1, day: date.getUTCDate() }
  return { hours: date.getUTCHours(), minutes: date.getUTCMinutes(), seconds: date.getUTCSeconds(), nanos }
}

/** The text of a `.proto` file, and the name of its message. A primitive becomes the field `value` of a wrapper. */
export function toProtobufSchema(schema: Schema, options: ProtobufOptions): { text: string; name: string } {
  const wrapper = PRIMITIVE_TYPES[schema.type]?.[1]
  const root: Schema =
    wrapper === undefined
      ? schema
      : { type: 'struct', name: wrapper, fields: [{ name: 'value', schema: { ...schema, optional: false } }] }
  const file = new ProtoFile(options)
  const lines: string[] = []
  const name = file.type(root, { names: new TypeNames(file.layouts), lines })
  const packageName = namespaceOf(validName(root.name ?? ''))
  const imports = [...file.imports].sort().map((path) => `import "${path}";`)
  return {
    name,
    text: ['syntax = "proto3";', ...(packageName ? [`package ${packageName};`] : []), ...imports, ...lines, ''].join(
      '\n',
    ),
  }
}

class ProtoFile {
  readonly imports = new Set<string>()
  readonly #options: ProtobufOptions
  readonly layouts: Layouts
  #unnamedCount = 0

  constructor(options: ProtobufOptions) {
    this.#options = options
    this.layouts = new Layouts(options.nulls === 'lost')
  }

  /** Returns the name of the type, and adds the messages that it needs to `scope`. */
  type(schema: Schema, scope: Scope): string {
    const logical = WELL_KNOWN_TYPES.find(({ kind }) => LogicalType[kind] === schema.name)
    if (logical !== undefined) {
      this.imports.add(logical.file)
      return logical.name
    }
    if (schema.type === 'struct') {
      return this.#message(
        shortName(validName(schema.name ?? `ConnectDefault${++this.#unnamedCount}`)),
        schema.fields!,
        scope,
      )
    }
    const simple = PRIMITIVE_TYPES[schema.type]
    if (simple === undefined) {
      throw new RangeError('Protobuf does not support directly nested arrays or maps. Wrap the inner one in a struct')
    }
    if (schema.optional !== true || this.#options.nulls !== 'wrapper') return simple[0]
    this.imports.add('google/protobuf/wrappers.proto')
    return `.google.protobuf.${simple[1]}`
  }

  #message(preferredName: string, fields: readonly Field[], scope: Scope): string {
    const fieldNames = fields.map((field) => field.name)
    const invalid = fieldNames.find((fieldName) => !/^[A-Za-z_]\w*$/.test(fieldName))
    if (invalid !== undefined) throw new RangeError(`"${invalid}" is not a valid Protobuf field name. Rename the field`)
    // Fields and nested messages share one namespace.
    const nested: Scope = { names: new TypeNames(this.layouts, [...KEYWORDS, ...fieldNames]), lines: [] }
    const own = fields.map(
      (field, index) =>
        `${this.#field(field.schema, nested)} ${field.name} = ${index + 1}${this.#fieldMeta(field.schema)};`,
    )
    // Two fields may have the same struct, as `before` and `after` of a change.
    const { name, isNew } = scope.names.assign(preferredName, fields)
    if (isNew) pushAll(scope.lines, [`message ${name} {`, ...[...own, ...nested.lines].map((line) => `  ${line}`), '}'])
    return name
  }

  /** The type with its label. */
  #field(schema: Schema, scope: Scope): string {
    if (schema.type === 'array') return `repeated ${this.type(schema.items!, scope)}`
    if (schema.type === 'map') {
      if (this.#options.hasNativeMaps === true) return `map<string, ${this.type(schema.values!, scope)}>`
      return `repeated ${this.#message(`ConnectDefault${++this.#unnamedCount}Entry`, entryFields(schema), scope)}`
    }
    const name = this.type(schema, scope)
    return schema.optional === true && this.#options.nulls === 'optional' ? `optional ${name}` : name
  }

  /** Type details that Protobuf cannot express. */
  #fieldMeta(schema: Schema): string {
    const mapValues = this.#options.hasNativeMaps === true ? schema.values : undefined
    const { type, name, parameters } = schema.items ?? mapValues ?? schema
    const params = {
      'connect.type': type === 'int8' || type === 'int16' ? type : undefined,
      ...(name === LogicalType.decimal
        ? { precision: parameters?.['connect.decimal.precision'], scale: parameters?.['scale'] }
        : {}),
    }
    const pairs = Object.entries(params).flatMap(([key, value]) =>
      value === undefined ? [] : `{ key: "${key}", value: "${value}" }`,
    )
    if (pairs.length === 0) return ''
    this.imports.add('confluent/meta.proto')
    return ` [(confluent.field_meta) = { params: [${pairs.join(', ')}] }]`
  }
}
