/** Converts a source's records to rows. */

import type { RecordHeaders } from '@ottla/client'
import { MASKED } from '@ottla/schema'
import { type Column, isTyped, keyColumns, type Source, valueColumns } from '../catalog/source.ts'
import { BadRecord, type ProblemListener, SqlError } from '../errors.ts'
import { timeOf } from '../functions/time.ts'
import { parseWithPattern } from '../functions/time-patterns.ts'
import type { Value } from '../language/syntax.ts'
import { isObject, type JsonObject, type Row, type Window } from '../plan/row.ts'
import type { RawRecord, RecordReader } from '../run/records.ts'
import { coerce, coerceFields } from '../types/coerce.ts'
import { BIGINT } from '../types/type.ts'
import { fromDelimited, fromKafka } from './plain.ts'
import { plainProtobuf, unwrapperFor } from './protobuf.ts'
import { windowSuffixBytes } from './writer.ts'

/**
 * Resolves to null for a record that does not fit a declared source, and reports it. Rejects with SqlError for all
 * other failures, such as that of the registry.
 */
export async function readRow(
  source: Source,
  record: RawRecord,
  reader: RecordReader,
  onProblem: ProblemListener,
): Promise<Row | null> {
  const { topic, key, timestamp, partition, offset, headers } = record
  try {
    const value = record.value && (await readValue(source, record.value, record, reader))
    const plain = { id: key && key.toString('latin1'), value, time: timestamp, partition, offset }
    const row = {
      ...plain,
      ...(reader.needsHeadersOrSize && headersAndSize(await reader.maskedHeaders(record), record.value)),
      ...(isTyped(source)
        ? await readKey(source, key, headers, reader)
        : { key: [key && (await reader.key(topic, key, headers))] }),
    }
    return source.timestamp === null || value === null ? row : { ...row, time: readTimestamp(source, row) }
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    const message = `${topic}, partition ${partition}, offset ${offset}: ${error.message}`
    if (!(error instanceof BadRecord && isTyped(source))) throw new SqlError(message)
    onProblem(`skipped a record of ${message}`, 'skipped')
    return null
  }
}

function headersAndSize(headers: RecordHeaders, value: Buffer | null): Pick<Row, 'headers' | 'size'> {
  const last = Object.entries(headers).map(
    ([name, values]) => [name, [values].flat().at(-1)?.toString() ?? null] as const,
  )
  return { headers: Object.fromEntries(last), size: value?.length ?? 0 }
}

async function readValue(source: Source, bytes: Buffer, record: RawRecord, reader: RecordReader): Promise<Value> {
  const { headers } = record
  if (source.value.format === 'AUTO') return await reader.value(source.topic, bytes, headers)
  const values = await readColumns(source, 'value', valueColumns(source), bytes, headers, reader)
  const headerColumns = source.columns.filter(({ role }) => role === 'header')
  if (values === null || headerColumns.length === 0) return values
  const visibleHeaders = await reader.maskedHeaders(record)
  return {
    ...values,
    ...Object.fromEntries(headerColumns.map((column) => [column.name, headerValue(column, visibleHeaders)])),
  }
}

async function readKey(
  source: Source,
  bytes: Buffer | null,
  headers: RecordHeaders,
  reader: RecordReader,
): Promise<Pick<Row, 'key' | 'window'>> {
  const [columns, size] = [keyColumns(source), windowSuffixBytes(source)]
  if (size > (bytes?.length ?? 0)) throw new BadRecord('the key has no window')
  if (size > 0) await reader.checkWindowedKey(source.topic, bytes!, headers, source.key.format)
  const inner = columns.length === 0 ? null : (bytes?.subarray(0, bytes.length - size) ?? null)
  const values = inner && (await readColumns(source, 'key', columns, inner, headers, reader))
  const key = columns.map(({ name }) => values?.[name] ?? null)
  if (source.kind === 'table' && inner !== null && key.every((one) => one === null))
    throw new BadRecord('a table row has a null key')
  return size === 0 ? { key } : { key, window: readWindow(bytes!, source) }
}

function readWindow(bytes: Buffer, { window }: Source): Window {
  const timeAt = (back: number): number => Number(fromKafka(bytes.subarray(-back).subarray(0, 8), BIGINT))
  return { start: timeAt(8), end: window!.type === 'session' ? timeAt(16) : timeAt(8) + window!.sizeMs }
}

async function readColumns(
  source: Source,
  part: 'key' | 'value',
  columns: readonly Column[],
  bytes: Buffer,
  headers: RecordHeaders,
  reader: RecordReader,
): Promise<JsonObject | null> {
  const { format, isUnwrapped, delimiter = ',' } = source[part]
  const all = (values: readonly Value[]): JsonObject =>
    Object.fromEntries(columns.map(({ name, type }, at) => [name, coerce(values[at]!, type, name)]))
  const maskedRow = (): JsonObject => all(columns.map(() => MASKED))
  const unwrap = unwrapperFor(source[part])
  if (format === 'KAFKA' || format === 'DELIMITED' || format === 'PROTOBUF_NOSR') {
    // These formats have no field names, so any tag masks all columns.
    if (await reader.isMasked(source.topic, bytes, headers, part)) return maskedRow()
    if (format === 'PROTOBUF_NOSR')
      return coerceFields(plainProtobuf(source[part], columns).decode(bytes), columns, '', unwrap)
    return all(
      format === 'KAFKA' ? [fromKafka(bytes, columns[0]!.type)] : fromDelimited(bytes.toString(), columns, delimiter),
    )
  }
  const value = await reader.value(source.topic, bytes, headers, part, format)
  if (value === null || value === MASKED) return value && maskedRow()
  if (isUnwrapped === true) return all([value])
  if (!isObject(value)) throw new BadRecord(`the ${part} is not an object in the format ${format}`)
  return coerceFields(value, columns, '', unwrap)
}

function headerValue({ header }: Column, headers: RecordHeaders): Value {
  const all = Object.entries(headers).flatMap(([name, values]) =>
    [values].flat().map((value) => ({ KEY: name, VALUE: value && Buffer.from(value) })),
  )
  return header === undefined ? all : (all.findLast(({ KEY }) => KEY === header)?.VALUE ?? null)
}

function readTimestamp(source: Source, { key, value }: Row): number {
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
  if (ms === undefined || ms < 0 || !Number.isSafeInteger(ms))
    throw new BadRecord(`${column} is not a valid epoch timestamp`)
  return ms
}
