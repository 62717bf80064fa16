/** The file formats of the S3 sink. */
import type { SinkRecord } from '../../connector.ts'
import { toJson } from '../../converters/json-value.ts'
import type { Schema } from '../../data/schema.ts'
import { DataError, SettingError } from '../../errors.ts'
import type { S3Config } from './config.ts'
import { avroFile } from './formats/avro.ts'
import { parquetFile } from './formats/parquet.ts'
import { shortClassName } from './partitioner.ts'

/** The records of one file. */
export interface FileContent {
  /** Throws a DataError, leaving the file unchanged. */
  add(record: SinkRecord): void
  /** May be called again if the file could not be stored. */
  bytes(): Buffer | Promise<Buffer>
}

export interface FileFormat {
  readonly extension: string
  /** Whether all records in a file must share one schema. */
  readonly hasSchema: boolean
  /** Throws a DataError if it cannot store records with this schema. */
  readonly create: (schema: Schema | null, config: S3Config) => FileContent
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' }

const unescapeSeparator = (text: string): string =>
  text.replaceAll(/\\([nrt])/g, (_, letter: string) => ESCAPES[letter]!)

/** Each value is followed by `separator`. */
function lineDelimitedContent(separator: string, lineOf: (record: SinkRecord) => Uint8Array): FileContent {
  const end = Buffer.from(separator)
  const parts: Uint8Array[] = []
  return { add: (record) => void parts.push(lineOf(record), end), bytes: () => Buffer.concat(parts) }
}

const withSchema = (create: (schema: Schema, config: S3Config) => FileContent): Omit<FileFormat, 'extension'> => ({
  hasSchema: true,
  create: (schema, config) => {
    if (schema !== null) return create(schema, config)
    throw new DataError(
      'Avro and Parquet require values with a schema. Use AvroConverter, or JsonConverter with schemas.enable=true, or set format.class to JsonFormat',
    )
  },
})

const FORMATS: Readonly<Record<string, FileFormat>> = {
  AvroFormat: {
    extension: '.avro',
    ...withSchema((schema, config) => avroFile(schema, config['avro.codec'])),
  },
  ParquetFormat: {
    extension: '.parquet',
    ...withSchema((schema, config) => parquetFile(schema, config['parquet.codec'])),
  },
  JsonFormat: {
    extension: '.json',
    hasSchema: false,
    create: (_schema, config) => {
      const decimals = config['json.decimal.format'].toUpperCase() as 'BASE64' | 'NUMERIC'
      const options = { decimals, useDefaults: 'if-required' } as const
      return lineDelimitedContent('\n', ({ value, valueSchema }) =>
        Buffer.from(JSON.stringify(toJson(valueSchema, value, options))),
      )
    },
  },
  ByteArrayFormat: {
    extension: '.bin',
    hasSchema: false,
    create: (_schema, config) =>
      lineDelimitedContent(unescapeSeparator(config['format.bytearray.separator']), ({ value }) => {
        if (value instanceof Uint8Array) return value
        throw new DataError('ByteArrayFormat requires values that are bytes. Set value.converter to ByteArrayConverter')
      }),
  },
}

/** Throws a SettingError. */
export function fileFormatOf(config: S3Config): FileFormat {
  const name = config['format.class']
  const format = FORMATS[shortClassName(name)]
  if (format === FORMATS['ByteArrayFormat']) return { ...format!, extension: config['format.bytearray.extension'] }
  if (format !== undefined) return format
  throw new SettingError('format.class', `unknown format ${name}. Known formats: ${Object.keys(FORMATS).join(', ')}`)
}
