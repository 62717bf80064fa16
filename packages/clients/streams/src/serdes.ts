import { stringifyJson } from '@ottla/base'
import { type Encoded, json, type Serde, type SerdeContext } from '@ottla/client'
import { StreamsError } from './errors.ts'
import { isPromise } from './runtime/ordered-calls.ts'
import type { Windowed } from './windows.ts'

/** A key or value of unknown type in a topic. */
export interface KeyValueSerdes<K, V> {
  readonly key: Serde<K>
  readonly value: Serde<V>
}

/**
 * An integer of 8 bytes, as Java's `Serdes.Long()` writes it. `count` uses it. A number above 2^53 arrives as a bigint.
 */
export function long(): Serde<number> {
  return {
    serialize: (value) => {
      const bytes = Buffer.allocUnsafe(8)
      writeLong(bytes, 0, value)
      return bytes
    },
    deserialize: (bytes) => {
      const value = readLong(bytes, 0)
      if (Number.isSafeInteger(value)) return value
      const exact = BigInt(bytes.readInt32BE(0)) * 2n ** 32n + BigInt(bytes.readUInt32BE(4))
      return exact as unknown as number
    },
  }
}

export function readLong(bytes: Buffer, at: number): number {
  return bytes.readInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4)
}

export function writeLong(bytes: Buffer, at: number, value: number): void {
  // This is several times faster than the way through a bigint.
  if (Number.isSafeInteger(value)) {
    bytes.writeInt32BE(Math.floor(value / 2 ** 32), at)
    bytes.writeUInt32BE(value >>> 0, at + 4)
  } else bytes.writeBigInt64BE(BigInt(value), at)
}

/** The serde of keys if the application does not choose one: strings. */
export const defaultKey: Serde<unknown> = {
  serialize: (value) => {
    if (typeof value === 'string') return value
    const given = stringifyJson(value) ?? String(value)
    throw new StreamsError(
      `the key ${given} is not a string: set the serde of the keys, for example \`{ key: json() }\``,
    )
  },
  deserialize: (bytes) => bytes.toString('utf8'),
}

/** The serde of values if the application does not choose one. */
export const defaultValue: Serde<unknown> = json<unknown>()

/** The serde of windowed keys in topics. Java's consumers can read them with `TimeWindowedDeserializer`. */
export class WindowedSerde<K> implements Serde<Windowed<K>> {
  readonly inner: Serde<K>
  readonly #sizeMs: number

  constructor(inner: Serde<K>, sizeMs: number) {
    this.inner = inner
    this.#sizeMs = sizeMs
  }

  serialize({ key, window }: Windowed<K>, context: SerdeContext): Buffer {
    return Buffer.concat([encode(this.inner, key, context)!, long().serialize(window.start, context) as Buffer])
  }

  deserialize(bytes: Buffer, context: SerdeContext): Windowed<K> {
    const split = bytes.length - 8
    const start = readLong(bytes, split)
    const key = decode(this.inner, bytes.subarray(0, split), context)!
    return { key, window: { start, end: Math.min(start + this.#sizeMs, Number.MAX_SAFE_INTEGER) } }
  }

  /** The bytes of the key without its window. They choose the partition. */
  innerBytes(bytes: Buffer): Buffer {
    return bytes.subarray(0, bytes.length - 8)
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

  serialize({ key, window }: Windowed<K>, context: SerdeContext): Buffer {
    const times = [window.end, window.start].map((time) => long().serialize(time, context) as Buffer)
    return Buffer.concat([encode(this.inner, key, context)!, ...times])
  }

  deserialize(bytes: Buffer, context: SerdeContext): Windowed<K> {
    const split = bytes.length - 16
    const key = decode(this.inner, bytes.subarray(0, split), context)!
    return { key, window: { end: readLong(bytes, split), start: readLong(bytes, split + 8) } }
  }

  /** The bytes of the key without its session. They choose the partition. */
  innerBytes(bytes: Buffer): Buffer {
    return bytes.subarray(0, bytes.length - 16)
  }
}

/** The serde of keys with a session window, as Java's `SessionWindowedSerde`. */
export function sessionWindowed<K>(key: Serde<K>): Serde<Windowed<K>> {
  return new SessionWindowedSerde(key)
}

export function toBuffer(encoded: Encoded): Buffer {
  if (typeof encoded === 'string') return Buffer.from(encoded)
  if (Buffer.isBuffer(encoded)) return encoded
  return Buffer.from(encoded.buffer, encoded.byteOffset, encoded.byteLength)
}

/** Serializes at once. State needs this: it cannot wait for a serde that is async. */
export function encode<T>(serde: Serde<T>, value: T | null | undefined, context: SerdeContext): Buffer | null {
  if (value === null || value === undefined) return null
  const encoded = serde.serialize(value, context)
  return isPromise(encoded) ? refuse(context) : toBuffer(encoded)
}

/** Deserializes at once. */
export function decode<T>(serde: Serde<T>, bytes: Buffer | null, context: SerdeContext): T | null {
  if (bytes === null) return null
  const value = serde.deserialize(bytes, context)
  return isPromise(value) ? refuse(context) : value
}

function refuse({ topic, part }: SerdeContext): never {
  throw new StreamsError(`the serde for the ${part}s of "${topic}" is async, but state needs one that returns at once`)
}
