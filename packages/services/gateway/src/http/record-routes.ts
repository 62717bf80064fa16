/** Stateless routes that produce records and read them by offset. Any gateway can serve them. */

import { sleep, stringifyJson } from '@ottla/base'
import { anyObject } from '@ottla/http'
import { checkedWrite, sizeOfRecords } from '@ottla/platform'
import * as v from 'valibot'
import { GatewayError } from '../errors.ts'
import { encodeWith, isBase64Object, plainBytes, type Writer, writerOfTopic } from '../records/from-json.ts'
import { readAt, requirePartition } from '../records/read.ts'
import { type KeyOrValue, keyJson, MAX_RECORD_BYTES, mayDecrypt, recordJson } from '../records/to-json.ts'
import type { OutgoingRecord } from '../records/write.ts'
import { checkGrant, grantedKeys, tokenExpiredError } from '../tokens.ts'
import type { Exchange } from './exchange.ts'
import { FORMAT_QUERY, keysOf, parseFormats, READ_FORMAT_QUERY, RECORD_EXAMPLE } from './formats.ts'
import { booleanParameter, integerParameter } from './parameters.ts'
import { produceRecords } from './produce.ts'
import {
  IDEMPOTENCY_HEADERS,
  int32,
  integerRange,
  listField,
  MAX_RECORDS,
  type Reply,
  type Route,
  strictObject,
} from './route.ts'

const FETCH_BYTES = 1024 * 1024
/** A response accepts no further records after this many characters. */
const MAX_RESPONSE_CHARS = 4 * 1024 * 1024
const POLL_INTERVAL_MS = 200

const NewRecords = strictObject({
  records: listField(
    strictObject({
      key: v.optional(v.unknown()),
      value: v.unknown(),
      headers: v.optional(anyObject),
      partition: v.optional(int32),
      timestamp: v.optional(integerRange(0)),
    }),
    1,
    MAX_RECORDS,
  ),
})

export const recordRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/topics/:topic/records',
    summary:
      "Writes records, using the topic's latest schemas if any exist. Status 207 indicates that some records failed",
    query: {
      ...FORMAT_QUERY,
      checkConflicts: 'true (default) refuses records whose encoding or partition conflicts with the stored records.',
    },
    headers: IDEMPOTENCY_HEADERS,
    body: NewRecords,
    example: { results: [{ partition: 0, offset: 7 }] },
    acceptsTokens: true,
    handle: produce,
  },
  {
    method: 'GET',
    path: '/topics/:topic/partitions/:partition/records',
    summary: 'Reads committed records, starting at an offset',
    query: {
      offset: 'A number, earliest (default) or latest. Continue with `next` from the response.',
      limit: 'The maximum number of records. Default 100.',
      waitMs: 'How long to wait for a first record. Default 0.',
      key: 'Only records with this key. May be repeated.',
      ...READ_FORMAT_QUERY,
    },
    example: { records: [RECORD_EXAMPLE], next: 8 },
    acceptsTokens: true,
    handle: read,
  },
]

async function produce(exchange: Exchange): Promise<Reply> {
  const { caller, grant, topic } = exchange
  checkGrant(grant, 'write', topic)
  const formats = parseFormats(exchange)
  if (formats.keyWindow !== undefined) throw new GatewayError(400, '`keyWindow` applies only to reading')
  const checksConflicts = booleanParameter(exchange.query, 'checkConflicts', true)
  const { records } = await exchange.json(NewRecords)
  if (grant?.keys != null) {
    // Another format would encode the same JSON key as different bytes.
    if (formats.key === 'json' || records.some(({ partition }) => partition !== undefined)) {
      throw new GatewayError(40_301, 'A key-restricted token allows neither `partition` nor keyFormat=json')
    }
    grantedKeys(
      grant,
      records.map(({ key = null }) => stringifyJson(key)),
    )
  }
  const writers = { key: await writerOfTopic(caller, topic, 'key'), value: await writerOfTopic(caller, topic, 'value') }
  // A key is deleted by copying its stored bytes, whichever schema they have.
  const copiesKeys = formats.key === 'binary' && grant?.keys == null
  const writerOf = (part: KeyOrValue, index: number): Writer | null =>
    part === 'key' && copiesKeys && records[index]!.value == null ? null : writers[part]
  const bytesOf = (value: unknown, part: KeyOrValue, index: number): Buffer | null | Promise<Buffer> => {
    if (value === undefined || value === null) return null
    const writer = writerOf(part, index)
    if (writer !== null) return encodeWith(caller, writer, value, { topic, part })
    return plainBytes(value, formats[part], `\`records.${index}.${part}\``)
  }
  const outgoing: OutgoingRecord[] = []
  for (const [index, { key, value, headers, partition, timestamp }] of records.entries()) {
    // Awaiting plain bytes would cost more than producing them.
    let keyBytes = bytesOf(key, 'key', index)
    if (keyBytes instanceof Promise) keyBytes = await keyBytes
    let valueBytes = bytesOf(value, 'value', index)
    if (valueBytes instanceof Promise) valueBytes = await valueBytes
    const headerBytes = headers && headersOf(headers, index)
    outgoing.push({ key: keyBytes, value: valueBytes, headers: headerBytes, partition, timestamp })
    exchange.memory.reserveRecord(outgoing[index]!)
  }
  if (checksConflicts) {
    const encodingOf = (part: KeyOrValue, index: number): string =>
      writerOf(part, index)?.known.schemaType ??
      (formats[part] !== 'json' && isBase64Object(records[index]![part]) ? 'exact' : 'text')
    const writes = outgoing.map((record, index) =>
      checkedWrite(record, encodingOf('key', index), encodingOf('value', index)),
    )
    await exchange.shared.conflictCheck.checkTimestamps(caller, topic, outgoing)
    await exchange.shared.conflictCheck.check(caller, topic, writes)
  }
  const results = await produceRecords(exchange, outgoing)
  const failed = results.filter((result) => result instanceof GatewayError)
  if (failed.length === results.length) throw failed[0]!
  const json = results.map((result) =>
    result instanceof GatewayError ? result.json : `{"partition":${result.partition},"offset":${result.offset}}`,
  )
  return { status: failed.length === 0 ? 200 : 207, json: `{"results":[${json.join()}]}` }
}

function headersOf(headers: Readonly<Record<string, unknown>>, index: number): NonNullable<OutgoingRecord['headers']> {
  const bytesOf = (value: unknown): Buffer | null =>
    value === null ? null : plainBytes(value, 'string', `A header of \`records.${index}\``)
  return Object.fromEntries(Object.entries(headers).map(([name, value]) => [name, [value].flat().map(bytesOf)]))
}

async function read(exchange: Exchange): Promise<Reply> {
  const { caller, grant, topic, partition, query, clock } = exchange
  checkGrant(grant, 'read', topic)
  const keys = grantedKeys(grant, keysOf(exchange))
  const limit = integerParameter(query, 'limit', 100, [1, MAX_RECORDS])
  const untilMs = clock.monotonic() + integerParameter(query, 'waitMs', 0, [0, 30_000])
  const location = { topic, partition }
  await requirePartition(caller.kafka, topic, partition)
  const reserve = exchange.memory.reserveRead
  const view = { ...parseFormats(exchange), decrypts: await mayDecrypt(caller, topic) }
  const from = query.get('offset') ?? 'earliest'
  let next =
    from === 'earliest' || from === 'latest'
      ? (
          await caller.kafka
            .admin()
            .offsets.list(location, from === 'latest' ? 'end' : 'start', { isolation: 'committed' })
        )[0]!.offset
      : integerParameter(query, 'offset', 0, [0, Number.MAX_SAFE_INTEGER])
  const readOptions = { reserve, isCancelled: () => exchange.isDisconnected }
  const rendered: string[] = []
  for (let length = 0; ;) {
    const offset = next
    const found = await readAt(caller, location, offset, FETCH_BYTES, readOptions)
    if (grant !== null && clock.now() >= grant.expiresAt) throw tokenExpiredError()
    next = found.next
    if (found.gap !== null) {
      return { json: JSON.stringify({ records: [], next, gap: { from: offset, to: next, reason: found.gap } }) }
    }
    // Unlike the read quota, this one also limits each token. The cap keeps every batch readable.
    const heldBytes = Math.min(MAX_RECORD_BYTES, sizeOfRecords(found.records))
    exchange.memory.reserve(heldBytes)
    for (const record of found.records) {
      if (rendered.length === limit || length > MAX_RESPONSE_CHARS || exchange.isDisconnected) {
        next = record.offset
        break
      }
      if (keys !== null && !keys.has((await keyJson(caller, record, { ...view, key: 'auto' })).json)) continue
      const { json } = await recordJson(caller, record, view)
      reserve(json.length)
      rendered.push(json)
      length += json.length
    }
    exchange.memory.reserve(-heldBytes)
    exchange.memory.releaseReads()
    if (rendered.length > 0 || clock.monotonic() >= untilMs || exchange.isDisconnected) break
    if (next === offset) await sleep(clock, Math.min(POLL_INTERVAL_MS, untilMs - clock.monotonic()))
  }
  return { json: `{"records":[${rendered.join()}],"next":${next}}` }
}
