/** Confluent's AvroConverter. */

import { parseJson, stringifyJson } from '@ottla/base'
import { decoded, type KnownSchema } from '@ottla/schema'
import { type Avro, type AvroSchema, encodeAvroRecord, parseAvro } from '@ottla/schema/avro'
import { typedAvro } from '../../avro/read.ts'
import { avroSchemaOf } from '../../avro/schema.ts'
import { checkUnits } from '../../avro/units.ts'
import { toAvro } from '../../avro/value.ts'
import { boolean } from '../../config/key.ts'
import { type Config, readConfig } from '../../config/read.ts'
import type { Typed } from '../../data/schema.ts'
import type { ConverterType } from '../converter.ts'
import { withFullNames, withoutMetadata } from './avro-options.ts'
import { registryConfig } from './config.ts'
import { type Format, RegistryConverter } from './converter.ts'
import { otherAvroSettings } from './other-settings.ts'

const avroConfig = {
  ...registryConfig,
  'connect.meta.data': boolean('Whether new schemas have annotations such as `connect.name`.', { default: true }),
  'enhanced.avro.schema.support': boolean('Whether the members of a union have names with their namespace.', {
    default: false,
  }),
  'ignore.default.for.nullables': boolean('Whether a null stays null although its field has a default.', {
    default: false,
  }),
}

export const avroConverter: ConverterType = {
  class: 'io.confluent.connect.avro.AvroConverter',
  config: avroConfig,
  otherSettings: otherAvroSettings,
  make: (props, part) => {
    const config = readConfig(avroConfig, props)
    return new RegistryConverter(withOptions(avroFormat(config['ignore.default.for.nullables']), config), config, part)
  },
}

function withOptions(format: Format, config: Config<typeof avroConfig>): Format {
  const textOf: Format['textOf'] = (schema) => stringifyJson(withoutMetadata(parseJson(format.textOf(schema))))
  const reader: Format['reader'] = (first) => {
    const read = format.reader(first)
    let full: Typed | null = null
    return (framed) => {
      const { schema, value } = read(framed)
      full ??= withFullNames(schema!)
      return { schema: full.schema, value: full.read(value) }
    }
  }
  return {
    ...format,
    ...(config['connect.meta.data'] ? {} : { textOf }),
    ...(config['enhanced.avro.schema.support'] ? { reader } : {}),
  }
}

const typeOf = ({ schema }: KnownSchema): Avro => (schema as AvroSchema).type

function avroFormat(keepsNull: boolean): Format {
  return {
    schemaType: 'AVRO',
    textOf: avroSchemaOf,
    writer: (schema, known) => {
      const type = typeOf(known)
      checkUnits(parseAvro(avroSchemaOf(schema)), type)
      return { indexes: null, encode: (value) => encodeAvroRecord(type, toAvro(schema, value, keepsNull)) }
    },
    reader: ({ known }) => {
      const type = typeOf(known)
      const { schema, read } = typedAvro(type)
      return (value) => ({ schema, value: read(decoded(value)) })
    },
  }
}
