import type { EncryptionObserver } from '@ottla/base'
import { NO_HEADERS } from '../consumer/record.ts'
import type { Engine } from '../engine/engine.ts'
import { KafkaError } from '../errors.ts'
import type { Encoded, Serde, SerdeContext, Topic } from '../topic.ts'
import type { ProducerRecord } from './record.ts'
import type { QueuedRecord } from './topic-queue.ts'

/** Serializes and validates records. Returns a promise only if a serde does. */
export function encodeRecords<K, V>(
  engine: Engine,
  topic: string | Topic<K, V>,
  records: readonly ProducerRecord<K, V>[],
  encryption?: EncryptionObserver,
): QueuedRecord[] | Promise<QueuedRecord[]> {
  const now = engine.world.clock.now()
  const context = { registry: engine.options.registry, encryption }
  const encodedRecords: QueuedRecord[] = []
  const pendingSerializations: (() => Promise<unknown>)[] = []
  for (const record of records) {
    const { timestamp = now } = record
    const partition = Number(record.partition ?? -1)
    if (!Number.isInteger(partition)) {
      throw invalidArgument(`\`partition\` must be an integer, but is ${record.partition}.`)
    }
    if (typeof timestamp !== 'bigint' && !Number.isFinite(timestamp)) {
      throw invalidArgument(`\`timestamp\` must be a number of ms since 1970, but is ${String(timestamp)}.`)
    }
    const headers = record.headers === undefined || record.headers === NO_HEADERS ? [] : headersOf(record.headers)
    const key = encode(topic, 'key', record.key ?? null, headers, context)
    const value = encode(topic, 'value', record.value, headers, context)
    const encoded = { key, value, headers, partition, timestamp }
    encodedRecords.push(encoded as QueuedRecord)
    if (key instanceof Promise) pendingSerializations.push(async () => Object.assign(encoded, { key: await key }))
    if (value instanceof Promise) {
      pendingSerializations.push(async () => Object.assign(encoded, { value: await value }))
    }
  }
  return pendingSerializations.length === 0
    ? encodedRecords
    : Promise.all(pendingSerializations.map((finish) => finish())).then(() => encodedRecords)
}

type HeaderList = (readonly [string, Encoded | null])[]

function encode<K, V>(
  topic: string | Topic<K, V>,
  part: SerdeContext['part'],
  value: K | V | null,
  headers: HeaderList,
  { registry, encryption }: Pick<SerdeContext, 'registry' | 'encryption'>,
): Encoded | null | Promise<Encoded | null> {
  if (value === null) return null
  if (value === undefined) throw invalidArgument('a record requires a `value`. For a tombstone, use `value: null`.')
  if (typeof topic === 'string') {
    if (isEncoded(value)) return value
    throw notEncodedError(
      `the ${part} for topic "${topic}"`,
      value,
      ' Convert it, or send it to a typed topic with a serde.',
    )
  }
  const result = (topic[part] as Serde<K | V>).serialize(value, {
    topic: topic.name,
    part,
    registry,
    encryption,
    addHeader: (name, headerValue) => void headers.push(encodeHeader(name, headerValue)),
  })
  if (isEncoded(result)) return result
  const check = (bytes: unknown): Encoded | null => {
    if (bytes === null || isEncoded(bytes)) return bytes
    throw notEncodedError(`the serialized ${part} for topic "${topic.name}"`, bytes)
  }
  if (typeof (result as Promise<unknown> | undefined)?.then !== 'function') return check(result)
  const later = Promise.resolve(result).then(check)
  // Avoids an unhandled rejection if a later record of the same call throws.
  later.catch(() => {})
  return later
}

/** Checked early, because a wrong type would fail the other records of its batch. */
function isEncoded(value: unknown): value is Encoded {
  // `instanceof` would reject the bytes of another realm, such as those of Jest.
  return typeof value === 'string' || (ArrayBuffer.isView(value) && (value as Uint8Array).BYTES_PER_ELEMENT === 1)
}

function notEncodedError(what: string, value: unknown, advice = ''): KafkaError {
  return invalidArgument(`${what} must be a string, a Uint8Array or null, but has type ${typeof value}.${advice}`)
}

function encodeHeader(name: string, value: unknown): HeaderList[number] {
  if (value === null || isEncoded(value)) return [name, value]
  throw notEncodedError(`header "${name}"`, value)
}

function headersOf(headers: NonNullable<ProducerRecord['headers']>): HeaderList {
  const list: HeaderList = []
  for (const name of Object.keys(headers)) {
    const value = headers[name]
    if (!Array.isArray(value)) list.push(encodeHeader(name, value))
    else for (const item of value) list.push(encodeHeader(name, item))
  }
  return list
}

function invalidArgument(message: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', message)
}
