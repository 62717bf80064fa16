/** Finds one record in the bytes of a partition, and decodes it. */

import { lastOffsetOf, nextBatch } from '@ottla/protocol'
import type { Payload, SchemaText, TransactionState, WholeRecord } from '../record-types.ts'
import { forEachRecord, headerProblem, type ReadRecord } from './each-record.ts'
import { decodeInternalRecord } from './internal-topics.ts'
import { type KeyWindowJob, withKeyWindow } from './key-window.ts'
import type { Masking, MaskJob } from './masking.ts'
import type { ProtoDecoder, ProtoJob } from './proto-files.ts'
import { isUndecoded, type SchemaTexts, schemaHeader, type UndecodedReason } from './schema-texts.ts'
import { createTransactionTracker, type TransactionOutcomes } from './transactions.ts'

export interface RecordJob extends MaskJob, KeyWindowJob, ProtoJob {
  readonly bytes: Uint8Array
  readonly outcomes: TransactionOutcomes
  readonly partition: number
  readonly offset: number
  /** Keys, values and headers are truncated to this many bytes. */
  readonly limit: number
}

/** null if there is no such record. */
export type RecordResult =
  | Omit<WholeRecord, 'readers'>
  | { readonly code: 'CORRUPT_MESSAGE' | 'TOO_MANY_HEADERS'; readonly problem: string }
  | null

export function findRecord(
  job: RecordJob,
  texts: SchemaTexts,
  masking: Masking | null,
  proto?: ProtoDecoder,
): RecordResult {
  const { bytes, partition, offset } = job
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const stateOf = createTransactionTracker(job.outcomes)
  for (let at = 0, size = nextBatch(buffer, 0); size > 0; at += size, size = nextBatch(buffer, at)) {
    const transaction = stateOf(buffer, at)
    if (lastOffsetOf(buffer, at) < offset) continue
    let result: RecordResult = null
    const problem = forEachRecord(
      buffer.subarray(at, at + size),
      { partition, from: offset, to: offset + 1 },
      (found) => {
        result = resultOf(found, transaction, job, texts, masking, proto)
        return false
      },
    )
    return problem === null ? result : { code: 'CORRUPT_MESSAGE', problem: `The record is damaged: ${problem}` }
  }
  return null
}

function resultOf(
  stored: ReadRecord,
  transaction: TransactionState | null,
  { topic, limit, keyWindow }: RecordJob,
  texts: SchemaTexts,
  masking: Masking | null,
  proto: ProtoDecoder | undefined,
): RecordResult {
  const problem = headerProblem(stored)
  if (problem !== null) return { code: 'TOO_MANY_HEADERS', problem }
  const masked = masking?.of(stored) ?? null
  const found = withKeyWindow(stored, masked, { keyWindow })
  const { partition, offset, timestamp, headers, window } = found
  const decoded = (part: 'key' | 'value'): SchemaText | UndecodedReason | null =>
    proto?.(part, found[part]) ??
    decodeInternalRecord(topic, found, part) ??
    texts.read(found[part], schemaHeader(headers, part))
  const shown = (part: 'key' | 'value'): Payload | null => {
    const own = masked?.[part] ?? null
    if (own === null) return payload(found[part], limit, decoded(part))
    return { ...payload(own.bytes, limit, own.undecoded ?? own.decoded)!, isMasked: true }
  }
  return {
    partition,
    offset: String(offset),
    time: timestamp < 0 ? null : timestamp,
    key: shown('key'),
    ...(window !== undefined && { window }),
    value: shown('value'),
    headers: (masked?.headers ?? headers).map(({ key, value }) => ({ name: key, value: payload(value, limit, null) })),
    transaction,
  }
}

function payload(bytes: Buffer | null, limit: number, read: SchemaText | UndecodedReason | null): Payload | null {
  const decoded = isUndecoded(read) ? null : read
  const problem = isUndecoded(read) ? read.problem : null
  return bytes === null
    ? null
    : { size: bytes.length, decoded, problem, base64: bytes.subarray(0, limit).toString('base64') }
}
