/** Schemas and values of Connect as Protobuf, in the form of Confluent's converter. */
import { validName } from '../../avro/schema.ts'
import { decimalToBytes, scaleOf } from '../../data/decimal.ts'
import { type Field, LogicalType, type Schema, type SchemaType } from '../../data/schema.ts'
import { entriesOf, fieldsOf, itemsOf, msOf, valueOf } from '../../data/values.ts'
import { DataError } from '../../errors.ts'

/** How a field says that it is null. `lost`: it cannot. */
export type Nulls = 'lost' | 'optional' | 'wrapper'

type Write = (value: unknown) => unknown

interface ProtoType {
  readonly name: string
  readonly write: Write
}

/** The type of Protobuf, and the message that wraps it. */
const SIMPLE: Readonly<Partial<Record<SchemaType, readonly [string, string]>>> = {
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

interface Logical {
  readonly name: string
  readonly file: string
  readonly write: (value: unknown, schema: Schema) => object
}

const timeOf = (value: unknown, { name }: Schema): Date => new Date(msOf(name!, value))

const LOGICAL: Readonly<Record<string, Logical>> = {
  [LogicalType.decimal]: {
    name: 'confluent.type.Decimal',
    file: 'confluent/type/decimal.proto',
    write: (value, schema) => ({ value: decimalToBytes(value as string, scaleOf(schema)), scale: scaleOf(schema) }),
  },
  [LogicalType.date]: {
    name: 'google.type.Date',
    file: 'google/type/date.proto',
    write: (value, schema) => {
      const time = timeOf(value, schema)
      return { year: time.getUTCFullYear(), month: time.getUTCMonth() + 1, day: time.getUTCDate() }
    },
  },
  [LogicalType.time]: {
    name: 'google.type.TimeOfDay',
    file: 'google/type/timeofday.proto',
    write: (value, schema) => {
      const time = timeOf(value, schema)
      const nanos = time.getUTCMilliseconds() * 1e6
      return { hours: time.getUTCHours(), minutes: time.getUTCMinutes(), seconds: time.getUTCSeconds(), nanos }
    },
  },
  [LogicalType.timestamp]: {
    name: 'google.protobuf.Timestamp',
    file: 'google/protobuf/timestamp.proto',
    write: (value, schema) => {
      const time = timeOf(value, schema)
      return { seconds: Math.floor(time.getTime() / 1000), nanos: time.getUTCMilliseconds() * 1e6 }
    },
  },
}

/** The text of a `.proto` file, the name of its message, and a function that gives a value the form of this message. */
export function protoOf(schema: Schema, nulls: Nulls): ProtoType & { readonly text: string } {
  const file = new ProtoFile(nulls)
  const lines: string[] = []
  const wrapper = SIMPLE[schema.type]?.[1]
  if (schema.type !== 'struct' && wrapper === undefined) {
    throw new DataError(
      `Protobuf has no message for the type ${schema.type}. The transformation HoistField puts it into a struct`,
    )
  }
  // A single value is in a message like Google's wrappers.
  const whole: Schema =
    wrapper === undefined
      ? schema
      : { type: 'struct', name: wrapper, fields: [{ name: 'value', schema: { ...schema, optional: false } }] }
  const { name, write } = file.type(whole, lines)
  const space = validName(whole.name ?? '')
    .split('.')
    .slice(0, -1)
    .join('.')
  const head = [
    ...(space === '' ? [] : [`package ${space};`]),
    ...[...file.imports].sort().map((one) => `import "${one}";`),
  ]
  const text = `${['syntax = "proto3";', ...head, ...lines].join('\n')}\n`
  return { text, name, write: wrapper === undefined ? write : (value) => write({ value }) }
}

class ProtoFile {
  readonly imports = new Set<string>()
  readonly #nulls: Nulls
  #unnamed = 0

  constructor(nulls: Nulls) {
    this.#nulls = nulls
  }

  /** Adds the messages that the type needs to `lines`. */
  type(schema: Schema, lines: string[]): ProtoType {
    const logical = LOGICAL[schema.name ?? '']
    if (logical !== undefined) {
      this.imports.add(logical.file)
      return { name: `.${logical.name}`, write: (value) => logical.write(value, schema) }
    }
    if (schema.type === 'struct') {
      const name =
        schema.name === undefined ? `ConnectDefault${++this.#unnamed}` : validName(schema.name).split('.').at(-1)!
      return this.#message(name, schema.fields!, lines)
    }
    const simple = SIMPLE[schema.type]
    if (simple === undefined)
      throw new DataError(`Protobuf cannot have the type ${schema.type} directly inside an array`)
    if (schema.optional !== true || this.#nulls !== 'wrapper') return { name: simple[0], write: (value) => value }
    this.imports.add('google/protobuf/wrappers.proto')
    return { name: `.google.protobuf.${simple[1]}`, write: (value) => ({ value }) }
  }

  #message(name: string, fields: readonly Field[], lines: string[]): ProtoType {
    const nested: string[] = []
    const parts = fields.map((field) => ({ field, ...this.#field(field.schema, nested) }))
    const own = parts.map(
      ({ field, name: type }, at) => `${type} ${field.name} = ${at + 1}${this.#options(field.schema)};`,
    )
    // Two fields may have the same struct, as `before` and `after` of a change.
    if (!lines.includes(`message ${name} {`))
      lines.push(`message ${name} {`, ...[...own, ...nested].map((line) => `  ${line}`), '}')
    const write: Write = (value) => {
      const given = fieldsOf(value, 'a struct')
      return Object.fromEntries(
        parts.map((part) => {
          const { name: key, schema } = part.field
          const one = valueOf(given, key, schema, schema.optional !== true) ?? null
          return [key, one === null ? null : part.write(one)]
        }),
      )
    }
    return { name, write }
  }

  /** The name includes `repeated` or `optional`. */
  #field(schema: Schema, lines: string[]): ProtoType {
    if (schema.type === 'array') {
      const { name, write } = this.type(schema.items!, lines)
      const item = (one: unknown): unknown => {
        if ((one ?? null) === null) throw new DataError('Protobuf cannot have null in an array')
        return write(one)
      }
      return { name: `repeated ${name}`, write: (value) => itemsOf(value).map(item) }
    }
    if (schema.type === 'map') {
      const fields = [
        { name: 'key', schema: schema.keys! },
        { name: 'value', schema: schema.values! },
      ]
      const { name, write } = this.#message(`ConnectDefault${++this.#unnamed}Entry`, fields, lines)
      return { name: `repeated ${name}`, write: (map) => entriesOf(map).map(([key, value]) => write({ key, value })) }
    }
    const { name, write } = this.type(schema, lines)
    return { name: schema.optional === true && this.#nulls === 'optional' ? `optional ${name}` : name, write }
  }

  /** What the type of Protobuf does not say. */
  #options(schema: Schema): string {
    const { type, name, parameters } = schema.items ?? schema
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
