/** Records as lines of JSON. `ottla consume --json` writes them, and `ottla produce --json` reads them. */
import { isUtf8 } from 'node:buffer'
import { isBase64, parseJson, stringifyJson } from '@ottla/base'
import type { ProducerRecord } from '@ottla/client'
import type { KeyWindow } from '@ottla/client/windowed-key'
import { CliError } from '@ottla/host/process'
import type { WindowedRecord } from './key-windows.ts'
import { headersOf } from './record-format.ts'

/** A string, or `{"base64": "..."}` for bytes that are not UTF-8. */
type JsonBytes = string | { readonly base64: string } | null

interface JsonRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: JsonBytes
  readonly window?: KeyWindow | undefined
  readonly value: JsonBytes
  readonly headers: readonly { readonly key: string; readonly value: JsonBytes }[]
}

export function recordToJson(record: WindowedRecord): string {
  const { topic, partition, offset, timestamp, key, window, value } = record
  const headers = headersOf(record).map((header) => ({ key: header.key, value: toJson(header.value) }))
  const json: JsonRecord = {
    topic,
    partition,
    offset,
    timestamp,
    key: toJson(key),
    window,
    value: toJson(value),
    headers,
  }
  return `${JSON.stringify(json)}\n`
}

function toJson(bytes: Buffer | null): JsonBytes {
  if (bytes === null) return null
  return isUtf8(bytes) ? bytes.toString() : { base64: bytes.toString('base64') }
}

/** Only `value` is required. If it is a number, a list or an object, the record gets its JSON text. Throws CliError. */
export function recordFromJson(line: string): ProducerRecord {
  let json: Partial<JsonRecord>
  try {
    json = parseJson(line) as Partial<JsonRecord>
  } catch (error) {
    throw new CliError(`an input line is not valid JSON: ${(error as Error).message}`, { exitCode: 2 })
  }
  if (typeof json !== 'object' || json === null || !('value' in json)) {
    throw new CliError('each line requires a value, for example {"key":"a","value":"hello"}', { exitCode: 2 })
  }
  if (json.window !== undefined) {
    throw new CliError(
      'cannot produce a line that has a `window` field. To copy windowed keys, consume them without --key-window',
      {
        exitCode: 2,
      },
    )
  }
  if (json.timestamp !== undefined && typeof json.timestamp !== 'bigint' && !Number.isFinite(json.timestamp)) {
    throw new CliError('the timestamp must be a number of ms since 1970', { exitCode: 2 })
  }
  return {
    key: fromJson(json.key ?? null),
    value: fromJson(json.value ?? null),
    headers: headersFromJson(json.headers ?? []),
    ...(json.timestamp === undefined ? {} : { timestamp: json.timestamp }),
  }
}

function headersFromJson(list: unknown): Record<string, (string | Buffer | null)[]> {
  const isHeader = (header: { readonly key?: unknown } | null): boolean => typeof header?.key === 'string'
  if (!Array.isArray(list) || !list.every(isHeader)) {
    throw new CliError('headers must be a list, for example "headers":[{"key":"a","value":"b"}]', { exitCode: 2 })
  }
  const byKey = Map.groupBy(list as JsonRecord['headers'], ({ key }) => key)
  return Object.fromEntries(Array.from(byKey, ([key, all]) => [key, all.map(({ value }) => fromJson(value ?? null))]))
}

function fromJson(value: unknown): string | Buffer | null {
  if (value === null || typeof value === 'string') return value
  const { base64 } = value as { readonly base64?: unknown }
  if (typeof base64 !== 'string') return stringifyJson(value)
  if (!isBase64(base64)) throw new CliError('a "base64" field contains invalid base64', { exitCode: 2 })
  return Buffer.from(base64, 'base64')
}
