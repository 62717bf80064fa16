/** Typed topics. A typed topic has the serdes of its keys and values. Producers and consumers can use the same one. */

import { parseJson, type RegistryConnection, stringifyJson } from '@ottla/base'
import type { RecordHeaders } from './consumer/record.ts'

/** The result of a serializer. Strings are encoded as UTF-8. */
export type Encoded = Uint8Array | string

/** Information about a key or value. Some serdes need it, for example because their schemas depend on the topic. */
export interface SerdeContext {
  readonly topic: string
  readonly part: 'key' | 'value'
  /** The Schema Registry of the client that uses the serde, if it has one. */
  readonly registry?: RegistryConnection | undefined
  /** The headers of a record that was read. */
  readonly headers?: RecordHeaders
  /** Adds a header to a record that is sent. */
  readonly addHeader?: (name: string, value: Encoded) => void
}

/** Converts values to bytes and back. It is never called for null. */
export interface Serde<T> {
  /** Returns the bytes of a key or value. If it throws, `send` rejects with the same error. */
  serialize(value: T, context: SerdeContext): Encoded | Promise<Encoded>
  /** `bytes` may be a part of a larger buffer that is used again later. So copy the bytes if you keep them. */
  deserialize(bytes: Buffer, context: SerdeContext): T | Promise<T>
}

/** A topic whose keys are `K` and whose values are `V`. */
export interface Topic<K, V> {
  readonly name: string
  readonly key: Serde<K>
  readonly value: Serde<V>
}

/**
 * Defines a topic and the serdes of its records:
 *
 *     const orders = topic('orders', { key: string(), value: json<Order>() })
 *
 * Without serdes, keys and values are bytes.
 */
export function topic<K = Buffer, V = Buffer>(
  name: string,
  form: { readonly key?: Serde<K>; readonly value?: Serde<V> } = {},
): Topic<K, V> {
  const raw = bytes() as Serde<unknown>
  return { name, key: form.key ?? (raw as Serde<K>), value: form.value ?? (raw as Serde<V>) }
}

/** A serde for bytes. It does not change them. */
export function bytes(): Serde<Buffer> {
  return { serialize: (value) => value, deserialize: (value) => Buffer.from(value) }
}

/** A serde for strings, which are encoded as UTF-8. */
export function string(): Serde<string> {
  return { serialize: (value) => value, deserialize: (value) => value.toString('utf8') }
}

/**
 * A serde for JSON. It does not check that values have the type `T`. No number loses digits: an integer beyond 2^53 is
 * a bigint, and any other number that JavaScript cannot hold is a `Decimal`. Writing NaN or Infinity throws RangeError.
 */
export function json<T>(): Serde<T> {
  return {
    serialize: (value) => stringifyJson(value),
    deserialize: (value) => {
      if (value[0] === 0) {
        throw new SyntaxError(
          'this is not JSON. It begins with the byte 0, like records with a schema: ottla/schema can read them',
        )
      }
      return parseJson(value.toString('utf8')) as T
    },
  }
}
