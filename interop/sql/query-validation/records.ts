/** Writes inputs and reads outputs without SQL's own readers and writers. */
import type { ConsumerRecord } from '@ottla/client'
import {
  decodeValue,
  detectSchema,
  encodePrefix,
  encodeProto,
  encodeValue,
  type FramedValue,
  formats,
  isAvro,
  type ProtobufSchema,
  type RegistryClient,
  toFramedValue,
} from '@ottla/schema'
import type { Column, Encoding, Source, SqlType } from '@ottla/sql'
import type { CaseRecord, Part } from './cases.ts'
import { isObject, type Json, type JsonObject, mapValues, numberOf, parseExact, textOf } from './json.ts'
import { register, SCHEMA_TYPES, schemaFor } from './schemas.ts'
import { toAvro, toJson, toProtobuf } from './values.ts'

export type StoredRecord = Pick<ConsumerRecord, 'topic' | 'key' | 'value' | 'timestamp' | 'headers'>

/** How a source stores its keys or its values. */
export interface Layout extends Encoding {
  readonly subject: string
  readonly columns: readonly Column[]
  readonly type: SqlType
}

export function layoutOf(source: Source, part: Part): Layout {
  const columns = source.columns.filter(({ role }) => role === part)
  const isBare = source[part].isUnwrapped === true || source[part].format === 'KAFKA'
  const type: SqlType = isBare ? (columns[0]?.type ?? { kind: 'STRING' }) : { kind: 'STRUCT', fields: columns }
  return { ...source[part], subject: `${source.topic}-${part}`, columns, type }
}

export async function encodeRecord(
  record: CaseRecord,
  source: Source,
  registry: RegistryClient,
): Promise<StoredRecord> {
  const { topic, window, timestamp = 0 } = record
  const inner = await encode(record.key ?? null, layoutOf(source, 'key'), registry)
  const value = await encode(record.value ?? null, layoutOf(source, 'value'), registry)
  const bounds = !window ? [] : /session/i.test(window.type) ? [window.end, window.start] : [window.start]
  const headers: Record<string, (Buffer | null)[]> = {}
  for (const { KEY, VALUE } of record.headers ?? []) {
    ;(headers[KEY] ??= []).push(VALUE === null ? null : Buffer.from(VALUE, 'base64'))
  }
  const key = inner && Buffer.concat([inner, ...bounds.map(int64)])
  return { topic, key, value, timestamp: numberOf(timestamp), headers }
}

export async function decodeRecord(
  record: StoredRecord,
  source: Source,
  registry: RegistryClient,
): Promise<CaseRecord> {
  const { key, ...window } = splitKey(record.key, source)
  return {
    ...record,
    ...window,
    key: await decode(key, layoutOf(source, 'key'), registry),
    value: await decode(record.value, layoutOf(source, 'value'), registry),
    headers: Object.entries(record.headers).flatMap(([KEY, values]) =>
      [values].flat().map((value) => ({ KEY, VALUE: value?.toString('base64') ?? null })),
    ),
  }
}

function splitKey(key: Buffer | null, { window }: Source): { key: Buffer | null } & Pick<CaseRecord, 'window'> {
  if (key === null || window === null) return { key }
  const isSession = window.type === 'session'
  const start = Number(key.readBigInt64BE(key.length - 8))
  const end = isSession ? Number(key.readBigInt64BE(key.length - 16)) : start + window.sizeMs
  return { key: key.subarray(0, isSession ? -16 : -8), window: { start, end, type: window.type } }
}

function int64(value: Json | number): Buffer {
  const bytes = Buffer.alloc(8)
  bytes.writeBigInt64BE(BigInt(textOf(value)))
  return bytes
}

async function encode(value: Json, layout: Layout, registry: RegistryClient): Promise<Buffer | null> {
  const { format, columns, type } = layout
  if (value === null) return null
  if (format === 'JSON') return Buffer.from(JSON.stringify(value))
  if (format === 'DELIMITED' || format === 'NONE' || columns.length === 0) return Buffer.from(textOf(value))
  if (format === 'KAFKA') return encodePrimitive(value, type)
  if (format === 'PROTOBUF_NOSR') return encodeMessage(value, implicitSchema(layout), 0)
  return await encodeWithSchema(value, layout, registry)
}

function encodePrimitive(value: Json, { kind }: SqlType): Buffer {
  if (kind === 'BIGINT') return int64(value)
  if (kind === 'INTEGER') return int64(value).subarray(4)
  if (kind !== 'DOUBLE') return Buffer.from(textOf(value), kind === 'BYTES' ? 'base64' : 'utf8')
  const bytes = Buffer.alloc(8)
  bytes.writeDoubleBE(numberOf(value))
  return bytes
}

async function encodeWithSchema(value: Json, layout: Layout, registry: RegistryClient): Promise<Buffer> {
  const { subject, format, type, schemaName } = layout
  const id = await registry
    .latestId(subject)
    .catch(() => register(registry, subject, { schemaType: SCHEMA_TYPES[format], schema: schemaFor(type, layout) }))
  const known = await registry.byId(id)
  if (known.schemaType === 'JSON') {
    return Buffer.concat([encodePrefix({ id }, null), Buffer.from(JSON.stringify(value))])
  }
  if (isAvro(known.schema)) {
    return Buffer.concat([
      encodePrefix({ id }, null),
      encodeValue({ known, message: null }, toAvro(value, known.schema.type)),
    ])
  }
  const schema = known.schema as ProtobufSchema
  const named = schema.parsed.file.messageType.findIndex(({ name }) => name === schemaName?.split('.').at(-1))
  const index = Math.max(0, named)
  return Buffer.concat([encodePrefix({ id }, [index]), encodeMessage(value, schema, index)])
}

function encodeMessage(value: Json, { parsed }: ProtobufSchema, index: number): Buffer {
  const message = parsed.file.messageType[index]!
  return encodeProto(parsed, message, toProtobuf(value as JsonObject, parsed, message))
}

function implicitSchema(layout: Layout): ProtobufSchema {
  return formats['PROTOBUF']!.parse(schemaFor(layout.type, layout), []) as ProtobufSchema
}

async function decode(data: Buffer | null, layout: Layout, registry: RegistryClient): Promise<Json> {
  const { format } = layout
  if (data === null) return null
  if (format === 'JSON') return parseExact(data.toString()) as Json
  if (format === 'JSON_SR') return parseExact(data.subarray(5).toString()) as Json
  if (format === 'KAFKA') return toJson(decodePrimitive(data, layout.type))
  if (format === 'AVRO' || format === 'PROTOBUF') {
    return decodeWithSchema(toFramedValue(detectSchema(data, null)!, await registry.byId(data.readInt32BE(1))), layout)
  }
  if (format !== 'PROTOBUF_NOSR') return data.toString()
  const schema = implicitSchema(layout)
  const message = schema.parsed.file.messageType[0]!
  return decodeWithSchema({ known: { schemaType: 'PROTOBUF', schema }, data, message }, layout)
}

function decodePrimitive(data: Buffer, { kind }: SqlType): unknown {
  if (kind === 'INTEGER') return data.readInt32BE()
  if (kind === 'BIGINT') return data.readBigInt64BE()
  if (kind === 'DOUBLE') return data.readDoubleBE()
  return kind === 'BYTES' ? data : data.toString()
}

/** The suite writes dates in days, and other times in ms. */
function decodeWithSchema(payload: FramedValue, { nulls }: Layout): Json {
  const row = toJson(
    decodeValue(payload, (kind, nanos) => nanos / (kind === 'date' ? 86_400_000_000_000n : 1_000_000n)),
  )
  if (nulls !== 'wrapper') return row
  return mapValues(row as JsonObject, (wrapper) => (isObject(wrapper) ? (wrapper['value'] ?? null) : null))
}
