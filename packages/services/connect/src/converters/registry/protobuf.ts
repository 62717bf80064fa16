/** Confluent's ProtobufConverter. */

import {
  decodeValue,
  encodeProto,
  findLostNull,
  type KnownSchema,
  type ParsedProto,
  type ProtobufSchema,
} from '@ottla/schema'
import { type NullEncoding, toProtobufSchema } from '@ottla/schema/type-mapping'
import { boolean } from '../../config/key.ts'
import { type Config, readConfig } from '../../config/read.ts'
import type { Schema } from '../../data/schema.ts'
import { DataError, withDataErrors } from '../../errors.ts'
import type { ConverterType } from '../converter.ts'
import { registryConfig } from './config.ts'
import { type Format, RegistryConverter } from './converter.ts'
import { otherProtobufSettings } from './other-settings.ts'
import { createProtobufReader, toMessage } from './protobuf-values.ts'

const protobufConfig = {
  ...registryConfig,
  'optional.for.nullables': boolean(
    'Whether to mark nullable fields as `optional`. Otherwise, a null in a value becomes 0 or empty, and one in a key fails its record. For keys, the default is false, so that their bytes match those that Java writes.',
    { default: true },
  ),
  'wrapper.for.nullables': boolean('Whether nullable fields use wrapper types such as google.protobuf.StringValue.', {
    default: false,
  }),
  'ottla.replace.null.with.empty': boolean(
    'Whether a null in a value becomes 0 or empty if its field cannot be unset, as for a list. Otherwise its record fails.',
    { default: false },
  ),
  'ottla.allow.rounding': boolean(
    'Whether a `Timestamp` or `TimeOfDay` is cut to milliseconds, as in Java. Otherwise a record with a more precise one fails.',
    { default: false },
  ),
  'ottla.wrap.unsigned.integers': boolean(
    'Whether a `uint64` of 2^63 or more becomes negative, as in Java. Otherwise its record fails.',
    { default: false },
  ),
}

export const protobufConverter: ConverterType = {
  class: 'io.confluent.connect.protobuf.ProtobufConverter',
  config: protobufConfig,
  otherSettings: otherProtobufSettings,
  create: (props, part) => {
    const config = readConfig(protobufConfig, props)
    const isOptional = config['optional.for.nullables'] && (part === 'value' || 'optional.for.nullables' in props)
    const nulls = config['wrapper.for.nullables'] ? 'wrapper' : isOptional ? 'optional' : 'lost'
    return new RegistryConverter(protobufFormat(nulls, config, part), config, part)
  },
}

const parsedProtoOf = ({ schema }: KnownSchema): ParsedProto => (schema as ProtobufSchema).parsed

function protoOf(schema: Schema, nulls: NullEncoding): { text: string; name: string } {
  if (schema.type !== 'array' && schema.type !== 'map') return withDataErrors(() => toProtobufSchema(schema, { nulls }))
  throw new DataError(
    `cannot write a value of type ${schema.type} as a Protobuf message. Wrap it in a struct with the HoistField transformation`,
  )
}

function lostNullError(path: string, part: 'key' | 'value'): DataError {
  return new DataError(
    part === 'key'
      ? `the key's field ${path} is null, which Protobuf would confuse with the key in which it is 0 or empty. Choose another key or converter, or for a new topic set key.converter.optional.for.nullables=true`
      : `the field ${path} is null, which Protobuf would turn into 0 or an empty value. To allow that, set value.converter.ottla.replace.null.with.empty=true`,
  )
}

function protobufFormat(nulls: NullEncoding, config: Config<typeof protobufConfig>, part: 'key' | 'value'): Format {
  const mayLoseNull = part === 'value' && (nulls === 'lost' || config['ottla.replace.null.with.empty'])
  const readerOptions = {
    unwraps: nulls === 'wrapper',
    wrapsUnsigned: config['ottla.wrap.unsigned.integers'],
    mayRound: config['ottla.allow.rounding'],
  }
  return {
    schemaType: 'PROTOBUF',
    textOf: (schema) => protoOf(schema, nulls).text,
    writer: (schema, known) => {
      const parsed = parsedProtoOf(known)
      const { name } = protoOf(schema, nulls)
      // A file that somebody else has registered may have several messages.
      const at = Math.max(
        parsed.file.messageType.findIndex((message) => message.name === name),
        0,
      )
      const message = parsed.file.messageType[at]!
      const encode = (value: unknown): Buffer => {
        const fields = toMessage(schema, value, nulls === 'wrapper')
        const lost = mayLoseNull ? null : findLostNull(parsed, message, fields)
        if (lost !== null) throw lostNullError(lost, part)
        return encodeProto(parsed, message, fields)
      }
      return { indexes: [at], encode }
    },
    reader: ({ known, message }) => {
      const { schema, read } = createProtobufReader(parsedProtoOf(known), message!, readerOptions)
      return (value) => ({ schema, value: read(decodeValue(value)) })
    },
  }
}
