/** Messages of Protobuf as schemas and values of Connect, in the form of Confluent's converter. */
import { LABEL, mapEntry, type ParsedProto, type ProtoField, type ProtoMessage, TYPES } from '@ottla/schema'
import { MAX_TYPES } from '../../avro/read.ts'
import { decimalToText } from '../../data/decimal.ts'
import {
  dateSchema,
  decimalSchema,
  optional,
  type Schema,
  type SchemaType,
  type Typed,
  timeSchema,
  timestampSchema,
} from '../../data/schema.ts'
import { type Fields, mapOf } from '../../data/values.ts'
import { DataError } from '../../errors.ts'
import { exactNumber } from '../simple.ts'

type Numbers = Readonly<Record<string, number>>

const WRAPPER = /^(?:Double|Float|U?Int32|U?Int64|Bool|String|Bytes)Value$/
const SIMPLE: Readonly<Record<string, SchemaType>> = {
  double: 'double',
  float: 'float',
  int32: 'int32',
  sint32: 'int32',
  sfixed32: 'int32',
  bool: 'boolean',
  string: 'string',
  bytes: 'bytes',
}

const time = (schema: Schema, ms: (parts: Numbers) => number): Typed => ({
  schema,
  read: (parts) => new Date(ms(parts as Numbers)),
})
const millis = (nanos = 0): number => Math.floor(nanos / 1e6)

const TIMES: Readonly<Record<string, Typed>> = {
  '.google.protobuf.Timestamp': time(timestampSchema, ({ seconds = 0, nanos }) => seconds * 1000 + millis(nanos)),
  // `Date.UTC` would put the years up to 99 into the 20th century.
  '.google.type.Date': time(dateSchema, ({ year = 0, month = 0, day = 0 }) => {
    if (month === 0 || day === 0) throw new DataError('a google.type.Date has no month or no day, so it is no date')
    return new Date(0).setUTCFullYear(year, month - 1, day)
  }),
  '.google.type.TimeOfDay': time(timeSchema, ({ hours = 0, minutes = 0, seconds = 0, nanos }) =>
    Date.UTC(1970, 0, 1, hours, minutes, seconds, millis(nanos)),
  ),
}

/**
 * With `unwraps`, fields with types such as google.protobuf.StringValue are single values. A whole record of such a
 * type always is.
 */
export function typedProto(parsed: ParsedProto, message: ProtoMessage, unwraps: boolean): Typed {
  const typed = new Messages(parsed, unwraps).struct(message, `${parsed.file.package}.${message.name}`, [])
  return WRAPPER.test(message.name) && message.field.length === 1 ? unwrapped(typed) : typed
}

function unwrapped({ schema, read }: Typed): Typed {
  const inner = schema.fields![0]!.schema
  return { schema: inner, read: (value) => (read(value) as Fields)['value'] ?? emptyOf(inner) }
}

function emptyOf({ type }: Schema): unknown {
  return type === 'string' ? '' : type === 'bytes' ? Buffer.alloc(0) : type !== 'boolean' && 0
}

class Messages {
  readonly #parsed: ParsedProto
  readonly #unwraps: boolean
  #fields = 0

  constructor(parsed: ParsedProto, unwraps: boolean) {
    this.#parsed = parsed
    this.#unwraps = unwraps
  }

  /** `outer` has the names of the messages that contain this one. Each member of a oneof is a field of its own. */
  struct(message: ProtoMessage, fullName: string, outer: readonly string[]): Typed {
    const name = fullName.replace(/^\./, '')
    if (outer.includes(name))
      throw new DataError(`the message ${name} contains itself, and Connect has no such schemas`)
    this.#fields += message.field.length
    if (this.#fields > MAX_TYPES) throw new DataError(`with its inner messages, ${outer[0]} has too many fields`)
    const parts = message.field.map((field) => ({ name: field.name, ...this.#field(message, field, [...outer, name]) }))
    const fields = parts.map((part) => ({ name: part.name, schema: optional(part.schema) }))
    return {
      schema: { type: 'struct', fields, ...(message.name.startsWith('ConnectDefault') ? {} : { name }) },
      read: (value) =>
        Object.fromEntries(
          parts.map((part) => {
            const one = (value as Fields)[part.name] ?? null
            return [part.name, one === null ? null : part.read(one)]
          }),
        ),
    }
  }

  #field(message: ProtoMessage, field: ProtoField, outer: readonly string[]): Typed {
    const entry = mapEntry(message, field)
    const item = entry === null ? this.#single(field, outer) : this.struct(entry, field.typeName!, outer)
    if (field.label !== LABEL.repeated) return item
    const names = item.schema.fields?.map(({ name }) => name).join()
    if (names !== 'key,value' || !field.typeName!.endsWith('Entry')) {
      return { schema: { type: 'array', items: item.schema }, read: (items) => (items as unknown[]).map(item.read) }
    }
    const [keys, values] = item.schema.fields!.map((one) => one.schema) as [Schema, Schema]
    // A real map arrives as an object, so its keys are strings.
    const keyOf = (key: string): unknown =>
      keys.type === 'string' ? key : keys.type === 'boolean' ? key === 'true' : exactNumber(BigInt(key || 0))
    const read = (map: unknown): unknown => {
      const entries =
        entry === null
          ? (map as Fields[])
          : Object.entries(map as Fields).map(([key, value]) => ({ key: keyOf(key), value }))
      return mapOf(
        keys,
        (entries.map(item.read) as Fields[]).map(({ key, value }) => [key, value]),
      )
    }
    return { schema: { type: 'map', keys: { ...keys, optional: false }, values }, read }
  }

  #single({ type, typeName = '', params = {} }: ProtoField, outer: readonly string[]): Typed {
    const kind = TYPES[type]!
    if (kind === 'enum') return { schema: { type: 'string', name: typeName.slice(1) }, read: String }
    if (kind !== 'message') {
      // Connect has no numbers without a sign, so the largest ones become negative.
      const read = (value: unknown): unknown =>
        typeof value === 'bigint' ? exactNumber(BigInt.asIntN(64, value)) : value
      return { schema: { type: (params['connect.type'] as SchemaType | undefined) ?? SIMPLE[kind] ?? 'int64' }, read }
    }
    if (typeName === '.confluent.type.Decimal') return decimal(params)
    const known = TIMES[typeName]
    if (known !== undefined) return known
    const message = this.#parsed.message(typeName)!
    const typed = this.struct(message, typeName, outer)
    return this.#unwraps && typeName.startsWith('.google.protobuf.') && WRAPPER.test(message.name)
      ? unwrapped(typed)
      : typed
  }
}

/** A decimal of Connect has its scale in the schema. If the field does not name one, the value is a string. */
function decimal({ scale, precision }: Readonly<Record<string, string>>): Typed {
  const read = (parts: unknown): string =>
    decimalToText((parts as Fields)['value'] as Buffer, (parts as Numbers)['scale']!)
  if (scale === undefined) return { schema: { type: 'string' }, read }
  const parameters = { scale, ...(precision === undefined ? {} : { 'connect.decimal.precision': precision }) }
  return { schema: { ...decimalSchema(Number(scale)), parameters }, read }
}
