/** Writes Parquet files, with a column for each field of the value. */

import { gzipSync, zstdCompressSync } from 'node:zlib'
import { decimalPrecision } from '@ottla/schema/connect-schema'
import type { SchemaElement } from 'hyparquet'
import { decimalToInteger, scaleOf } from '../../../data/decimal.ts'
import { LogicalType, type Schema } from '../../../data/schema.ts'
import { kindOf, MS_PER_DAY, requireFields, valueOf } from '../../../data/values.ts'
import { DataError } from '../../../errors.ts'
import type { FileContent } from '../format.ts'

/** The highest precision that most warehouses support. */
const MAX_DECIMAL_PRECISION = 38
/** Enough for `MAX_DECIMAL_PRECISION`. */
const DECIMAL_BYTES = 16

const CODECS: Readonly<Record<string, 'UNCOMPRESSED' | 'SNAPPY' | 'GZIP' | 'ZSTD'>> = {
  none: 'UNCOMPRESSED',
  snappy: 'SNAPPY',
  gzip: 'GZIP',
  zstd: 'ZSTD',
}
export const COMPRESSORS: Readonly<Record<'GZIP' | 'ZSTD', (bytes: Uint8Array) => Uint8Array>> = {
  GZIP: (bytes: Uint8Array) => new Uint8Array(gzipSync(bytes)),
  ZSTD: (bytes: Uint8Array) => new Uint8Array(zstdCompressSync(bytes)),
}

type Type = Pick<SchemaElement, 'type' | 'converted_type'>

const PARQUET_TYPES: Readonly<Record<string, Type>> = {
  int8: { type: 'INT32', converted_type: 'INT_8' },
  int16: { type: 'INT32', converted_type: 'INT_16' },
  int32: { type: 'INT32' },
  int64: { type: 'INT64' },
  float: { type: 'FLOAT' },
  double: { type: 'DOUBLE' },
  boolean: { type: 'BOOLEAN' },
  string: { type: 'BYTE_ARRAY', converted_type: 'UTF8' },
  bytes: { type: 'BYTE_ARRAY' },
  [LogicalType.date]: { type: 'INT32', converted_type: 'DATE' },
  [LogicalType.time]: { type: 'INT32', converted_type: 'TIME_MILLIS' },
  [LogicalType.timestamp]: { type: 'INT64', converted_type: 'TIMESTAMP_MILLIS' },
}

export function parquetFile(schema: Schema, codec: string): FileContent {
  if (schema.type !== 'struct' || schema.fields!.length === 0) {
    throw new DataError('cannot write Parquet: the value must be a struct with at least one field')
  }
  const columns = schema.fields!.map(({ name }) => ({ name, data: [] as unknown[] }))
  return {
    add: ({ value }) => {
      const row = columnValue(schema, value, 'the value') as Readonly<Record<string, unknown>>
      for (const { name, data } of columns) data.push(row[name])
    },
    bytes: async () => {
      const { parquetWriteBuffer } = await import('hyparquet-writer')
      const root = { name: 'schema', num_children: columns.length }
      const elements = schema.fields!.flatMap((field) => toParquetElements(field.name, field.schema))
      const file = parquetWriteBuffer({
        columnData: columns,
        schema: [root, ...elements],
        codec: CODECS[codec]!,
        compressors: COMPRESSORS,
        createdBy: 'ottla',
      })
      return Buffer.from(file)
    },
  }
}

/** The Parquet schema elements of a field, parents first. */
function toParquetElements(name: string, schema: Schema): SchemaElement[] {
  const element: SchemaElement = { name, repetition_type: schema.optional === true ? 'OPTIONAL' : 'REQUIRED' }
  const group = (children: readonly SchemaElement[], count: number, more: Partial<SchemaElement>): SchemaElement[] => [
    { ...element, ...more, num_children: count },
    ...children,
  ]
  const repeated = (of: string, count: number): SchemaElement => ({
    name: of,
    repetition_type: 'REPEATED',
    num_children: count,
  })
  if (schema.type === 'struct') {
    const fields = schema.fields!.flatMap((field) => toParquetElements(field.name, field.schema))
    return group(fields, schema.fields!.length, {})
  }
  if (schema.type === 'array') {
    return group([repeated('list', 1), ...toParquetElements('element', schema.items!)], 1, { converted_type: 'LIST' })
  }
  if (schema.type === 'map') {
    const entry = [
      ...toParquetElements('key', { ...schema.keys!, optional: false }),
      ...toParquetElements('value', schema.values!),
    ]
    return group([repeated('key_value', 2), ...entry], 1, { converted_type: 'MAP' })
  }
  if (schema.name === LogicalType.decimal) {
    const precision = Math.min(decimalPrecision(schema, MAX_DECIMAL_PRECISION), MAX_DECIMAL_PRECISION)
    const size = { type: 'FIXED_LEN_BYTE_ARRAY', type_length: DECIMAL_BYTES, converted_type: 'DECIMAL' } as const
    return [{ ...element, ...size, precision, scale: scaleOf(schema) }]
  }
  return [{ ...element, ...(PARQUET_TYPES[schema.name ?? ''] ?? PARQUET_TYPES[schema.type]!) }]
}

/** Checks the value, so that one bad record does not spoil a file. */
function columnValue(schema: Schema, given: unknown, path: string): unknown {
  const value = given ?? (schema.optional === true ? null : (schema.default ?? null))
  if (value === null) {
    if (schema.optional === true) return null
    throw new DataError(`${path} is null, but its schema requires ${schema.type}`)
  }
  const logical = logicalValue(schema, value, path)
  if (logical !== null) return logical
  // Only integers are left.
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check
  switch (schema.type) {
    case 'struct': {
      const fields = requireFields(value, path)
      const values = schema.fields!.map((field) => {
        const item = valueOf(fields, field.name, undefined, false)
        return [field.name, columnValue(field.schema, item, `${path}.${field.name}`)]
      })
      return Object.fromEntries(values)
    }
    case 'array':
      if (!Array.isArray(value)) break
      return value.map((item) => columnValue(schema.items!, item, path))
    case 'map': {
      const entries =
        value instanceof Map ? [...(value as Map<unknown, unknown>)] : Object.entries(requireFields(value, path))
      return entries.map(([key, item]) => ({
        key: columnValue(schema.keys!, key, path),
        value: columnValue(schema.values!, item, path),
      }))
    }
    case 'bytes':
      if (value instanceof Uint8Array) return value
      break
    case 'string':
    case 'boolean':
      if (typeof value === schema.type) return value
      break
    case 'float':
    case 'double':
      if (typeof value === 'number' || typeof value === 'bigint') return Number(value)
      break
    default:
      return toInteger(schema, value, path)
  }
  throw new DataError(`${path} is ${kindOf(value)}, but its schema requires ${schema.type}`)
}

/** Returns null if the schema has no logical type. */
function logicalValue(schema: Schema, value: unknown, path: string): bigint | number | null {
  if (schema.name === LogicalType.decimal) {
    const integer = decimalToInteger(String(value), scaleOf(schema))
    if (String(integer).replace('-', '').length <= MAX_DECIMAL_PRECISION) return integer
    throw new DataError(`${path} has more than ${MAX_DECIMAL_PRECISION} digits`)
  }
  if (schema.name === undefined || !(schema.name in PARQUET_TYPES)) return null
  if (!(value instanceof Date)) throw new DataError(`${path} must be a time, not ${kindOf(value)}`)
  if (schema.name === LogicalType.date) return Math.floor(value.getTime() / MS_PER_DAY)
  return schema.name === LogicalType.time ? value.getTime() : BigInt(value.getTime())
}

function toInteger({ type }: Schema, value: unknown, path: string): bigint | number {
  const bits = Number(type.slice('int'.length))
  const isWhole = typeof value === 'bigint' || Number.isInteger(value)
  const integer = isWhole ? BigInt(value as number | bigint) : null
  if (integer === null || BigInt.asIntN(bits, integer) !== integer) {
    throw new DataError(`${path} is not a valid ${type}`)
  }
  return type === 'int64' ? integer : Number(integer)
}
