/** Converts a source's records to rows. */

import { type Awaitable, after } from '@ottla/base'
import type { RecordHeaders } from '@ottla/client'
import { readKeyWindow } from '@ottla/client/windowed-key'
import { CAPTURE_TIME_HEADER, decodeCaptureTime } from '@ottla/platform'
import { MASKED } from '@ottla/schema'
import { type Column, canHoldNull, hasRawKey, keyColumns, type Source, valueColumns } from '../catalog/source.ts'
import { BadRecord, SqlError } from '../errors.ts'
import { equalityKey } from '../functions/json.ts'
import { timeOf } from '../functions/time.ts'
import { parseWithPattern } from '../functions/time-patterns.ts'
import type { Select, Value } from '../language/syntax.ts'
import { LossError, type LossHandler } from '../losses.ts'
import { isObject, type JsonObject, objectOf, type Row, type Window } from '../plan/row.ts'
import type { RawRecord, RecordReader } from '../run/records.ts'
import { valueColumnsOf, withoutMasked } from '../run/tagged-columns.ts'
import { coerce, coerceFields, reportingRounding } from '../types/coerce.ts'
import { findByName, isNested, type SqlType, widestField } from '../types/type.ts'
import {
  checkCapturedKey,
  checkCapturedKeyTypes,
  checkCapturedRow,
  mayBeMigrated,
  refuseChangeEvent,
} from './captured-rows.ts'
import { withoutEmbeddedSchema } from './embedded-schema.ts'
import { describeNonObject, type RowCheck, rowChecksOf, usedFieldsOf } from './inferred-records.ts'
import type { JsonFields } from './json-fields.ts'
import { fromDelimited, fromKafka } from './plain.ts'
import { plainProtobufCodec, unwrapperFor } from './protobuf.ts'
import { embeddedTypeOf } from './schema-types.ts'
import { windowSuffixBytes } from './writer.ts'

type ColumnsByRole = Readonly<Record<Column['role'], readonly Column[]>>

const columnsBySource = new WeakMap<Source, ColumnsByRole>()

function columnsOf(source: Source): ColumnsByRole {
  const known = columnsBySource.get(source)
  if (known !== undefined) return known
  const columns = {
    key: keyColumns(source),
    // A migration can widen a captured column at any time. Reading all digits keeps the state of queries exact, so
    // that only a result that does not fit its own column is affected.
    value: source.isCaptured === true ? valueColumns(source).map(widestField) : valueColumns(source),
    header: source.columns.filter(({ role }) => role === 'header'),
  }
  columnsBySource.set(source, columns)
  return columns
}

/** A record while it is being read. */
class Input {
  readonly record: RawRecord
  readonly context: ReadContext
  readonly source: Source
  readonly reader: RecordReader
  /** Describes the first value that did not fit its column exactly. */
  rounding: string | undefined

  constructor(record: RawRecord, context: ReadContext) {
    this.record = record
    this.context = context
    this.source = context.source
    this.reader = context.reader
  }

  get columns(): ColumnsByRole {
    return columnsOf(this.source)
  }

  locate(problem: string): string {
    const { topic, partition, offset } = this.record
    return `${topic}, partition ${partition}, offset ${offset}: ${problem}`
  }
}

export interface ReadContext {
  readonly source: Source
  readonly reader: RecordReader
  readonly check: RowCheck | null
  readonly onLoss: LossHandler
  readonly fields?: JsonFields | null | undefined
  /** For a reader that refuses masks: tags outside of these value columns are tolerated. */
  readonly usedColumns?: readonly string[] | null | undefined
}

/** By source index. */
export function readContextsOf(
  select: Select,
  sources: readonly Source[],
  reader: RecordReader,
  onLoss: LossHandler,
): ReadContext[] {
  const common = { reader, onLoss, fields: usedFieldsOf(select, sources) }
  return rowChecksOf(select, sources).map((check, index) => ({ ...common, source: sources[index]!, check }))
}

/** Like `readContextsOf`, for a persistent query. */
export function copyContextsOf(
  select: Select,
  sources: readonly Source[],
  reader: RecordReader,
  onLoss: LossHandler,
): ReadContext[] {
  const used = valueColumnsOf(select, sources)
  for (const { topic, columns } of sources) reader.limitTo(topic, columns)
  return readContextsOf(select, sources, reader, onLoss).map((context, index) => ({
    ...context,
    usedColumns: used[index],
  }))
}

/**
 * Returns null for a bad record that the query may skip. Otherwise fails with SqlError, which names the record. Returns
 * a promise only if it has to wait for the registry.
 */
export function readRow(record: RawRecord, context: ReadContext): Awaitable<Row | null> {
  const input = new Input(record, context)
  try {
    const row = andThen(input, record.value && readValue(input, record.value), completeRow)
    const accepted = andThen(input, row, acceptRow)
    return accepted instanceof Promise ? accepted.catch((error: unknown) => refuseRow(input, error)) : accepted
  } catch (error) {
    return refuseRow(input, error)
  }
}

/** Like `after`, without a closure for each record. */
function andThen<A, B>(input: Input, result: Awaitable<A>, next: (input: Input, result: A) => Awaitable<B>) {
  return result instanceof Promise ? result.then(next.bind(null, input)) : next(input, result)
}

function acceptRow(input: Input, row: Row): Row {
  input.context.check?.(row)
  if (input.rounding === undefined) return row
  const problem = input.locate(`${input.rounding}. Change its type with "create or replace"`)
  input.context.onLoss('roundsValues', problem, `rounded a record of ${problem}`)
  return row
}

function refuseRow(input: Input, error: unknown): null {
  if (!(error instanceof SqlError) || error instanceof LossError) throw error
  const problem = input.locate(error.message)
  if (!(error instanceof BadRecord)) throw new SqlError(problem)
  input.context.onLoss('skipsBadRecords', problem, `skipped a record of ${problem}`)
  return null
}

function completeRow(input: Input, value: Value): Awaitable<Row> {
  const key = readKey(input)
  return key instanceof Promise ? key.then(rowOf.bind(null, input, value)) : rowOf(input, value, key)
}

function rowOf(input: Input, value: Value, key: Value[]): Awaitable<Row> {
  const { source, record } = input
  const { partition, offset } = record
  const time = source.timestamp === null || value === null ? record.timestamp : readTimestamp(source, key, value)
  let row: Row = { id: record.key && record.key.toString('latin1'), value, time, partition, offset, key }
  if (source.timestamp !== null && (source.kind === 'table' || source.isCaptured === true)) {
    row = { ...row, recordTime: record.timestamp }
  }
  const captureTime = decodeCaptureTime(record.headers[CAPTURE_TIME_HEADER])
  if (captureTime !== undefined) row = { ...row, captureTime }
  if (windowSuffixBytes(source) > 0) row = { ...row, window: readWindow(record.key!, source) }
  const needsIdentity = source.kind === 'table' || source.isDeduplicated === true
  const identified = needsIdentity ? withDecodedId(input, row) : row
  return input.reader.needsHeadersOrSize ? andThen(input, identified, withHeadersAndSize) : identified
}

async function withHeadersAndSize({ reader, record }: Input, row: Row): Promise<Row> {
  return { ...row, ...headersAndSize(await reader.maskedHeaders(record), record.value) }
}

/** The bytes of a key change with its schema id, so they cannot identify the row of a table. */
function withDecodedId({ source, record, reader }: Input, row: Row): Awaitable<Row> {
  if (row.id === null || row.key.length === 0) return row
  if (hasRawKey(source)) {
    return after(reader.keyIdentity(record), (id) => (id === null ? row : { ...row, id, keyBytes: row.id! }))
  }
  const id = equalityKey(row.window === undefined ? row.key : [...row.key, row.window.start, row.window.end])
  // Masked keys all look alike.
  return id.includes(MASKED) ? row : { ...row, id }
}

function headersAndSize(headers: RecordHeaders, value: Buffer | null): Pick<Row, 'headers' | 'size'> {
  const last = Object.entries(headers).map(
    ([name, values]) => [name, [values].flat().at(-1)?.toString() ?? null] as const,
  )
  return { headers: Object.fromEntries(last), size: value?.length ?? 0 }
}

function readValue(input: Input, bytes: Buffer): Awaitable<Value> {
  const { source, record, reader } = input
  const { headers } = record
  if (source.value.format === 'AUTO') return reader.fields(source.topic, bytes, headers, input.context.fields)
  const { value: columns, header: headerColumns } = input.columns
  return after(readValueColumns(input, columns, bytes), (values): Awaitable<Value> => {
    if (values === null || headerColumns.length === 0) return values
    return reader.maskedHeaders(record).then((visibleHeaders) => ({
      ...values,
      ...Object.fromEntries(headerColumns.map((column) => [column.name, headerValue(column, visibleHeaders)])),
    }))
  })
}

function readValueColumns(input: Input, columns: readonly Column[], bytes: Buffer): Awaitable<JsonObject | null> {
  const { usedColumns } = input.context
  if (usedColumns == null) return readColumns(input, 'value', columns, bytes)
  let isMasked = false
  return after(
    readColumns(input, 'value', columns, bytes, () => (isMasked = true)),
    // Reading it again without that tolerance fails with the reader's explanation.
    (values) =>
      isMasked && values !== null
        ? (withoutMasked(values, usedColumns) ?? readColumns(input, 'value', columns, bytes))
        : values,
  )
}

function readKey(input: Input): Awaitable<Value[]> {
  const { source, reader } = input
  const { topic, key, headers } = input.record
  if (hasRawKey(source)) return after(key && reader.key(topic, key, headers), (value) => [value])
  const windowBytes = windowSuffixBytes(source)
  if (windowBytes === 0) return readKeyColumns(input, key)
  if (key === null || key.length < windowBytes) throw new BadRecord('the record key is not a windowed key')
  return reader
    .checkWindowedKey(source.topic, key, headers, source.key.format)
    .then(() => readKeyColumns(input, key.subarray(0, -windowBytes)))
}

function readKeyColumns(input: Input, bytes: Buffer | null): Awaitable<Value[]> {
  const { source } = input
  const columns = input.columns.key
  if (columns.length === 0) return []
  return after(bytes && readColumns(input, 'key', columns, bytes), (values) => {
    const key = columns.map(({ name }) => values?.[name] ?? null)
    const isNull = values === null || (key.every((part) => part === null) && !canHoldNull(source.key, key.length))
    if (source.kind === 'table' && isNull) throw new BadRecord('a table row has a null key')
    return key
  })
}

function readWindow(bytes: Buffer, { window }: Source): Window {
  const { start, end } = readKeyWindow(bytes, window!.type === 'session' ? 'session' : 'time')
  return { start, end: end ?? start + window!.sizeMs }
}

function readColumns(
  input: Input,
  part: 'key' | 'value',
  columns: readonly Column[],
  bytes: Buffer,
  onMasked?: () => void,
): Awaitable<JsonObject | null> {
  const { source, record, reader } = input
  const onRounded = (message: string): void => void (input.rounding ??= message)
  const { headers } = record
  const { format, isAssumed, isUnwrapped, isEnvelope, delimiter = ',' } = source[part]
  const unwrap = reportingRounding(onRounded, unwrapperFor(source[part]))
  const all = (values: readonly Value[]): JsonObject =>
    objectOf(
      columns,
      columns.map(({ name, type }, index) => coerce(values[index]!, type, name, unwrap)),
    )
  // A value that is masked as a whole may even be a deletion, so it is never tolerated.
  const maskedRow = (): Awaitable<JsonObject | null> =>
    onMasked === undefined ? all(columns.map(() => MASKED)) : readColumns(input, part, columns, bytes)
  if (format === 'KAFKA' || format === 'DELIMITED' || format === 'PROTOBUF_NOSR') {
    // These formats have no field names, so any tag masks all columns.
    return after(reader.isMasked(source.topic, bytes, headers, part), (isMasked) => {
      if (isMasked) return maskedRow()
      if (format === 'PROTOBUF_NOSR') {
        return coerceFields(plainProtobufCodec(source[part], columns).decode(bytes), columns, '', unwrap)
      }
      const values =
        format === 'KAFKA'
          ? [fromKafka(bytes, columns[0]!.type, isAssumed)]
          : fromDelimited(bytes.toString(), columns, delimiter)
      if (hasReplacedBytes(values, bytes)) onRounded(`the ${part} is not UTF-8 text, and only BYTES can hold it`)
      return all(values)
    })
  }
  return after(reader.value(source.topic, bytes, headers, part, format, onMasked), (decoded) => {
    const payload = withoutEmbeddedSchema(decoded, source.isCaptured === true ? null : columns)
    const value = isEnvelope === true ? rowOfEnvelope(payload) : payload
    if (value === null || value === MASKED) return value && maskedRow()
    if (format === 'JSON' && Buffer.isBuffer(value) && isUnwrapped === true && columns[0]!.type.kind === 'STRING') {
      throw new BadRecord(`the ${part} is not UTF-8 text`)
    }
    const toColumns = (row: Value): JsonObject => {
      if (isUnwrapped === true) return all([part === 'key' ? bareKey(row, columns[0]!) : row])
      if (isObject(row)) return coerceFields(row, columns, '', unwrap)
      throw new BadRecord(
        format === 'JSON' ? describeNonObject(part, row) : `the ${part} is not an object in the format ${format}`,
      )
    }
    if (!isObject(value)) return toColumns(value)
    if (part === 'key') checkKeyFields(value, columns, source)
    if (source.isCaptured !== true || (part === 'value' && isUnwrapped === true)) {
      if (isUnwrapped !== true) refuseChangeEvent(value, columns)
      return toColumns(value)
    }
    const writerType = (): Awaitable<SqlType> =>
      format === 'JSON' ? embeddedTypeOf((decoded as JsonObject)['schema']) : reader.schemaType(bytes, headers, part)
    return after(mayBeMigrated(source, record) ? writerType() : null, (type) => {
      if (part === 'key' && type !== null) checkCapturedKeyTypes(value, columns, source, type)
      const row = part === 'key' ? value : checkCapturedRow(value, columns, source, type, reader.select)
      return row && toColumns(row)
    })
  })
}

function checkKeyFields(key: JsonObject, columns: readonly Column[], source: Source): void {
  if (source.isCaptured === true) return checkCapturedKey(key, columns, source)
  if (source.kind !== 'table' || source.key.isUnwrapped === true) return
  if (Object.keys(key).some((name) => findByName(columns, name))) return
  throw new BadRecord(`the key has no field ${columns[0]!.name}`)
}

function hasReplacedBytes(values: readonly Value[], bytes: Buffer): boolean {
  const hasReplacement = values.some((value) => typeof value === 'string' && value.includes('\uFFFD'))
  return hasReplacement && !Buffer.from(bytes.toString()).equals(bytes)
}

/** The event of a deletion has no row. */
function rowOfEnvelope(event: Value): Value {
  if (!isObject(event)) return event
  if (!Object.hasOwn(event, 'op')) throw new BadRecord('the value is not a change event')
  return event['after'] ?? null
}

/** Connectors wrap even a single key column in a record. */
function bareKey(key: Value, { name, type }: Column): Value {
  if (!isObject(key) || isNested(type)) return key
  const [field, ...others] = Object.keys(key)
  return others.length === 0 && field?.toUpperCase() === name.toUpperCase() ? key[field]! : key
}

function headerValue({ header }: Column, headers: RecordHeaders): Value {
  const all = Object.entries(headers).flatMap(([name, values]) =>
    [values].flat().map((value) => ({ KEY: name, VALUE: value && Buffer.from(value) })),
  )
  return header === undefined ? all : (all.findLast(({ KEY }) => KEY === header)?.VALUE ?? null)
}

function readTimestamp(source: Source, key: Row['key'], value: Value): number {
  const { column, pattern } = source.timestamp!
  const keyIndex = hasRawKey(source) ? -1 : keyColumns(source).findIndex(({ name }) => name === column)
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
