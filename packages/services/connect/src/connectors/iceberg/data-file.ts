/** Writes rows as a Parquet file with field ids, and describes it for a manifest. */
import { randomUUID } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import type { SchemaElement } from 'hyparquet'
import type { Fields } from '../../data/values.ts'
import { ConfigError } from '../../errors.ts'
import { COMPRESSORS } from '../s3/formats/parquet.ts'
import {
  type Column,
  childrenOf,
  type Leaf,
  leavesOf,
  numberProperty,
  type StructType,
  type Table,
} from './metadata.ts'
import { rangeOf, requirePrimitive, truncateValue, type Value } from './primitives.ts'
import { valueAt } from './rows.ts'
import { newFileLocation, type Storage } from './storage.ts'

/** The writer yields between row groups, so that the worker can send heartbeats. */
const VALUES_PER_ROW_GROUP = 500_000
const CODECS = ['ZSTD', 'SNAPPY', 'GZIP', 'UNCOMPRESSED'] as const

type ByColumn<T> = { key: number; value: T }[]

interface Metrics {
  readonly value_counts: ByColumn<number>
  readonly null_value_counts: ByColumn<number>
  readonly nan_value_counts: ByColumn<number>
  readonly lower_bounds: ByColumn<Buffer>
  readonly upper_bounds: ByColumn<Buffer>
}

/** A manifest's `data_file` struct, without the partition. */
export interface DataFile extends Metrics {
  readonly file_path: string
  readonly record_count: number
  readonly file_size_in_bytes: number
}

/** Tells a delete file from a data file by its name alone. */
export const DELETE_FILE_SUFFIX = '-deletes.parquet'

/** `schema` describes the rows. `codec` overrides the table's codec. */
export async function writeDataFile(
  storage: Storage,
  table: Table,
  schema: StructType,
  rows: readonly Fields[],
  codec: string | null,
  suffix = '.parquet',
): Promise<DataFile> {
  const { ByteWriter, ParquetWriter } = await import('hyparquet-writer')
  const codecName = codec ?? table.properties['write.parquet.compression-codec'] ?? 'zstd'
  const known = CODECS.find((codec) => codec === codecName.toUpperCase())
  if (known === undefined || (table.properties['write.format.default'] ?? 'parquet').toLowerCase() !== 'parquet') {
    throw new ConfigError(
      `${table.name} requires an unsupported file format. The sink writes Parquet with zstd, snappy, gzip or no compression`,
    )
  }
  const writer = new ByteWriter()
  const elements = [{ name: 'table', num_children: schema.fields.length }, ...schema.fields.flatMap(toParquetElements)]
  const file = new ParquetWriter({
    writer,
    schema: elements,
    codec: known,
    compressors: COMPRESSORS,
    createdBy: 'ottla',
  })
  const rowGroupSize = Math.ceil(VALUES_PER_ROW_GROUP / elements.length)
  for (let at = 0; at < rows.length; at += rowGroupSize) {
    const group = rows.slice(at, at + rowGroupSize)
    const columnData = schema.fields.map(({ name }) => ({ name, data: group.map((row) => row[name]) }))
    await file.write({ columnData, rowGroupSize })
    await setImmediate()
  }
  await file.finish()
  const bytes = Buffer.from(writer.getBuffer())
  const metrics = await computeMetrics(table, leavesOf(schema), rows)
  const path = newFileLocation(table, 'data', `${randomUUID()}${suffix}`)
  await storage.put(path, bytes)
  return { file_path: path, record_count: rows.length, file_size_in_bytes: bytes.length, ...metrics }
}

function toParquetElements({ id, name, required, type }: Column): SchemaElement[] {
  const element = { name, field_id: id, repetition_type: required ? 'REQUIRED' : 'OPTIONAL' } as const
  if (typeof type === 'string') return [{ ...element, ...requirePrimitive(type).parquet }]
  const children = childrenOf(type)
  const inner = children.flatMap(toParquetElements)
  if (type.type === 'struct') return [{ ...element, num_children: children.length }, ...inner]
  const isList = type.type === 'list'
  return [
    { ...element, num_children: 1, converted_type: isList ? 'LIST' : 'MAP' },
    { name: isList ? 'list' : 'key_value', repetition_type: 'REPEATED', num_children: children.length },
    ...inner,
  ]
}

async function computeMetrics(table: Table, leaves: readonly Leaf[], rows: readonly Fields[]): Promise<Metrics> {
  const metrics: Metrics = {
    value_counts: [],
    null_value_counts: [],
    nan_value_counts: [],
    lower_bounds: [],
    upper_bounds: [],
  }
  const { properties } = table
  const inferred = numberProperty(table, 'write.metadata.metrics.max-inferred-column-defaults', 100)
  for (const [index, { id: key, type, path }] of leaves.entries()) {
    const mode = (
      properties[`write.metadata.metrics.column.${path.join('.')}`] ??
      properties['write.metadata.metrics.default'] ??
      (index < inferred ? 'truncate(16)' : 'none')
    ).toLowerCase()
    const [isKnown, length = 2 ** 30] = /^(?:none|counts|full|truncate\(([1-9]\d*)\))$/.exec(mode) ?? []
    if (isKnown === undefined) throw new ConfigError(`${table.name} has unknown metrics mode ${mode}`)
    if (mode === 'none') continue
    await setImmediate()
    const { nulls, nans, lower, upper } = rangeOf(rows.map((row) => valueAt(row, path)))
    metrics.value_counts.push({ key, value: rows.length })
    metrics.null_value_counts.push({ key, value: nulls })
    if (type === 'float' || type === 'double') metrics.nan_value_counts.push({ key, value: nans })
    if (mode === 'counts' || lower === null) continue
    const { bytes } = requirePrimitive(type)
    const isCut = type === 'string' || type === 'binary'
    metrics.lower_bounds.push({ key, value: bytes(isCut ? truncateValue(lower as string, Number(length)) : lower) })
    const above = isCut ? truncateUpperBound(upper as string, Number(length)) : upper
    if (above !== null) metrics.upper_bounds.push({ key, value: bytes(above) })
  }
  return metrics
}

/** A truncated upper bound for `value`, or null if there is none. */
function truncateUpperBound(value: string | Uint8Array, length: number): Value | null {
  const start = truncateValue(value, length)
  if (start.length === value.length) return value
  const isText = typeof start === 'string'
  const units = isText ? Array.from(start, (character) => character.codePointAt(0)!) : [...start]
  const last = units.findLastIndex((unit) => unit < (isText ? 0x10ffff : 0xff))
  if (last === -1) return null
  // Skip the surrogate range.
  const next = [...units.slice(0, last), units[last] === 0xd7ff ? 0xe000 : units[last]! + 1]
  return isText ? next.map((unit) => String.fromCodePoint(unit)).join('') : Buffer.from(next)
}
