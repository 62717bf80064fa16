/** Confluent's ProtobufConverter. */

import { decoded, encodeProto, type KnownSchema, type ParsedProto, type ProtobufSchema } from '@ottla/schema'
import { boolean } from '../../config/key.ts'
import { readConfig } from '../../config/read.ts'
import type { ConverterType } from '../converter.ts'
import { registryConfig } from './config.ts'
import { type Format, RegistryConverter } from './converter.ts'
import { otherProtobufSettings } from './other-settings.ts'
import { typedProto } from './protobuf-read.ts'
import { type Nulls, protoOf } from './protobuf-write.ts'

const protobufConfig = {
  ...registryConfig,
  'optional.for.nullables': boolean(
    'Whether fields that may be null are `optional`. Otherwise a null becomes 0 or an empty string.',
    { default: false },
  ),
  'wrapper.for.nullables': boolean('Whether such fields have types such as google.protobuf.StringValue.', {
    default: false,
  }),
}

export const protobufConverter: ConverterType = {
  class: 'io.confluent.connect.protobuf.ProtobufConverter',
  config: protobufConfig,
  otherSettings: otherProtobufSettings,
  make: (props, part) => {
    const config = readConfig(protobufConfig, props)
    const nulls = config['wrapper.for.nullables'] ? 'wrapper' : config['optional.for.nullables'] ? 'optional' : 'lost'
    return new RegistryConverter(protobufFormat(nulls), config, part)
  },
}

const parsedOf = ({ schema }: KnownSchema): ParsedProto => (schema as ProtobufSchema).parsed

function protobufFormat(nulls: Nulls): Format {
  return {
    schemaType: 'PROTOBUF',
    textOf: (schema) => protoOf(schema, nulls).text,
    writer: (schema, known) => {
      const parsed = parsedOf(known)
      const { name, write } = protoOf(schema, nulls)
      // A file that somebody else has registered may have several messages.
      const at = Math.max(
        parsed.file.messageType.findIndex((one) => one.name === name),
        0,
      )
      return { indexes: [at], encode: (value) => encodeProto(parsed, parsed.file.messageType[at]!, write(value)) }
    },
    reader: ({ known, message }) => {
      const { schema, read } = typedProto(parsedOf(known), message!, nulls === 'wrapper')
      return (value) => ({ schema, value: read(decoded(value)) })
    },
  }
}
