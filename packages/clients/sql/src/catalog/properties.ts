/** Parses the `with (...)` clause. Unknown properties are errors. */

import { SqlError } from '../errors.ts'
import { KAFKA_TYPES } from '../formats/plain.ts'
import { plainProtobufCodec } from '../formats/protobuf.ts'
import { SCHEMA_TYPES } from '../formats/schemas.ts'
import { datePattern } from '../functions/time-patterns.ts'
import { Cursor } from '../language/cursor.ts'
import { parseDuration } from '../language/durations.ts'
import type { Properties, SourceKind } from '../language/syntax.ts'
import { findByName, isNested, type SqlType, typeText } from '../types/type.ts'
import type { Column, Encoding, Format, Source } from './source.ts'

const FORMATS = ['KAFKA', 'JSON', 'JSON_SR', 'AVRO', 'PROTOBUF', 'PROTOBUF_NOSR', 'DELIMITED', 'NONE'] as const
const COMMON_PROPERTIES =
  `KAFKA_TOPIC PARTITIONS REPLICAS RETENTION_MS CLEANUP_POLICY FORMAT KEY_FORMAT VALUE_FORMAT KEY_DELIMITER
  VALUE_DELIMITER WRAP_SINGLE_VALUE KEY_SCHEMA_FULL_NAME VALUE_SCHEMA_FULL_NAME VALUE_AVRO_SCHEMA_FULL_NAME TIMESTAMP
  TIMESTAMP_FORMAT KEY_SCHEMA_ID VALUE_SCHEMA_ID KEY_PROTOBUF_NULLABLE_REPRESENTATION
  VALUE_PROTOBUF_NULLABLE_REPRESENTATION`.split(/\s+/)
const ALLOWED_PROPERTIES = {
  declaration: [...COMMON_PROPERTIES, 'WINDOW_TYPE', 'WINDOW_SIZE', 'DEDUPLICATE'],
  query: COMMON_PROPERTIES,
  insert: ['QUERY_ID'],
}
const IMPLIED_WRAPPING: Partial<Record<Format, string>> = {
  KAFKA: 'false',
  DELIMITED: 'false',
  PROTOBUF: 'true',
  PROTOBUF_NOSR: 'true',
}
const DELIMITERS: Readonly<Record<string, string>> = { TAB: '\t', SPACE: ' ' }

export function checkProperties(properties: Properties, use: 'declaration' | 'query' | 'insert'): void {
  const unknown = Object.keys(properties).find((name) => !ALLOWED_PROPERTIES[use].includes(name))
  if (unknown !== undefined) {
    throw new SqlError(
      `property ${unknown} is not supported here. Supported properties: ${ALLOWED_PROPERTIES[use].join(', ')}`,
    )
  }
  if ('FORMAT' in properties && ('KEY_FORMAT' in properties || 'VALUE_FORMAT' in properties)) {
    throw new SqlError('FORMAT cannot be combined with KEY_FORMAT or VALUE_FORMAT')
  }
}

export function integerProperty(properties: Properties, name: string, min: number): number | undefined {
  const text = properties[name]
  if (text === undefined || (/^-?\d{1,15}$/.test(text) && Number(text) >= min)) {
    return text === undefined ? text : Number(text)
  }
  throw new SqlError(`${name} must be an integer of at least ${min}`)
}

export function parseDeduplicate(properties: Properties, kind: SourceKind): boolean | undefined {
  const text = properties['DEDUPLICATE']?.toLowerCase()
  if (text === undefined) return undefined
  if (kind === 'stream' && (text === 'true' || text === 'false')) return text === 'true'
  throw new SqlError('DEDUPLICATE must be true or false, and applies only to streams')
}

/** Parses the key or value format and its settings, defaulting to `inherited`. */
export function parseEncoding(properties: Properties, part: 'KEY' | 'VALUE', inherited: Encoding | null): Encoding {
  const specified = (properties[`${part}_FORMAT`] ?? properties['FORMAT'])?.toUpperCase()
  const format = specified === undefined ? inherited?.format : FORMATS.find((candidate) => candidate === specified)
  if (format === undefined) {
    throw new SqlError(`the WITH clause must set ${part}_FORMAT to one of ${FORMATS.join(', ')}`)
  }
  const delimiterText = properties[`${part}_DELIMITER`]
  const delimiter =
    delimiterText === undefined
      ? format === inherited?.format
        ? inherited.delimiter
        : undefined
      : (DELIMITERS[delimiterText.toUpperCase()] ?? delimiterText)
  if (delimiter !== undefined && (format !== 'DELIMITED' || delimiter.length !== 1)) {
    throw new SqlError(
      `${part}_DELIMITER must be one character, TAB or SPACE, and applies only to the DELIMITED format`,
    )
  }
  return {
    format,
    ...(delimiter !== undefined && { delimiter }),
    ...(inherited?.isRecord === true && ['AVRO', 'JSON', 'JSON_SR'].includes(format) && { isRecord: true }),
    ...parseSchemaChoice(properties, part, format),
    ...parseNulls(properties, part, format, inherited),
  }
}

function parseSchemaChoice(
  properties: Properties,
  part: 'KEY' | 'VALUE',
  format: Format,
): Pick<Encoding, 'schemaName' | 'schemaId'> {
  const schemaName = properties[`${part}_SCHEMA_FULL_NAME`] ?? properties[`${part}_AVRO_SCHEMA_FULL_NAME`]
  if (schemaName !== undefined && format !== 'AVRO' && format !== 'PROTOBUF') {
    throw new SqlError(`${part}_SCHEMA_FULL_NAME applies only to AVRO and PROTOBUF`)
  }
  const schemaId = integerProperty(properties, `${part}_SCHEMA_ID`, 1)
  if (schemaId !== undefined && SCHEMA_TYPES[format] === undefined) {
    throw new SqlError(`${part}_SCHEMA_ID applies only to AVRO, PROTOBUF and JSON_SR`)
  }
  return { ...(schemaName !== undefined && { schemaName }), ...(schemaId !== undefined && { schemaId }) }
}

function parseNulls(
  properties: Properties,
  part: 'KEY' | 'VALUE',
  format: Format,
  inherited: Encoding | null,
): Pick<Encoding, 'nulls'> {
  const name = `${part}_PROTOBUF_NULLABLE_REPRESENTATION`
  const nulls = properties[name]?.toLowerCase()
  const isProtobuf = format === 'PROTOBUF' || format === 'PROTOBUF_NOSR'
  if (isProtobuf && (nulls === 'optional' || nulls === 'wrapper')) return { nulls }
  if (nulls !== undefined) {
    throw new SqlError(`${name} must be OPTIONAL or WRAPPER, and applies only to PROTOBUF and PROTOBUF_NOSR`)
  }
  if (format === inherited?.format) return inherited.nulls === undefined ? {} : { nulls: inherited.nulls }
  return isProtobuf ? { nulls: 'lost' } : {}
}

/** Checks that the format can store the columns. As in ksqlDB, a single key column is stored unwrapped. */
export function resolveEncoding(
  encoding: Encoding,
  part: 'KEY' | 'VALUE',
  columns: readonly Column[],
  properties: Properties,
): Encoding {
  const { format } = encoding
  const wraps = part === 'VALUE' ? properties['WRAP_SINGLE_VALUE']?.toLowerCase() : undefined
  const canUnwrap = columns.length === 1 && ['JSON', 'JSON_SR', 'AVRO'].includes(format)
  const isImplied = columns.length === 1 && wraps === IMPLIED_WRAPPING[format]
  if (wraps !== undefined && !isImplied && !(canUnwrap && ['true', 'false'].includes(wraps))) {
    throw new SqlError(
      'WRAP_SINGLE_VALUE must be true or false, and requires a single value column. Only JSON, JSON_SR and AVRO support both settings',
    )
  }
  if (format === 'AUTO') return encoding
  checkStorable(format, part, columns)
  if (format === 'PROTOBUF_NOSR') plainProtobufCodec(encoding, columns)
  return canUnwrap && (part === 'KEY' ? encoding.isRecord !== true : wraps === 'false')
    ? { ...encoding, isUnwrapped: true }
    : encoding
}

function checkStorable(format: Encoding['format'], part: 'KEY' | 'VALUE', columns: readonly Column[]): void {
  const advice = `Choose another ${part}_FORMAT, for example JSON`
  if (columns.length > (format === 'NONE' ? 0 : format === 'KAFKA' ? 1 : Number.POSITIVE_INFINITY)) {
    throw new SqlError(`the format ${format} cannot store ${columns.map(({ name }) => name).join(' and ')}. ${advice}`)
  }
  for (const { name, type } of columns) {
    if ((SCHEMA_TYPES[format] !== undefined || format === 'PROTOBUF_NOSR') && isInexact(type, format)) {
      throw explicitTypeRequired(format, name)
    }
    if (format === 'KAFKA' ? !KAFKA_TYPES.includes(type.kind) : format === 'DELIMITED' && isNested(type)) {
      throw new SqlError(`the format ${format} cannot store ${name} ${typeText(type)}. ${advice}`)
    }
  }
}

export function explicitTypeRequired(format: Format, name: string): SqlError {
  return new SqlError(
    `the format ${format} requires an explicit type for ${name}. Specify one, for example with cast(${name} as double)`,
  )
}

/** True if the type contains ANY, or a DECIMAL without precision, for which only Avro has a schema. */
export function isInexact(type: SqlType, format: Format): boolean {
  if (type.kind === 'STRUCT') return type.fields.some((field) => isInexact(field.type, format))
  if ('item' in type) return isInexact(type.item, format)
  return type.kind === 'ANY' || (type.kind === 'DECIMAL' && type.precision === undefined && format !== 'AVRO')
}

export function parseTimestampColumn(properties: Properties, columns: readonly Column[]): Source['timestamp'] {
  const { TIMESTAMP: name, TIMESTAMP_FORMAT: pattern = null } = properties
  if (name === undefined && pattern === null) return null
  const column = findByName(columns, name?.replaceAll('`', '') ?? '')
  if (column === undefined) {
    throw new SqlError(`TIMESTAMP must name one of the columns ${columns.map((column) => column.name).join(', ')}`)
  }
  const { kind } = column.type
  if (pattern === null ? kind !== 'BIGINT' && kind !== 'TIMESTAMP' : kind !== 'STRING') {
    throw new SqlError('the TIMESTAMP column must be a BIGINT, a TIMESTAMP, or a STRING with a TIMESTAMP_FORMAT')
  }
  if (pattern !== null) datePattern(pattern)
  return { column: column.name, pattern }
}

export function parseWindowType({ WINDOW_TYPE: specified, WINDOW_SIZE: size }: Properties): Source['window'] {
  if (specified === undefined && size === undefined) return null
  const type = (['tumbling', 'hopping', 'session'] as const).find((candidate) => candidate === specified?.toLowerCase())
  if (type === undefined || (type === 'session') !== (size === undefined)) {
    throw new SqlError("WINDOW_TYPE must be 'session', or 'tumbling' or 'hopping' with a WINDOW_SIZE such as '1 hour'")
  }
  return { type, sizeMs: size === undefined ? 0 : parseDuration(new Cursor(size), "WINDOW_SIZE = '1 hour'") }
}
