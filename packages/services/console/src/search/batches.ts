/** Decodes fetched record batches and applies a filter. */

import { isUtf8 } from 'node:buffer'
import type { DeadLetter } from '@ottla/client'
import { batchBaseOffset, batchMagic, lastOffsetOf, nextBatch } from '@ottla/protocol'
import { compileColumns } from '../filter/columns.ts'
import type { BareWord } from '../filter/expression.ts'
import type { CandidateRecord } from '../filter/fields.ts'
import { BareWords, compileFilter, valueNeedsOf } from '../filter/filter.ts'
import { TooLargeError } from '../filter/too-large.ts'
import type { RecordRow, SchemaText, TransactionState } from '../record-types.ts'
import { sizeOfRow } from '../records/row-size.ts'
import { type DeadLetterJob, DeadLetters } from './dead-letters.ts'
import { forEachRecord, headerProblem, type ReadRecord } from './each-record.ts'
import { decodeInternalRecord } from './internal-topics.ts'
import { type KeyWindowJob, type WindowedRecord, withKeyWindow } from './key-window.ts'
import { type MaskedRecord, type Masking, type MaskJob, withMasks } from './masking.ts'
import type { ProtoDecoder, ProtoJob } from './proto-files.ts'
import { isUndecoded, type SchemaTexts, schemaHeader, type UndecodedReason } from './schema-texts.ts'
import { createTransactionTracker, type TransactionOutcomes } from './transactions.ts'

export interface SearchJob extends MaskJob, KeyWindowJob, ProtoJob {
  readonly bytes: Uint8Array
  readonly outcomes: TransactionOutcomes
  /** Skips the records of aborted transactions. */
  readonly isCommitted: boolean
  readonly partition: number
  /** The offset range: `from` is inclusive, and `to` exclusive. */
  readonly from: number
  readonly to: number
  /** The range of timestamps, likewise. */
  readonly times?: { readonly from: number; readonly to: number } | null
  readonly filter: string
  readonly columns: readonly string[]
  /** True for complete keys, values and headers. Otherwise they are truncated. */
  readonly isUntruncated: boolean
  /** If set, the result contains `deadLetters`, and `records` lists only corrupt batches. */
  readonly deadLetters?: DeadLetterJob
}

export interface SearchResult {
  /** In the order of their offsets. */
  readonly records: readonly RecordRow[]
  /** For each of `records`: how many records were searched before it. */
  readonly ranks: readonly number[]
  readonly searched: number
  /** The bytes of the batches that begin before `to`. */
  readonly usedBytes: number
  /** The first offset of the first batch. null if there is no complete batch. */
  readonly first: number | null
  /** The offset after the last complete batch, or where a truncated search stopped. null without a complete batch. */
  readonly next: number | null
  /** True if the job stopped at its limits. It always searches at least one record. */
  readonly isTruncated: boolean
  /** The timestamp range. null if no record was in the offset range. */
  readonly oldest: number | null
  readonly newest: number | null
  /** True if the result depends on `outcomes`: a found or skipped record belongs to a transaction. */
  readonly hasTransactions: boolean
  /** Why a value with a schema id was filtered as raw bytes. */
  readonly undecoded: string | null
  /** True if a searched record has masked fields. */
  readonly isMasked: boolean
  /** Why the registry could not tell which fields are tagged. */
  readonly maskFailure?: string | null
  /** The bare words of the filter that no searched record has as a field. */
  readonly missingWords?: readonly BareWord[]
  readonly deadLetters?: readonly DeadLetter[]
  /** The estimated memory of `deadLetters`. */
  readonly deadLetterBytes?: number
}

const PREVIEW_BYTES = 400
/** Limits the time of a job. A step is a record, a header or a kilobyte. */
const MAX_STEPS = 250_000
/** Limits the memory of a job. */
const MAX_ROW_BYTES = 8 * 1024 * 1024

export function searchBatches(job: SearchJob, decoders: Decoders | null, masking: Masking | null = null): SearchResult {
  const { bytes, partition, from, to, filter, isCommitted, deadLetters } = job
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const words = new BareWords(filter)
  const rowIfMatching = createRowMapper(job, words)
  const decode = createDecoder(job, decoders)
  const records: RecordRow[] = []
  const ranks: number[] = []
  const letters = deadLetters === undefined ? null : new DeadLetters(deadLetters)
  let [searched, usedBytes] = [0, 0]
  let first: number | null = null
  let next: number | null = null
  let [oldest, newest] = [Infinity, -Infinity]
  let [steps, rowBytes] = [0, 0]
  let [isTruncated, isMasked, hasTransactions] = [false, false, false]
  const stateOf = createTransactionTracker(job.outcomes)
  let transaction: TransactionState | null = null
  let undecoded: string | null = null
  const keep = (row: RecordRow, rank: number): void => {
    ranks.push(rank)
    hasTransactions ||= transaction !== null
    records.push(transaction === null ? row : { ...row, transaction })
  }
  const visit = (raw: ReadRecord): boolean => {
    isTruncated = steps >= MAX_STEPS || rowBytes >= MAX_ROW_BYTES
    if (isTruncated) {
      next = raw.offset
      return false
    }
    steps += 1 + raw.headerCount + ((raw.value?.length ?? 0) + (raw.key?.length ?? 0)) / 1024
    searched++
    const masked = masking?.of(raw) ?? null
    isMasked ||= masked !== null
    if (letters !== null) {
      rowBytes += letters.add(raw, masked)
      return true
    }
    const split = withKeyWindow(raw, masked, job)
    const record = decode(split, masked)
    if (filter !== '' || job.proto !== undefined) undecoded ??= record.undecoded ?? null
    oldest = Math.min(oldest, record.timestamp)
    newest = Math.max(newest, record.timestamp)
    const row = rowIfMatching(split, record)
    if (row === null) return true
    keep(row, searched - 1)
    rowBytes += sizeOfRow(row)
    return true
  }
  for (let at = 0, size = nextBatch(buffer, 0); size > 0 && !isTruncated; at += size, size = nextBatch(buffer, at)) {
    const last = lastOffsetOf(buffer, at)
    first ??= Math.min(batchBaseOffset(buffer, at), last)
    next = last + 1
    // Only v2 batches store their base offset.
    if (batchMagic(buffer, at) >= 2 && batchBaseOffset(buffer, at) >= to) break
    usedBytes += size
    transaction = stateOf(buffer, at)
    if (isCommitted && transaction === 'aborted') {
      hasTransactions = true
      continue
    }
    const problem = forEachRecord(buffer.subarray(at, at + size), { partition, from, to }, visit)
    // A corrupt batch becomes an error row, and the search continues.
    if (problem !== null && last >= from && last < to) keep(corruptRow(partition, last, problem), searched)
  }
  const times = { oldest: finiteOrNull(oldest), newest: finiteOrNull(newest) }
  const progress = { searched, usedBytes, first, next, isTruncated }
  const notes = { undecoded, isMasked, maskFailure: masking?.failure ?? null }
  const result = { records, ranks, hasTransactions, missingWords: words.missing, ...notes, ...progress, ...times }
  return letters === null ? result : { ...result, deadLetters: letters.found, deadLetterBytes: rowBytes }
}

/** The returned function returns null for a record that does not match the filter. */
function createRowMapper(
  { filter, columns, isUntruncated, times }: SearchJob,
  words: BareWords,
): (raw: WindowedRecord, record: DecodedRecord) => RecordRow | null {
  const matches = compileFilter(filter)
  const fieldsOf = columns.length === 0 ? null : compileColumns(columns)
  return (raw, record) => {
    let problem = headerProblem(raw) ?? record.problem ?? null
    let fields: readonly (string | null)[] | undefined
    try {
      words.observe(record)
      if (times && (record.timestamp < times.from || record.timestamp >= times.to)) return null
      // An unreadable record cannot be filtered, so every search shows it.
      if (problem === null && !matches(record)) return null
      fields = fieldsOf?.(record)
    } catch (error) {
      if (!(error instanceof TooLargeError)) throw error
      problem ??= error.message
      if (fieldsOf !== null) fields = columns.map(() => null)
    }
    const shown = isUntruncated ? wholeRow(record) : rowOf(record, PREVIEW_BYTES)
    const row = {
      ...shown,
      size: raw.value?.length ?? 0,
      headers: raw.headerCount,
      problem,
      ...(raw.window !== undefined && { window: raw.window }),
      ...(record.isMasked === true && { isMasked: true }),
    }
    return fields === undefined ? row : { ...row, fields }
  }
}

interface DecodedRecord extends CandidateRecord {
  /** Why the list cannot show this record. */
  readonly problem?: string
  /** Why the value is not decoded, although it names a schema. */
  readonly undecoded?: string
  readonly isMasked?: boolean
}

interface Decoders {
  readonly texts: SchemaTexts
  readonly proto: ProtoDecoder | undefined
}

function createDecoder(
  { topic, filter }: SearchJob,
  decoders: Decoders | null,
): (raw: CandidateRecord, masked: MaskedRecord | null) => DecodedRecord {
  if (decoders === null) return (raw) => raw
  const needs = valueNeedsOf(filter)
  return (raw, masked) => {
    const record = withMaskedTexts(topic, raw, masked, decoders)
    const maskedValue = masked?.value ?? null
    // A value that is masked as a whole must not be decoded again.
    const isDecoded = record.value !== raw.value && (maskedValue === null || maskedValue.shown !== undefined)
    if (needs === null || !isDecoded || decoders.proto !== undefined) return record
    return { ...record, ...decoders.texts.sqlValue(topic, raw, needs === 'times', maskedValue?.shown) }
  }
}

/** Filters and columns see the decoded key and value. */
function withDecodedTexts(topic: string, record: CandidateRecord, { texts, proto }: Decoders): DecodedRecord {
  const { key, value, headers } = record
  const keyText =
    proto?.('key', key) ??
    decodeInternalRecord(topic, record, 'key') ??
    texts.read(key, schemaHeader(headers, 'key'), true)
  const valueText =
    proto?.('value', value) ??
    decodeInternalRecord(topic, record, 'value') ??
    texts.read(value, schemaHeader(headers, 'value'))
  if (keyText === null && valueText === null) return record
  for (const text of [valueText, keyText]) {
    if (isUndecoded(text) && text.replacesRecord) return { ...record, problem: text.problem }
  }
  const decoded = { ...record, key: bytesFor(key, keyText), value: bytesFor(value, valueText) }
  return isUndecoded(valueText) ? { ...decoded, undecoded: valueText.problem } : decoded
}

/** A key or value without classified fields is decoded as usual. */
function withMaskedTexts(
  topic: string,
  raw: CandidateRecord,
  masked: MaskedRecord | null,
  decoders: Decoders,
): DecodedRecord {
  if (masked === null) return withDecodedTexts(topic, raw, decoders)
  const others = { ...raw, key: masked.key === null ? raw.key : null, value: masked.value === null ? raw.value : null }
  const record = { ...withMasks(withDecodedTexts(topic, others, decoders), masked), isMasked: true }
  const undecoded = masked.value?.undecoded ?? null
  if (undecoded === null) return record
  const { problem, replacesRecord } = undecoded
  return replacesRecord ? { ...record, problem } : { ...record, undecoded: problem }
}

function bytesFor(stored: Buffer | null, read: SchemaText | UndecodedReason | null): Buffer | null {
  return read === null || isUndecoded(read) ? stored : Buffer.from(read.text)
}

function finiteOrNull(time: number): number | null {
  return Number.isFinite(time) ? time : null
}

function wholeRow(record: CandidateRecord): RecordRow {
  const allHeaders = record.headers.map(({ key, value }) => ({ name: key, value: preview(value, Infinity) }))
  return { ...rowOf(record, Infinity), allHeaders }
}

function rowOf({ partition, offset, timestamp, key, value, headers }: CandidateRecord, limit: number): RecordRow {
  return {
    partition,
    offset: String(offset),
    time: timestamp < 0 ? null : timestamp,
    key: preview(key, limit),
    value: preview(value, limit),
    size: value?.length ?? 0,
    headers: headers.length,
    problem: null,
  }
}

function corruptRow(partition: number, offset: number, problem: string): RecordRow {
  return { partition, offset: String(offset), time: null, key: null, value: null, size: 0, headers: 0, problem }
}

/** Control characters except tabs and new lines. */
const CONTROL_CHARACTERS = /[^\P{Cc}\t\n\f\r]/u

function preview(bytes: Buffer | null, limit: number): string | null {
  if (bytes === null) return null
  let end = Math.min(bytes.length, limit)
  // Do not cut a character in two.
  while (end > 0 && end < bytes.length && (bytes[end]! & 0xc0) === 0x80) end--
  const part = bytes.subarray(0, end)
  const text = isUtf8(part) ? part.toString() : null
  return text === null || CONTROL_CHARACTERS.test(text)
    ? `0x${part.toString('hex', 0, Math.min(end, limit / 4))}`
    : text
}
