/** The serdes for Avro and Protobuf. */

import { assertOptions, option } from '@ottla/base'
import { type AvroSchema, avroFormat } from '../avro/avro.ts'
import { decodeAvroRecord } from '../avro/decode.ts'
import { encodeAvroRecord } from '../avro/encode.ts'
import { SchemaError } from '../format.ts'
import { encodeProto } from '../protobuf/codec.ts'
import type { ProtoMessage } from '../protobuf/descriptor.ts'
import { type ProtobufSchema, protobufFormat } from '../protobuf/protobuf.ts'
import { decodeValue } from './decode.ts'
import { createSerde, type SchemaSerde, SERDE_OPTIONS, type SerdeOptions } from './serde.ts'
import type { AvroInput, AvroValue } from './types.ts'

/**
 * Avro. If the schema is an object, TypeScript knows the type of the values. Older and newer records arrive in the form
 * of this schema. A decimal is a `Decimal`. If two branches of a union can look the same, a value names its branch:
 * `{ Closed: { id: 1 } }`. In `send`, a field with a default is optional, and a timestamp or a date may be a `Date`.
 *
 *     const orders = topic('orders', { value: avro({ type: 'record', name: 'Order', fields: [{ name: 'id', type: 'string' }] }) })
 */
export function avro<const S extends object | string>(
  schema: S,
  options: SerdeOptions = {},
): SchemaSerde<AvroValue<S>, AvroInput<S>> {
  assertOptions('`avro`', options, SERDE_OPTIONS)
  const parsed = avroFormat.parse(typeof schema === 'string' ? schema : JSON.stringify(schema), []) as AvroSchema
  return createSerde(options, {
    schemaType: 'AVRO',
    schema: parsed,
    indexes: null,
    encode: (value) => encodeAvroRecord(parsed.type, value),
    decode: ({ known, data }) => {
      // Identical types need no schema resolution.
      const writer = known.schema.text === parsed.text ? parsed : (known.schema as AvroSchema)
      return decodeAvroRecord(data, writer.type, parsed.type)
    },
  })
}

/** Protobuf. `file` is the text of a `.proto` file, and `message` one of its messages, by default the first. */
export function protobuf<T extends object>(
  file: string,
  options: SerdeOptions & { readonly message?: string } = {},
): SchemaSerde<T> {
  assertOptions('`protobuf`', options, { ...SERDE_OPTIONS, message: option.string })
  const parsed = protobufFormat.parse(file, []) as ProtobufSchema
  const { messageType } = parsed.parsed.file
  const { message = messageType[0]?.name ?? '' } = options
  const indexes = pathTo(messageType, message.split('.'))
  const found = indexes.reduce((parent: Pick<ProtoMessage, 'nestedType'>, index) => parent.nestedType[index]!, {
    nestedType: messageType,
  })
  return createSerde(options, {
    schemaType: 'PROTOBUF',
    schema: parsed,
    indexes,
    encode: (value) => encodeProto(parsed.parsed, found as ProtoMessage, value),
    decode: (framed) => decodeValue(framed),
  })
}

function pathTo(messages: readonly ProtoMessage[], [name, ...rest]: readonly string[]): number[] {
  const index = messages.findIndex((message) => message.name === name)
  if (index === -1) throw new SchemaError('INVALID_USAGE', `the .proto file does not define message "${name}"`)
  return rest.length === 0 ? [index] : [index, ...pathTo(messages[index]!.nestedType, rest)]
}
