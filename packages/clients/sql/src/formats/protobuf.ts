/** Protobuf's wrapper types, and the `PROTOBUF_NOSR` format, which has no schema id. */
import { decodeValue, encodeValue, formats, isProtobuf, withBudget } from '@ottla/schema'
import type { Encoding } from '../catalog/source.ts'
import { BadRecord, SqlError } from '../errors.ts'
import { Time } from '../functions/time.ts'
import type { Value } from '../language/syntax.ts'
import { isObject, type JsonObject } from '../plan/row.ts'
import type { Unwrap } from '../types/coerce.ts'
import { type Field, isNested, structOf } from '../types/type.ts'
import { schemaText } from './schema-types.ts'
import { protobufValue, type RoundingListener } from './values.ts'

/** Reads a message such as `google.protobuf.StringValue` into a column of a primitive type. */
export function unwrapperFor({ format }: Encoding): Unwrap | undefined {
  if (format !== 'PROTOBUF' && format !== 'PROTOBUF_NOSR') return undefined
  return (value, type) => {
    if (!isObject(value) || isNested(type) || Object.keys(value).join() !== 'value') return value
    return value['value']!
  }
}

/** Both functions throw BadRecord. */
interface Codec {
  readonly encode: (row: Value, onRounded: RoundingListener) => Buffer
  readonly decode: (data: Buffer) => JsonObject
}

const codecs = new WeakMap<Encoding, Codec>()

/** Fields are numbered from 1 in column order. Throws SqlError if Protobuf cannot represent the columns. */
export function plainProtobufCodec(encoding: Encoding, columns: readonly Field[]): Codec {
  if (!codecs.has(encoding)) codecs.set(encoding, createCodec(encoding, columns))
  return codecs.get(encoding)!
}

function createCodec(encoding: Encoding, columns: readonly Field[]): Codec {
  const schema = formats['PROTOBUF']!.parse(schemaText(structOf(columns), encoding), [])
  if (!isProtobuf(schema)) throw new SqlError('cannot derive a Protobuf schema from the columns')
  const root = { known: { schemaType: 'PROTOBUF', schema }, message: schema.parsed.file.messageType[0]! }
  return {
    encode: (row, onRounded) =>
      orBadRecord(() => encodeValue(root, protobufValue(row, schema.parsed, root.message, onRounded))),
    decode: (data) =>
      orBadRecord(() => decodeValue({ ...root, data }, (kind, nanos) => new Time(kind, nanos)) as JsonObject),
  }
}

function orBadRecord<T>(work: () => T): T {
  try {
    return withBudget('the message', work)
  } catch (error) {
    throw new BadRecord(`the Protobuf message does not match the columns: ${(error as Error).message}`)
  }
}
