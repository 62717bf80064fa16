/** Converts a source's records to rows. */

import { type Awaitable, after, readKeyWindow, recover } from '@ottla/base'
import type { RecordHeaders } from '@ottla/client'
import { MASKED } from '@ottla/schema'
import { type Column, isTyped, keyColumns, type Source, valueColumns } from '../catalog/source.ts'
import { BadRecord, type ProblemListener, SqlError } from '../errors.ts'
import { timeOf } from '../functions/time.ts'
import { parseWithPattern } from '../functions/time-patterns.ts'
import type { Value } from '../language/syntax.ts'
import { isObject, type JsonObject, objectOf, type Row, type Window } from '../plan/row.ts'
import type { RawRecord, RecordReader } from '../run/records.ts'
import { coerce, coerceFields } from '../types/coerce.ts'
import { fromDelimited, fromKafka } from './plain.ts'
import { plainProtobufCodec, unwrapperFor } from './protobuf.ts'
import { windowSuffixBytes } from './writer.ts'

/**
 * Returns null for a record that does not fit a declared source, and reports it. Fails with SqlError for all other
 * causes, such as the registry. Returns a promise only if it has to wait for the registry.
 */
export function readRow(
  source: Source,
  record: RawRecord,
  reader: RecordReader,
  onProblem: ProblemListener,
): Awaitable<Row | null> {
  return recover<Row | null>(
    () =>
      after(record.value && readValue(source, record.value, record, reader), (value) =>
        completeRow(source, record, value, reader),
      ),
    (error) => {
      if (!(error instanceof SqlError)) throw error
      const message = `${record.topic}, partition ${record.partition}, offset ${record.offset}: ${error.message}`
      if (!(error instanceof BadRecord && isTyped(source))) throw new SqlError(message)
      onProblem(`skipped a record of ${message}`, 'skipped')
      return null
    },
  )
}

function completeRow(source: Source, record: RawRecord, value: Value, reader: RecordReader): Awaitable<Row> {
  return after(readKey(source, record, reader), (key): Awaitable<Row> => {
    const { partition, offset } = record
    const time = source.timestamp === null || value === null ? record.timestamp : readTimestamp(source, key, value)
    let row: Row = { id: record.key && record.key.toString('latin1'), value, time, partition, offset, key }
    if (source.kind === 'table' && source.timestamp !== null) row = { ...row, recordTime: record.timestamp }
    if (windowSuffixBytes(source) > 0) row = { ...row, window: readWindow(record.key!, source) }
    if (!reader.needsHeadersOrSize) return row
    return reader.maskedHeaders(record).then((headers) => ({ ...row, ...headersAndSize(headers, record.value) }))
  })
}

function headersAndSize(headers: RecordHeaders, value: Buffer | null): Pick<Row, 'headers' | 'size'> {
  const last = Object.entries(headers).map(
    ([name, values]) => [name, [values].flat().at(-1)?.toString() ?? null] as const,
  )
  return { headers: Object.fromEntries(last), size: value?.length ?? 0 }
}

function readValue(source: Source, bytes: Buffer, record: RawRecord, reader: RecordReader): Awaitable<Value> {
  const { headers } = record
  if (source.value.format === 'AUTO') return reader.value(source.topic, bytes, headers)
  const headerColumns = source.columns.filter(({ role }) => role === 'header')
  return after(
    readColumns(source, 'value', valueColumns(source), bytes, headers, reader),
    (values): Awaitable<Value> => {
      if (values === null || headerColumns.length === 0) return values
      return reader.maskedHeaders(record).then((visibleHeaders) => ({
        ...values,
        ...Object.fromEntries(headerColumns.map((column) => [column.name, headerValue(column, visibleHeaders)])),
      }))
    },
  )
}

function readKey(source: Source, { topic, key, headers }: RawRecord, reader: RecordReader): Awaitable<Value[]> {
  if (!isTyped(source)) return after(key && reader.key(topic, key, headers), (value) => [value])
  const windowBytes = windowSuffixBytes(source)
  if (windowBytes === 0) return readKeyColumns(source, key, headers, reader)
  if (key === null || key.length < windowBytes) throw new BadRecord('the record key is not a windowed key')
  return reader
    .checkWindowedKey(source.topic, key, headers, source.key.format)
    .then(() => readKeyColumns(source, key.subarray(0, -windowBytes), headers, reader))
}

function readKeyColumns(
  source: Source,
  bytes: Buffer | null,
  headers: RecordHeaders,
  reader: RecordReader,
): Awaitable<Value[]> {
  const columns = keyColumns(source)
  if (bytes === null || columns.length === 0) return columns.map(() => null)
  return after(readColumns(source, 'key', columns, bytes, headers, reader), (values) => {
    const key = columns.map(({ name }) => values?.[name] ?? null)
    if (source.kind === 'table' && key.every((part) => part === null)) throw new BadRecord('a table row has a null key')
    return key
  })
}

function readWindow(bytes: Buffer, { window }: Source): Window {
  const { start, end } = readKeyWindow(bytes, window!.type === 'session' ? 'session' : 'time')
  return { start, end: end ?? start + window!.sizeMs }
}

function readColumns(
  source: Source,
  part: 'key' | 'value',
  columns: readonly Column[],
  bytes: Buffer,
  headers: RecordHeaders,
  reader: RecordReader,
): Awaitable<JsonObject | null> {
  const { format, isUnwrapped, delimiter = ',' } = source[part]
  const all = (values: readonly Value[]): JsonObject =>
    objectOf(
      columns,
      columns.map(({ name, type }, index) => coerce(values[index]!, type, name)),
    )
  const maskedRow = (): JsonObject => all(columns.map(() => MASKED))
  const unwrap = unwrapperFor(source[part])
  if (format === 'KAFKA' || format === 'DELIMITED' || format === 'PROTOBUF_NOSR') {
    // These formats have no field names, so any tag masks all columns.
    return after(reader.isMasked(source.topic, bytes, headers, part), (isMasked) => {
      if (isMasked) return maskedRow()
      if (format === 'PROTOBUF_NOSR') {
        return coerceFields(plainProtobufCodec(source[part], columns).decode(bytes), columns, '', unwrap)
      }
      return all(
        format === 'KAFKA' ? [fromKafka(bytes, columns[0]!.type)] : fromDelimited(bytes.toString(), columns, delimiter),
      )
    })
  }
  return after(reader.value(source.topic, bytes, headers, part, format), (value) => {
    if (value === null || value === MASKED) return value && maskedRow()
    if (isUnwrapped === true) return all([value])
    if (!isObject(value)) throw new BadRecord(`the ${part} is not an object in the format ${format}`)
    return coerceFields(value, columns, '', unwrap)
  })
}

function headerValue({ header }: Column, headers: RecordHeaders): Value {
  const all = Object.entries(headers).flatMap(([name, values]) =>
    [values].flat().map((value) => ({ KEY: name, VALUE: value && Buffer.from(value) })),
  )
  return header === undefined ? all : (all.findLast(({ KEY }) => KEY === header)?.VALUE ?? null)
}

function readTimestamp(source: Source, key: Row['key'], value: Value): number {
  const { column, pattern } = source.timestamp!
  const keyIndex = isTyped(source) ? keyColumns(source).findIndex(({ name }) => name === column) : -1
  return rowTime(keyIndex < 0 ? ((value as JsonObject)[column] ?? null) : key[keyIndex]!, column, pattern)
}

/** Converts the timestamp column to epoch ms. Throws BadRecord. */
export function rowTime(value: Value, column: string, pattern: string | null): number {
  let ms: number | undefined
  try {
    ms = (typeof value === 'string' && pattern !== null ? parseWithPattern(value, pattern) : timeOf(value))?.ms
  } catch (error) {
    throw new BadRecord(`${column}: ${(error as Error).message}`)
  }
  if (ms === undefined || ms < 0 || !Number.isSafeInteger(ms)) {
    throw new BadRecord(`${column} is not a valid epoch timestamp`)
  }
  return ms
}
