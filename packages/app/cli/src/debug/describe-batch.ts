/** Describes a record batch as JSON, and encodes it again with Ottla's own writer. */

import { createHash } from 'node:crypto'
import {
  BatchBuilder,
  batchAttributes,
  batchBaseOffsetExact,
  batchBaseSequence,
  batchBaseTimestampExact,
  batchCodec,
  batchCrc,
  batchLastOffsetDelta,
  batchLastSequence,
  batchLeaderEpoch,
  batchLength,
  batchMagic,
  batchMaxTimestampExact,
  batchProducerEpoch,
  batchProducerIdExact,
  batchRecordCount,
  CODEC_NAMES,
  CompressionCodec,
  hasDeleteHorizon,
  isControlBatch,
  isLogAppendTime,
  isMessageLogAppendTime,
  isTransactional,
  type JsonObject,
  type JsonValue,
  type LegacyRecord,
  messageCodec,
  messageCrc,
  messageTimestampExact,
  printJson,
  READ_LIMITS,
  RecordCursor,
  type RecordHeader,
  readHeaders,
  readLegacyRecords,
} from '@ottla/protocol'
import { controlRecordForm } from './control-record-json.ts'

/** Keys and values with more bytes than this are printed as their size and SHA-256. */
const MAX_PRINTED_BYTES = 2048
/** The limit for the decompressed size of a message of magic 0 or 1. All its records are in memory at once. */
const MAX_DECOMPRESSED_LEGACY = 32 * 1024 * 1024
/** The maximum number of characters for the records of a batch. */
const MAX_RECORDS_JSON_LENGTH = 200 * 1024 * 1024

export type DescribedBatch =
  | { readonly error: string }
  | {
      readonly error: null
      /** The batch as JSON text. */
      readonly json: string
      /** The batch as Ottla writes it. Compressed batches and those of magic 0 and 1 are unchanged. */
      readonly bytes: Buffer
      /** The size of the decompressed records, without the batch's own bytes. */
      readonly decompressedBytes: number
    }

/**
 * Describes the batch at `position`. Check it with `nextBatch` and `batchError` first. Decompresses at most
 * `maxDecompressed` bytes.
 */
export function describeBatch(buffer: Buffer, position: number, size: number, maxDecompressed: number): DescribedBatch {
  return batchMagic(buffer, position) < 2
    ? describeMessage(buffer, position, size, maxDecompressed)
    : describeRecordBatch(buffer, position, size, maxDecompressed)
}

function describeMessage(buffer: Buffer, position: number, size: number, maxDecompressed: number): DescribedBatch {
  const result = readLegacyRecords(buffer, position, Math.min(maxDecompressed, MAX_DECOMPRESSED_LEGACY))
  if (result.error !== null) return result
  const magic = batchMagic(buffer, position)
  const codec = messageCodec(buffer, position)
  const { records } = result
  const lastOffset = records.at(-1)?.offsetExact ?? -1n
  const json = jsonObject([
    ['magic', BigInt(magic)],
    // The header of a message set has only the last offset. The first record has the first offset.
    ['baseOffset', records[0]?.offsetExact ?? -1n],
    ['lastOffset', lastOffset],
    ['nextOffset', lastOffset + 1n],
    ['sizeInBytes', BigInt(size)],
    ['compression', CODEC_NAMES[codec] ?? null],
    ['timestampType', magic === 0 ? 'NoTimestampType' : timestampType(isMessageLogAppendTime(buffer, position))],
    ['maxTimestamp', messageTimestampExact(buffer, position)],
    ['crc', BigInt(messageCrc(buffer, position))],
    ['valid', true],
  ])
  const list = new RecordList()
  for (const record of records) list.add(legacyRecordJson(record, magic))
  if (list.tooLong) return { error: 'too many records to print' }
  const decompressed = codec === CompressionCodec.NONE ? 0 : bytesOf(records)
  return {
    error: null,
    json: list.serializeWithBatch(json),
    bytes: buffer.subarray(position, position + size),
    decompressedBytes: decompressed,
  }
}

function legacyRecordJson(record: LegacyRecord, magic: number): JsonObject {
  const json: JsonObject = new Map([['offset', record.offsetExact]])
  if (magic > 0) json.set('timestamp', record.timestampExact)
  json.set('key', bytesJson(record.key))
  json.set('value', bytesJson(record.value))
  return json
}

function describeRecordBatch(buffer: Buffer, position: number, size: number, maxDecompressed: number): DescribedBatch {
  const codec = batchCodec(buffer, position)
  const compression = CODEC_NAMES[codec]
  if (compression === undefined) return { error: `Unknown compression type id: ${codec}` }
  const cursor = new RecordCursor()
  const rebuilt = codec === CompressionCodec.NONE ? builderLike(buffer, position, size) : null
  const list = new RecordList()
  if (cursor.open(buffer, position, { ...READ_LIMITS, bytes: maxDecompressed })) {
    while (cursor.next() && !list.tooLong) {
      const headers = readHeaders(cursor)
      list.add(recordJson(cursor, headers, isControlBatch(buffer, position)))
      rebuilt?.appendAt(cursor.offsetDelta, cursor.ownTimestampExact, cursor.key, cursor.value, headers)
    }
  }
  if (cursor.error !== null) return { error: cursor.error }
  if (list.tooLong) return { error: 'too many records to print' }
  return {
    error: null,
    json: list.serializeWithBatch(headerJson(buffer, position, size, compression)),
    bytes: rebuilt === null ? buffer.subarray(position, position + size) : rebuilt.build(),
    decompressedBytes: codec === CompressionCodec.NONE ? 0 : cursor.bytes.length,
  }
}

function headerJson(buffer: Buffer, position: number, size: number, compression: string): JsonObject {
  const baseOffset = batchBaseOffsetExact(buffer, position)
  const lastOffset = BigInt.asIntN(64, baseOffset + BigInt(batchLastOffsetDelta(buffer, position)))
  const json = jsonObject([
    ['magic', BigInt(batchMagic(buffer, position))],
    ['baseOffset', baseOffset],
    ['lastOffset', lastOffset],
    ['nextOffset', BigInt.asIntN(64, lastOffset + 1n)],
    ['sizeInBytes', BigInt(size)],
    ['compression', compression],
    ['timestampType', timestampType(isLogAppendTime(buffer, position))],
    ['maxTimestamp', batchMaxTimestampExact(buffer, position)],
    ['crc', BigInt(batchCrc(buffer, position))],
    ['valid', true],
    ['batchLength', BigInt(batchLength(buffer, position))],
    ['partitionLeaderEpoch', BigInt(batchLeaderEpoch(buffer, position))],
    ['attributes', BigInt(batchAttributes(buffer, position))],
    ['lastOffsetDelta', BigInt(batchLastOffsetDelta(buffer, position))],
    ['baseTimestamp', batchBaseTimestampExact(buffer, position)],
    ['producerId', batchProducerIdExact(buffer, position)],
    ['producerEpoch', BigInt(batchProducerEpoch(buffer, position))],
    ['baseSequence', BigInt(batchBaseSequence(buffer, position))],
    ['lastSequence', BigInt(batchLastSequence(buffer, position))],
    ['recordCount', BigInt(batchRecordCount(buffer, position))],
    ['isTransactional', isTransactional(buffer, position)],
    ['isControlBatch', isControlBatch(buffer, position)],
  ])
  if (hasDeleteHorizon(buffer, position)) json.set('deleteHorizonMs', batchBaseTimestampExact(buffer, position))
  return json
}

function recordJson(cursor: RecordCursor, headers: readonly RecordHeader[], control: boolean): JsonObject {
  const { key, value } = cursor
  const json = jsonObject([
    ['offset', cursor.offsetExact],
    ['timestamp', cursor.timestampExact],
  ])
  if (cursor.sequence !== -1) json.set('sequence', BigInt(cursor.sequence))
  json.set('key', bytesJson(key))
  json.set('value', bytesJson(value))
  if (headers.length > 0) json.set('headers', headers.map(headerOfRecordJson))
  const form = control ? controlRecordForm(key, value) : null
  if (form !== null) {
    const described = jsonObject([
      ['type', form.type],
      ['typeId', BigInt(form.typeId)],
    ])
    if (form.json !== null) described.set('json', form.json)
    json.set('control', described)
  }
  return json
}

function headerOfRecordJson(header: RecordHeader): JsonValue {
  return jsonObject([
    ['key', header.key],
    ['value', bytesJson(header.value)],
  ])
}

/** An uncompressed builder that reproduces this batch's header. */
function builderLike(buffer: Buffer, position: number, size: number): BatchBuilder {
  const maxTimestamp = batchMaxTimestampExact(buffer, position)
  const baseTimestamp = batchBaseTimestampExact(buffer, position)
  return new BatchBuilder({
    baseOffset: batchBaseOffsetExact(buffer, position),
    leaderEpoch: batchLeaderEpoch(buffer, position),
    producerId: batchProducerIdExact(buffer, position),
    producerEpoch: batchProducerEpoch(buffer, position),
    baseSequence: batchBaseSequence(buffer, position),
    transactional: isTransactional(buffer, position),
    control: isControlBatch(buffer, position),
    lastOffsetDelta: batchLastOffsetDelta(buffer, position),
    initialCapacity: size,
    ...(isLogAppendTime(buffer, position) ? { logAppendTimeMs: maxTimestamp } : { maxTimestampMs: maxTimestamp }),
    ...(hasDeleteHorizon(buffer, position) ? { deleteHorizonMs: baseTimestamp } : { baseTimestampMs: baseTimestamp }),
  })
}

function timestampType(logAppendTime: boolean): string {
  return logAppendTime ? 'LogAppendTime' : 'CreateTime'
}

function bytesJson(bytes: Buffer | null): JsonValue {
  if (bytes === null) return null
  if (bytes.length <= MAX_PRINTED_BYTES) return bytes.toString('hex')
  return jsonObject([
    ['size', BigInt(bytes.length)],
    ['sha256', createHash('sha256').update(bytes).digest('hex')],
  ])
}

function bytesOf(records: readonly LegacyRecord[]): number {
  return records.reduce((sum, record) => sum + (record.key?.length ?? 0) + (record.value?.length ?? 0), 0)
}

function jsonObject(entries: readonly (readonly [string, JsonValue])[]): JsonObject {
  return new Map(entries)
}

/** Serializes records as they arrive, because millions of objects would exhaust memory. */
class RecordList {
  private readonly parts: string[] = []
  private length = 0

  add(record: JsonObject): void {
    const text = printJson(record)
    this.length += text.length + 1
    if (!this.tooLong) this.parts.push(text)
  }

  get tooLong(): boolean {
    return this.length > MAX_RECORDS_JSON_LENGTH
  }

  /** The text of the batch. The records are its last key. */
  serializeWithBatch(batch: JsonObject): string {
    return `${printJson(batch).slice(0, -1)},"records":[${this.parts.join(',')}]}`
  }
}
