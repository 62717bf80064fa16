/**
 * Compares a record with those that its topic stores. Stored records can justify a refusal, but never choose a format
 * or a partition: those come from the registry, an option, or Java's partitioner.
 */
import { crc32 } from '@ottla/base'
import { type Encoded, type Kafka, type ProducerRecord, partitionOfKey } from '@ottla/client'
import { hasValueSchema, keySchemaOf } from '@ottla/schema/frame'
import { decodeSchemaless } from '@ottla/schema/schemaless'
import { sampleIfReadable } from './topic-rights.ts'

const TIMEOUT_MS = 5000
/** The magic byte and the schema id. The next byte is 0 for the first message of a Protobuf file. */
const PREFIX_BYTES = 5
const INSPECTED_BYTES = 1024
/** A field name with its colon, or else a scalar value. The closing quote is optional, to keep the scan linear. */
const JSON_TOKEN = /"(?:[^"\\]|\\.)*"?(\s*:)?|[\w.+-]+/g

/** What the oldest and newest records of a topic have in common. Small enough to cache. */
export interface StoredRecords {
  readonly isCompacted: boolean
  /** Some key is not where Java's partitioner puts it today. */
  readonly hasMisplacedKeys: boolean
  /** Over a third of the keys are misplaced, and not just because partitions were added. */
  readonly hasOtherPartitioner: boolean
  /** The distinct results of `keyFormOf`. */
  readonly keyForms: readonly KeyForm[]
  /** There are keys, and none is text. */
  readonly hasBinaryKeys: boolean
  readonly valueCount: number
  readonly valuesWithSchema: number
  /** There are values, and none is text. */
  readonly hasBinaryValues: boolean
  /** Most values name a schema and, if that is Protobuf, another message than its first. */
  readonly hasOtherMessages: boolean
}

/** What, besides its fields, makes up the bytes of a key. Without a schema, all keys have one form. */
interface KeyForm {
  readonly schema: string | undefined
  readonly isFirstMessage: boolean
  /** A checksum of the field order and spacing, if the schema is a JSON Schema. */
  readonly layout: number
}

/** The source of a key's or value's bytes: plain `text`, the user's `exact` choice, or a schema type such as `AVRO`. */
type Encoding = string

export interface CheckedWrite {
  /** Most topics give no reason to look at the bytes, so text is converted only when they do. */
  readonly key: Encoded | null
  readonly value: Encoded | null
  readonly headers?: Readonly<Record<string, unknown>> | undefined
  readonly partition?: number | undefined
  readonly keyEncoding: Encoding
  readonly valueEncoding: Encoding
}

export interface WriteConflict {
  /** Lets each tool name its own remedy. */
  readonly kind: 'text' | 'message' | 'key' | 'partition'
  readonly problem: string
}

/** Resolves to null if the topic is missing, or if the user may not read it. Rejects with KafkaError. */
export async function inspectStoredRecords(kafka: Kafka, topic: string): Promise<StoredRecords | null> {
  const sample = await sampleIfReadable(kafka, topic)
  if (sample === null) return null
  const keys: { readonly form: KeyForm; readonly isBinary: boolean; readonly isMisplaced: boolean }[] = []
  let hasForeignKey = false
  const values: { readonly hasSchema: boolean; readonly isBinary: boolean; readonly isFirstMessage: boolean }[] = []
  for await (const record of sample.records) {
    const { key, value, headers, partition } = record
    if (key !== null && key.length > 0) {
      const form = keyFormOf(key, headers)
      const isMisplaced = partition !== partitionOfKey(key, sample.partitionCount)
      hasForeignKey ||= isMisplaced && !fitsFewerPartitions(key, partition, sample.partitionCount)
      keys.push({ form, isBinary: form.schema !== undefined || isBinary(key), isMisplaced })
    }
    if (value !== null) {
      const isFirstMessage = value[0] !== 0 || value[PREFIX_BYTES] === 0
      values.push({ hasSchema: hasValueSchema(record), isBinary: isBinary(value), isFirstMessage })
    }
  }
  const withSchema = values.filter(({ hasSchema }) => hasSchema)
  return {
    isCompacted: keys.length > 0 && sample.mayDescribeConfigs && (await fetchIsCompacted(kafka, topic)),
    hasMisplacedKeys: keys.some(({ isMisplaced }) => isMisplaced),
    hasOtherPartitioner: hasForeignKey && keys.filter(({ isMisplaced }) => isMisplaced).length > keys.length / 3,
    keyForms: [...new Map(keys.map(({ form }) => [JSON.stringify(form), form])).values()],
    hasBinaryKeys: keys.length > 0 && keys.every((key) => key.isBinary),
    valueCount: values.length,
    valuesWithSchema: withSchema.length,
    hasBinaryValues: values.length > 0 && values.every((value) => value.isBinary),
    hasOtherMessages: withSchema.filter(({ isFirstMessage }) => !isFirstMessage).length > values.length / 2,
  }
}

function fitsFewerPartitions(key: Buffer, partition: number, partitionCount: number): boolean {
  for (let count = partition + 1; count < partitionCount; count++) {
    if (partitionOfKey(key, count) === partition) return true
  }
  return false
}

export function checkedWrite(record: ProducerRecord, keyEncoding: Encoding, valueEncoding: Encoding): CheckedWrite {
  const { key = null, value, headers, partition } = record
  return { key, value, headers, partition, keyEncoding, valueEncoding }
}

function bytesOf(data: Encoded): Buffer {
  return Buffer.isBuffer(data) ? data : Buffer.from(data)
}

/** Returns null if the stored records give no reason to refuse the write. */
export function findWriteConflict(stored: StoredRecords | null, write: CheckedWrite): WriteConflict | null {
  return stored === null ? null : (findKeyConflict(stored, write) ?? findValueConflict(stored, write))
}

/** For a record that a person writes by hand, which must stay in order with the other records of its key. */
export function findOrderConflict(stored: StoredRecords | null, write: CheckedWrite): WriteConflict | null {
  if (stored?.hasOtherPartitioner !== true || !write.key?.length || write.partition !== undefined) return null
  const problem = "the stored keys do not follow Java's partitioner, so this key could end up in two partitions"
  return { kind: 'partition', problem }
}

function findValueConflict(stored: StoredRecords, write: CheckedWrite): WriteConflict | null {
  const { value, headers = {}, valueEncoding } = write
  if (value === null) return null
  // A majority is required, so that one foreign record cannot lock out a topic's writers.
  if (
    valueEncoding === 'text' &&
    stored.valuesWithSchema > stored.valueCount / 2 &&
    !hasValueSchema({ value: bytesOf(value), headers })
  ) {
    return { kind: 'text', problem: 'the value is text, but the stored values have a schema' }
  }
  if (valueEncoding !== 'PROTOBUF' || !stored.hasOtherMessages) return null
  return { kind: 'message', problem: "the stored values are not the first message of the topic's Protobuf schema" }
}

function findKeyConflict(stored: StoredRecords, write: CheckedWrite): WriteConflict | null {
  const { value, headers = {}, keyEncoding } = write
  const isTombstone = value === null
  // Elsewhere, a record need not replace an earlier one.
  const mustFindKey = isTombstone || stored.isCompacted
  if (write.key === null || write.key.length === 0 || !(mustFindKey || stored.hasBinaryKeys)) return null
  const key = bytesOf(write.key)
  if (keyEncoding === 'text' && stored.hasBinaryKeys && !isBinary(key) && keySchemaOf({ key, headers }) === undefined) {
    return { kind: 'text', problem: 'the key is text, but the stored keys are binary or have a schema' }
  }
  if (!mustFindKey) return null
  if (keyEncoding !== 'exact') {
    const form = keyFormOf(key, headers)
    const differences = stored.keyForms.map((other) => describeDifference(form, other, keyEncoding))
    const difference = differences.find((found) => found !== null)
    // A tombstone must find its key, whoever wrote it. Other records need only agree with one of the topic's producers.
    if (difference !== undefined && (isTombstone || !differences.includes(null))) {
      const result = isTombstone ? 'this tombstone could miss its key' : 'this record could not replace an earlier one'
      return { kind: 'key', problem: `${difference}, so ${result}` }
    }
  }
  return write.partition === undefined ? findPartitionConflict(stored, isTombstone) : null
}

function findPartitionConflict(stored: StoredRecords, isTombstone: boolean): WriteConflict | null {
  if (!isTombstone && stored.hasOtherPartitioner) {
    const problem = "the stored keys do not follow Java's partitioner, so this record might not replace an earlier one"
    return { kind: 'partition', problem }
  }
  if (!isTombstone || !stored.hasMisplacedKeys) return null
  const cause = "the stored keys do not follow Java's partitioner, or partitions were added"
  return { kind: 'partition', problem: `${cause}, so this tombstone could miss its key` }
}

function describeDifference(form: KeyForm, stored: KeyForm, encoding: Encoding): string | null {
  if (form.schema !== stored.schema) {
    const [own, other] = [form, stored].map(({ schema }) => (schema === undefined ? 'no schema' : `schema ${schema}`))
    return `the key has ${own!}, but stored keys have ${other!}`
  }
  if (encoding === 'PROTOBUF' && form.isFirstMessage !== stored.isFirstMessage) {
    return 'stored keys are another Protobuf message'
  }
  return encoding === 'JSON' && form.layout !== stored.layout
    ? 'the JSON of stored keys has other fields, or another order, spacing or escaping'
    : null
}

function keyFormOf(key: Buffer, headers: Readonly<Record<string, unknown>>): KeyForm {
  const schema = keySchemaOf({ key, headers })
  if (schema === undefined) return { schema, isFirstMessage: true, layout: 0 }
  const text = key.toString('latin1', PREFIX_BYTES, INSPECTED_BYTES)
  const layout = /^\s*\{/.test(text)
    ? text.replace(JSON_TOKEN, (token, colon?: string) => (colon !== undefined || token.includes('\\u') ? token : ''))
    : ''
  return { schema, isFirstMessage: key[PREFIX_BYTES] === 0, layout: crc32(Buffer.from(layout, 'latin1')) }
}

/** Protobuf and Avro can be valid UTF-8, but then almost always contain control characters. */
function isBinary(bytes: Buffer): boolean {
  const isControl = (byte: number): boolean => byte < 0x20 && byte !== 0x09 && byte !== 0x0a && byte !== 0x0d
  return bytes.subarray(0, INSPECTED_BYTES).some(isControl) || decodeSchemaless(bytes, 'text').kind === 'malformed'
}

async function fetchIsCompacted(kafka: Kafka, name: string): Promise<boolean> {
  const options = { totalTimeoutMs: TIMEOUT_MS, keys: ['cleanup.policy'] }
  const [described] = await kafka.admin().configs.describe({ type: 'topic', name }, options)
  return described!.entries.some(({ value }) => value?.includes('compact'))
}
