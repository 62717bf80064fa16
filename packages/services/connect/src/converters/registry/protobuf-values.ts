/** Converts between Protobuf messages and Connect's values, like Confluent's converter. */

import type { ParsedProto, ProtoMessage, TimeKind } from '@ottla/schema'
import { entryFields } from '@ottla/schema/connect-schema'
import { type DataType, fromProtobuf, timeMessage } from '@ottla/schema/type-mapping'
import { decimalToBytes, decimalToText, scaleOf } from '../../data/decimal.ts'
import { type Field, LogicalType, type Schema } from '../../data/schema.ts'
import { entriesOf, type Fields, itemsOf, requireFields, toEpochMs, valueOf } from '../../data/values.ts'
import { DataError, withDataErrors } from '../../errors.ts'
import { exactNumber } from '../simple.ts'
import { createTypedReader, MAX_TYPES, type TypedReader } from './typed.ts'

type Numbers = Readonly<Record<string, number>>

const WRAPPER_TYPE_PATTERN = /^(?:Double|Float|U?Int32|U?Int64|Bool|String|Bytes)Value$/
const GOOGLE_PACKAGE = 'google.protobuf.'
const TIME_KINDS = ['date', 'time', 'timestamp'] as const

interface ReaderOptions {
  /** Whether fields such as google.protobuf.StringValue are primitives. A whole record of that type always is. */
  readonly unwraps: boolean
  readonly wrapsUnsigned: boolean
  readonly mayRound: boolean
}

export function createProtobufReader(parsed: ParsedProto, message: ProtoMessage, options: ReaderOptions): TypedReader {
  const { unwraps } = options
  const root = withDataErrors(() => fromProtobuf(parsed, message, MAX_TYPES))
  return createTypedReader(root, (typed, type) => {
    const { name = '', fields } = typed.schema
    const isWrapper =
      type === root
        ? WRAPPER_TYPE_PATTERN.test(message.name)
        : unwraps && name.startsWith(GOOGLE_PACKAGE) && WRAPPER_TYPE_PATTERN.test(name.slice(GOOGLE_PACKAGE.length))
    return isWrapper && fields?.length === 1 ? unwrap(typed) : withProtobufValues(typed, type, options)
  })
}

function unwrap({ schema, read }: TypedReader): TypedReader {
  const inner = schema.fields![0]!.schema
  return { schema: inner, read: (value) => (read(value) as Fields)['value'] ?? emptyValueOf(inner) }
}

function emptyValueOf({ type }: Schema): unknown {
  return type === 'string' ? '' : type === 'bytes' ? Buffer.alloc(0) : type !== 'boolean' && 0
}

function withProtobufValues({ schema, read }: TypedReader, { logical }: DataType, options: ReaderOptions): TypedReader {
  const { wrapsUnsigned, mayRound } = options
  if (logical?.kind === 'decimal') {
    return {
      schema,
      read: (parts) => decimalToText((parts as Fields)['value'] as Buffer, (parts as Numbers)['scale']!),
    }
  }
  if (logical !== undefined) {
    return { schema, read: (parts) => new Date(epochMs(logical.kind, parts as Numbers, mayRound)) }
  }
  if (schema.type === 'map') return { schema: { ...schema, keys: { ...schema.keys!, optional: false } }, read }
  // An unknown enum value is decoded as its number.
  if (schema.type === 'string') return { schema, read: String }
  return { schema, read: (value) => (typeof value === 'bigint' ? toSigned(value, wrapsUnsigned) : read(value)) }
}

function toSigned(value: bigint, mayWrap: boolean): number | bigint {
  const signed = BigInt.asIntN(64, value)
  if (signed === value || mayWrap) return exactNumber(signed)
  throw new DataError(
    "an unsigned integer is too large for Connect's 64-bit integers. To let it become negative, set the converter's ottla.wrap.unsigned.integers=true",
  )
}

function epochMs(kind: TimeKind, parts: Numbers, mayRound: boolean): number {
  const { year = 0, month = 0, day = 0, hours = 0, minutes = 0, seconds = 0, nanos = 0 } = parts
  if (nanos % 1e6 !== 0 && !mayRound) {
    throw new DataError(
      `a ${kind} is more precise than Connect's milliseconds. To cut it, set the converter's ottla.allow.rounding=true`,
    )
  }
  if (kind !== 'date') return (hours * 3600 + minutes * 60 + seconds) * 1000 + Math.floor(nanos / 1e6)
  if (month === 0 || day === 0) {
    throw new DataError('a google.type.Date without a month or day cannot be converted to a date')
  }
  // `Date.UTC` would put the years up to 99 into the 20th century.
  return new Date(0).setUTCFullYear(year, month - 1, day)
}

/** The message for the schema that `toProtobufSchema` has generated. With `wraps`, optional primitives are wrapped. */
export function toMessage(schema: Schema, value: unknown, wraps: boolean): unknown {
  if (schema.type === 'struct') return messageOf(schema.fields!, requireFields(value, 'a struct'), wraps)
  return messageOf([{ name: 'value', schema: { ...schema, optional: false } }], { value }, wraps)
}

function messageOf(fields: readonly Field[], values: Fields, wraps: boolean): Fields {
  return Object.fromEntries(
    fields.map(({ name, schema }) => {
      const value = valueOf(values, name, schema, schema.optional !== true) ?? null
      return [name, value === null ? null : fieldValue(schema, value, wraps)]
    }),
  )
}

function fieldValue(schema: Schema, value: unknown, wraps: boolean): unknown {
  const { type, name } = schema
  if ((value ?? null) === null) throw new DataError('Protobuf arrays cannot contain null')
  if (type === 'array') return itemsOf(value).map((item) => fieldValue(schema.items!, item, wraps))
  if (type === 'map') {
    return entriesOf(value).map(([key, item]) => messageOf(entryFields(schema), { key, value: item }, wraps))
  }
  if (type === 'struct') return toMessage(schema, value, wraps)
  if (name === LogicalType.decimal) {
    return { value: decimalToBytes(value as string, scaleOf(schema)), scale: scaleOf(schema) }
  }
  const time = TIME_KINDS.find((kind) => LogicalType[kind] === name)
  if (time !== undefined) return timeMessage(time, new Date(toEpochMs(LogicalType[time], value)))
  return wraps && schema.optional === true ? { value } : value
}
