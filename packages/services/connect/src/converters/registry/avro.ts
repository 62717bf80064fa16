/** Confluent's AvroConverter. */
import { decoded, type KnownSchema } from '@ottla/schema'
import { type Avro, type AvroSchema, encodeAvro } from '@ottla/schema/avro'
import { typedAvro } from '../../avro/read.ts'
import { avroSchemaOf } from '../../avro/schema.ts'
import { toAvro } from '../../avro/value.ts'
import { boolean } from '../../config/key.ts'
import { readConfig } from '../../config/read.ts'
import type { ConverterType } from '../converter.ts'
import { registryConfig } from './config.ts'
import { type Format, RegistryConverter } from './converter.ts'

const avroConfig = {
  ...registryConfig,
  'ignore.default.for.nullables': boolean('Whether a null stays null although its field has a default.', {
    default: false,
  }),
}

export const avroConverter: ConverterType = {
  class: 'io.confluent.connect.avro.AvroConverter',
  config: avroConfig,
  make: (props, part) => {
    const config = readConfig(avroConfig, props)
    return new RegistryConverter(avroFormat(config['ignore.default.for.nullables']), config, part)
  },
}

const typeOf = ({ schema }: KnownSchema): Avro => (schema as AvroSchema).type

/** Confluent's clients write a value that is only bytes without its length. */
function avroFormat(keepsNull: boolean): Format {
  return {
    schemaType: 'AVRO',
    textOf: avroSchemaOf,
    writer: (schema, known) => {
      const type = typeOf(known)
      const encode = (value: unknown): Buffer => {
        const plain = toAvro(schema, value, keepsNull)
        return type.kind === 'bytes' && Buffer.isBuffer(plain) ? plain : encodeAvro(type, plain)
      }
      return { indexes: null, encode }
    },
    reader: ({ known }) => {
      const type = typeOf(known)
      const { schema, read } = typedAvro(type)
      return (value) => ({ schema, value: read(type.kind === 'bytes' ? value.data : decoded(value)) })
    },
  }
}
