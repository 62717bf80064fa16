/** Produce, as in version 2 of the REST Proxy. */

import * as v from 'valibot'
import { GatewayError } from '../errors.ts'
import type { Exchange } from '../http/exchange.ts'
import { produceRecords } from '../http/produce.ts'
import {
  IDEMPOTENCY_HEADERS,
  int32,
  listField,
  MAX_RECORDS,
  type Reply,
  type Route,
  strictObject,
} from '../http/route.ts'
import { base64Bytes, encodeWith, jsonBytes, plainBytes, resolveWriter, type Writer } from '../records/from-json.ts'
import type { KeyOrValue } from '../records/to-json.ts'
import { ensureTopic, type OutgoingRecord } from '../records/write.ts'
import { EMBEDDED_FORMATS, type EmbeddedFormat, mediaTypeOf, requestFormat, SCHEMA_TYPES } from './media-types.ts'

/** Confluent's parser also accepts numeric strings. */
const schemaIdField = v.nullish(v.union([int32, v.pipe(v.string(), v.regex(/^\d{1,9}$/), v.transform(Number))]))
const ProduceBody = strictObject({
  records: listField(
    strictObject({ key: v.optional(v.unknown()), value: v.optional(v.unknown()), partition: v.nullish(int32) }),
    1,
    MAX_RECORDS,
  ),
  key_schema: v.nullish(v.string()),
  key_schema_id: schemaIdField,
  value_schema: v.nullish(v.string()),
  value_schema_id: schemaIdField,
})
type ProduceBody = v.InferOutput<typeof ProduceBody>

const commonRouteFields = {
  method: 'POST',
  headers: IDEMPOTENCY_HEADERS,
  body: ProduceBody,
  accepts: EMBEDDED_FORMATS.map(mediaTypeOf),
  example: {
    offsets: [{ partition: 0, offset: 7, error_code: null, error: null }],
    key_schema_id: null,
    value_schema_id: 1,
  },
} as const

export const produceRoutes: readonly Route[] = [
  {
    ...commonRouteFields,
    path: '/topics/:topic',
    summary: 'Writes records, and returns one result per record in `offsets`',
    handle: (exchange) => produce(exchange, null),
  },
  {
    ...commonRouteFields,
    path: '/topics/:topic/partitions/:partition',
    summary: 'Writes records to one partition',
    handle: (exchange) => produce(exchange, exchange.partition),
  },
]

async function produce(exchange: Exchange, inPath: number | null): Promise<Reply> {
  const { caller, topic } = exchange
  const format = requestFormat(exchange)
  const body = await exchange.json(ProduceBody)
  // A missing topic must not get a subject.
  if (format in SCHEMA_TYPES) await ensureTopic(caller, topic)
  const writers = {
    key: await writerFor(exchange, body, 'key', format),
    value: await writerFor(exchange, body, 'value', format),
  }
  const bytesOf = (value: unknown, part: KeyOrValue, index: number): Buffer | null | Promise<Buffer> => {
    if (value === undefined || value === null) return null
    const writer = writers[part]
    if (writer !== null) return encodeWith(caller, writer, value, { topic, part, isAvroJson: true })
    if (format === 'json') return jsonBytes(value)
    const name = `\`records.${index}.${part}\``
    return format === 'string' ? plainBytes(value, format, name) : base64Bytes(value, name)
  }
  const records: OutgoingRecord[] = []
  for (const [index, record] of body.records.entries()) {
    const partition = inPath ?? record.partition ?? null
    const key = await bytesOf(record.key, 'key', index)
    const value = await bytesOf(record.value, 'value', index)
    records.push(partition === null ? { key, value } : { key, value, partition })
    exchange.memory.reserveRecord(records[index]!)
  }
  const results = await produceRecords(exchange, records)
  const offsets = results.map((result) =>
    result instanceof GatewayError
      ? { partition: null, offset: null, error_code: result.status === 503 ? 2 : 1, error: result.message }
      : { partition: result.partition, offset: result.offset, error_code: null, error: null },
  )
  const response = { offsets, key_schema_id: writers.key?.id ?? null, value_schema_id: writers.value?.id ?? null }
  if (!results.every((result) => result instanceof GatewayError)) return { json: JSON.stringify(response) }
  // Many clients check only the HTTP status.
  const { status, code, message } = results[0]!
  return { status, json: JSON.stringify({ ...response, error_code: code, message }) }
}

function writerFor(
  exchange: Exchange,
  body: ProduceBody,
  part: KeyOrValue,
  format: EmbeddedFormat,
): Promise<Writer> | null {
  const text = body[`${part}_schema`] ?? undefined
  const id = body[`${part}_schema_id`] ?? undefined
  const type = SCHEMA_TYPES[format]
  if (text === undefined && id === undefined) {
    if (type === undefined || body.records.every((record) => (record[part] ?? null) === null)) return null
    throw new GatewayError(part === 'key' ? 42_201 : 42_202, `\`${part}_schema\` or \`${part}_schema_id\` is required`)
  }
  if (type === undefined) throw new GatewayError(422, `A schema requires a Content-Type such as ${mediaTypeOf('avro')}`)
  const subject = `${exchange.topic}-${part}`
  return resolveWriter(exchange.caller, id === undefined ? { subject, type, text } : { subject, id })
}
