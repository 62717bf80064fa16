import { assertOptions, crc32, option, stringifyJson, stringifyJsonNumbers } from '@ottla/base'
import { type Encoded, json, type Serde, type SerdeContext } from '@ottla/client'
import { KEY_WINDOW_BYTES, readKeyWindow, readLong, withTimes, writeLong } from '@ottla/client/windowed-key'
import { type Awaitable, after } from './dsl/stream-steps.ts'
import { SchemaNotCachedError, StreamsError } from './errors.ts'
import { isPromise } from './runtime/ordered-calls.ts'
import type { Windowed } from './windows.ts'

export interface KeyValueSerdes<K, V> {
  readonly key: Serde<K>
  readonly value: Serde<V>
}

/**
 * An integer of 8 bytes, as Java's `Serdes.Long()` writes it. `count` uses it.
 * Reading an integer beyond 2^53 throws RangeError.
 */
export function long(options?: { readonly exactNumbers?: false }): Serde<number>
/** With `exactNumbers`, an integer beyond 2^53 is a bigint. */
export function long(options: { readonly exactNumbers: boolean }): Serde<number | bigint>
export function long(options: { readonly exactNumbers?: boolean } = {}): Serde<number | bigint> {
  assertOptions('`long`', options, { exactNumbers: option.boolean })
  return {
    format: 'long',
    serialize: (value) => {
      const bytes = Buffer.allocUnsafe(8)
      writeLong(bytes, 0, value)
      return bytes
    },
    deserialize: (bytes) => {
      const value = readLong(bytes, 0)
      if (Number.isSafeInteger(value)) return value
      if (options.exactNumbers === true) return BigInt(bytes.readInt32BE(0)) * 2n ** 32n + BigInt(bytes.readUInt32BE(4))
      throw new RangeError(
        'the integer is beyond 2^53, which a number cannot hold. To read it as a bigint, use long({ exactNumbers: true })',
      )
    },
  }
}

export { readLong, withTimes, writeLong }

/** The serde of keys if the application does not choose one: strings. */
export const defaultKeySerde: Serde<unknown> = {
  format: 'string',
  serialize: (value) => {
    if (typeof value === 'string') return value
    const given = stringifyJson(value) ?? String(value)
    throw new StreamsError(
      'SERIALIZATION_FAILED',
      `the key ${given} is not a string: set a key serde, for example \`{ key: json() }\``,
    )
  },
  deserialize: (bytes) => bytes.toString('utf8'),
}

const plainJson = json<unknown>()
const exactJson = json<unknown>({ exactNumbers: true })

/**
 * The serde of values if the application does not choose one. It reads the application's topics as `json()` does.
 * Internal topics preserve both the digits and the types of numbers.
 */
export const defaultValueSerde: Serde<unknown> = {
  format: 'json',
  deserialize: (bytes, context) => (context.isInternal === true ? exactJson : plainJson).deserialize(bytes, context),
  serialize: (value, context) => {
    const text = exactJson.serialize(value, context) as string
    const hasLongInteger = context.isInternal === true && LONG_INTEGER.test(text)
    return hasLongInteger ? stringifyJsonNumbers(value, formatDouble) : text
  },
}

const LONG_INTEGER = /(?<![\d.])\d{16}/

/** Without an exponent, a large number would be read back as a bigint. */
function formatDouble(value: number): string {
  return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value)
}

/** The serde of windowed keys in topics. Java's consumers can read them with `TimeWindowedDeserializer`. */
export class WindowedSerde<K> implements Serde<Windowed<K>> {
  readonly inner: Serde<K>
  readonly #sizeMs: number

  constructor(inner: Serde<K>, sizeMs: number) {
    this.inner = inner
    this.#sizeMs = sizeMs
  }

  serialize({ key, window }: Windowed<K>, context: SerdeContext): Awaitable<Buffer> {
    return after(encodeMaybeAsync(this.inner, key, context), (bytes) => withTimes(bytes!, [window.start]))
  }

  deserialize(bytes: Buffer, context: SerdeContext): Awaitable<Windowed<K>> {
    const { start } = readKeyWindow(bytes, 'time')
    const window = { start, end: Math.min(start + this.#sizeMs, Number.MAX_SAFE_INTEGER) }
    return after(this.inner.deserialize(this.innerBytes(bytes), context), (key) => ({ key, window }))
  }

  prepare(context: SerdeContext): Promise<void> | undefined {
    return this.inner.prepare?.(context)
  }

  prepareFor(bytes: Buffer, context: SerdeContext): Promise<void> | undefined {
    return this.inner.prepareFor?.(bytes, context)
  }

  /** The bytes of the key without its window. They choose the partition. */
  innerBytes(bytes: Buffer): Buffer {
    return bytes.subarray(0, bytes.length - KEY_WINDOW_BYTES.time)
  }
}

/**
 * The serde of keys with a time window, as Java's `TimeWindowedSerde`. The bytes have only the start of the window, so
 * it needs `sizeMs`.
 */
export function windowed<K>(key: Serde<K>, options: { readonly sizeMs: number }): Serde<Windowed<K>> {
  return new WindowedSerde(key, options.sizeMs)
}

/** The serde of keys with a session. Java's consumers can read them with `SessionWindowedDeserializer`. */
export class SessionWindowedSerde<K> implements Serde<Windowed<K>> {
  readonly inner: Serde<K>

  constructor(inner: Serde<K>) {
    this.inner = inner
  }

  serialize({ key, window }: Windowed<K>, context: SerdeContext): Awaitable<Buffer> {
    return after(encodeMaybeAsync(this.inner, key, context), (bytes) => withTimes(bytes!, [window.end, window.start]))
  }

  deserialize(bytes: Buffer, context: SerdeContext): Awaitable<Windowed<K>> {
    const { start, end } = readKeyWindow(bytes, 'session')
    const window = { start, end: end! }
    return after(this.inner.deserialize(this.innerBytes(bytes), context), (key) => ({ key, window }))
  }

  prepare(context: SerdeContext): Promise<void> | undefined {
    return this.inner.prepare?.(context)
  }

  prepareFor(bytes: Buffer, context: SerdeContext): Promise<void> | undefined {
    return this.inner.prepareFor?.(bytes, context)
  }

  /** The bytes of the key without its session. They choose the partition. */
  innerBytes(bytes: Buffer): Buffer {
    return bytes.subarray(0, bytes.length - KEY_WINDOW_BYTES.session)
  }
}

/** The serde of keys with a session window, as Java's `SessionWindowedSerde`. */
export function sessionWindowed<K>(key: Serde<K>): Serde<Windowed<K>> {
  return new SessionWindowedSerde(key)
}

/** Names the encoding of a serde for the manifest. A key contains the id of its schema, so the schema counts too. */
export function formatOf<T>(serde: Serde<T>, part: SerdeContext['part']): string {
  if (serde instanceof WindowedSerde) return `windowed ${formatOf(serde.inner, part)}`
  if (serde instanceof SessionWindowedSerde) return `session ${formatOf(serde.inner, part)}`
  const { definition } = serde as { readonly definition?: { readonly schemaType: string; readonly text: string } }
  if (definition?.text === undefined) return serde.format ?? 'custom'
  const format = `${definition.schemaType} schema`
  return part === 'key' ? `${format} ${crc32(Buffer.from(definition.text)).toString(16)}` : format
}

export function toBuffer(encoded: Encoded): Buffer {
  if (typeof encoded === 'string') return Buffer.from(encoded)
  if (Buffer.isBuffer(encoded)) return encoded
  return Buffer.from(encoded.buffer, encoded.byteOffset, encoded.byteLength)
}

/** Serializes for a topic, where the serde may be async. */
export function encodeMaybeAsync<T>(
  serde: Serde<T>,
  value: T | null | undefined,
  context: SerdeContext,
): Awaitable<Buffer | null> {
  if (value === null || value === undefined) return null
  const encoded = serde.serialize(value, context)
  return isPromise(encoded) ? Promise.resolve(encoded).then(toBuffer) : toBuffer(encoded)
}

/** Serializes synchronously, as state stores require. */
export function encode<T>(serde: Serde<T>, value: T | null | undefined, context: SerdeContext): Buffer | null {
  const encoded = encodeMaybeAsync(serde, value, context)
  return isPromise(encoded) ? rejectAsyncSerde(encoded, serde.prepare?.(context), context) : encoded
}

/** Deserializes synchronously. */
export function decode<T>(serde: Serde<T>, bytes: Buffer | null, context: SerdeContext): T | null {
  if (bytes === null) return null
  const value = serde.deserialize(bytes, context)
  return isPromise(value) ? rejectAsyncSerde(value, serde.prepareFor?.(bytes, context), context) : value
}

function rejectAsyncSerde(
  result: Promise<unknown>,
  loading: Promise<void> | undefined,
  { topic, part }: SerdeContext,
): never {
  result.then(undefined, () => {})
  if (loading !== undefined) throw new SchemaNotCachedError(topic, loading)
  throw new StreamsError(
    'SERIALIZATION_FAILED',
    `the serde for the ${part}s of "${topic}" is async, but state stores require a synchronous serde. If its schema has an async validation, give the step a serde without it: \`{ ${part}: ... }\``,
  )
}
