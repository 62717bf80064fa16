/** Between the types of SQL and Protobuf. */
import { Decimal } from '@ottla/base'
import { LABEL, mapEntry, type ParsedProto, type ProtoField, type ProtoMessage, TYPES } from '@ottla/schema'
import { SqlError } from '../errors.ts'
import { Time } from '../functions/time.ts'
import type { Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import {
  ANY,
  arrayOf,
  BIGINT,
  BOOLEAN,
  BYTES,
  DATE,
  DOUBLE,
  decimal,
  type Field,
  INTEGER,
  mapOf,
  NUMBER,
  named,
  type SqlType,
  STRING,
  structOf,
  TIME,
  TIMESTAMP,
} from '../types/type.ts'
import { MAX_FIELDS } from './avro.ts'

const SCALARS: Readonly<Record<string, string>> = {
  BOOLEAN: 'bool',
  INTEGER: 'int32',
  BIGINT: 'int64',
  DOUBLE: 'double',
  STRING: 'string',
  BYTES: 'bytes',
}

const WELL_KNOWN: readonly (readonly [type: SqlType, name: string, file: string])[] = [
  [TIMESTAMP, 'google.protobuf.Timestamp', 'google/protobuf/timestamp.proto'],
  [DATE, 'google.type.Date', 'google/type/date.proto'],
  [TIME, 'google.type.TimeOfDay', 'google/type/timeofday.proto'],
  [NUMBER, 'confluent.type.Decimal', 'confluent/type/decimal.proto'],
]

/** As in ksqlDB, the fields are not `optional`: a null comes back as 0 or as an empty string. */
export function protobufSchema(fields: readonly Field[], fullName = 'ConnectDefault1'): string {
  const files = new Set<string>()
  let count = 1
  const message = (name: string, all: readonly Field[]): string => {
    const nested: string[] = []
    const single = (type: SqlType): string => {
      const known = WELL_KNOWN.find(([{ kind }]) => kind === type.kind)
      if (known !== undefined) files.add(known[2])
      if ('item' in type)
        throw new SqlError('Protobuf has no arrays or maps inside of others. Put a struct between them')
      if (type.kind !== 'STRUCT') return known?.[1] ?? SCALARS[type.kind]!
      const inner = `ConnectDefault${++count}`
      nested.push(message(inner, type.fields))
      return inner
    }
    const lines = all.map(({ name, type }, at) => {
      const item = 'item' in type ? type.item : type
      const text =
        type.kind === 'ARRAY'
          ? `repeated ${single(item)}`
          : type.kind === 'MAP'
            ? `map<string, ${single(item)}>`
            : single(item)
      if (item.kind !== 'DECIMAL') return `${text} ${name} = ${at + 1};`
      files.add('confluent/meta.proto')
      const params = `{ key: "precision", value: "${item.precision}" }, { key: "scale", value: "${item.scale}" }`
      return `${text} ${name} = ${at + 1} [(confluent.field_meta) = { params: [${params}] }];`
    })
    return `message ${name} {\n${[...lines, ...nested].join('\n')}\n}`
  }
  const dot = fullName.lastIndexOf('.')
  const body = message(fullName.slice(dot + 1), fields)
  const head = ['syntax = "proto3";', ...(dot < 0 ? [] : [`package ${fullName.slice(0, dot)};`])]
  return [...head, ...Array.from(files, (file) => `import "${file}";`), body].join('\n')
}

/** A message that contains itself has the type `ANY` there. */
export function protobufType(
  parsed: ParsedProto,
  message: ProtoMessage,
  outer: readonly ProtoMessage[] = [],
  budget: { left: number } = { left: MAX_FIELDS },
): SqlType {
  if (outer.includes(message)) return ANY
  const single = ({ type, typeName, params }: ProtoField): SqlType => {
    if (--budget.left < 0) throw new SqlError(`the schema has more than ${MAX_FIELDS} fields`)
    const name = TYPES[type]!
    const known = WELL_KNOWN.find((one) => `.${one[1]}` === typeName)?.[0]
    if (known === NUMBER && params?.['precision'] !== undefined)
      return decimal(Number(params['precision']), Number(params['scale'] ?? 0))
    if (name === 'message')
      return known ?? protobufType(parsed, parsed.message(typeName!)!, [...outer, message], budget)
    if (/\d$/.test(name)) return /^(?:s?int|sfixed)32$/.test(name) ? INTEGER : BIGINT
    return name === 'bool' ? BOOLEAN : name === 'bytes' ? BYTES : name === 'string' || name === 'enum' ? STRING : DOUBLE
  }
  return structOf(
    message.field.map((field) => {
      const entry = mapEntry(message, field)
      const type = entry
        ? mapOf(single(entry.field[1]!))
        : field.label === LABEL.repeated
          ? arrayOf(single(field))
          : single(field)
      return { name: field.name, type }
    }),
  )
}

/** Gives a value the names and the well-known messages of a schema. */
export function protobufValue(value: Value, parsed: ParsedProto, message: ProtoMessage): unknown {
  if (value instanceof Decimal)
    return { value: Buffer.from(value.toBytes()), precision: value.precision, scale: value.scale }
  if (value instanceof Time) return timeMessage(value)
  if (!isObject(value)) return value
  const single = (one: Value, { type, typeName }: ProtoField): unknown =>
    TYPES[type] === 'message' ? protobufValue(one, parsed, parsed.message(typeName!)!) : one
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => {
      const field = named(message.field, name)
      if (field === undefined || one === null) return [field?.name ?? name, one]
      const item = mapEntry(message, field)?.field[1]
      if (item !== undefined && isObject(one))
        return [field.name, Object.fromEntries(Object.entries(one).map(([key, inner]) => [key, single(inner, item)]))]
      return [field.name, Array.isArray(one) ? one.map((inner: Value) => single(inner, field)) : single(one, field)]
    }),
  )
}

function timeMessage({ kind, nanos: all, date }: Time): object {
  const nanos = ((all % 1_000_000_000n) + 1_000_000_000n) % 1_000_000_000n
  if (kind === 'timestamp') return { seconds: (all - nanos) / 1_000_000_000n, nanos }
  if (kind === 'date') return { year: date.getUTCFullYear(), month: date.getUTCMonth() + 1, day: date.getUTCDate() }
  return { hours: date.getUTCHours(), minutes: date.getUTCMinutes(), seconds: date.getUTCSeconds(), nanos }
}
