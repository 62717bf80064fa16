/** Typed topics. A typed topic has the serdes of its keys and values. Producers and consumers can use the same one. */

import type { EncryptionObserver } from '@ottla/base'
import {
  assertOptions,
  type ExactNumbers,
  jsonParserFor,
  option,
  type RegistryConnection,
  refuseChangedByJson,
  stringifyJson,
} from '@ottla/base'
import type { RecordHeaders } from './consumer/record.ts'

/** The result of a serializer. Strings are encoded as UTF-8. */
export type Encoded = Uint8Array | string

/** Information about a key or value. Some serdes need it, for example because their schemas depend on the topic. */
export interface SerdeContext {
  readonly topic: string
  readonly part: 'key' | 'value'
  /** The Schema Registry of the client that uses the serde, if it has one. */
  readonly registry?: RegistryConnection | undefined
  /** True for a state store or repartition topic of Streams. The application must read back the same value. */
  readonly isInternal?: boolean
  /** @internal Keeps decrypted data out of dead letters and the internal topics of Streams. */
  readonly encryption?: EncryptionObserver | undefined
  /** The headers of a record that was read. */
  readonly headers?: RecordHeaders
  /** Adds a header to a record that is sent. */
  readonly addHeader?: (name: string, value: Encoded) => void
}

/** Converts values to bytes and back. It is never called for null. */
export interface Serde<T> {
  /** Returns the bytes of a key or value. If it throws, `send` rejects with the same error. */
  serialize(value: T, context: SerdeContext): Encoded | Promise<Encoded>
  /** `bytes` may be a part of a larger buffer that is reused later, so copy the bytes if you keep them. */
  deserialize(bytes: Buffer, context: SerdeContext): T | Promise<T>
  /**
   * State stores are synchronous, so a registry serde preloads its schema here. Afterwards, `serialize` is synchronous
   * for this context. Returns undefined if nothing needs loading.
   */
  prepare?(context: SerdeContext): Promise<void> | undefined
  /** Preloads whatever `deserialize` needs to decode these bytes synchronously. They may have trailing data. */
  prepareFor?(bytes: Buffer, context: SerdeContext): Promise<void> | undefined
  /** @internal Names the encoding in the manifest of a Streams application, so it must not change. */
  readonly format?: string
}

/** A serde's input type, which may be wider than its output: for example, fields with defaults are optional. */
interface Takes<Input> {
  readonly '~input'?: (value: Input) => void
}

/** A topic whose keys are `K` and whose values are `V`. */
export interface Topic<K, V> {
  readonly name: string
  readonly key: Serde<K>
  readonly value: Serde<V>
}

/** The result of `topic`. `send` takes `KeyInput` and `ValueInput`, and consumers get `K` and `V`. */
export interface TypedTopic<K, V, KeyInput = K, ValueInput = V> extends Topic<K, V> {
  /** A type-level marker with no runtime value. */
  readonly '~input': (key: KeyInput, value: ValueInput) => void
}

/** `topic` checks the serdes itself, to give more specific advice. */
const SERDE_RULE = { expected: 'a serde', accepts: () => true }
/** An ignored serde would skip the validation and encryption of its schema. */
const TOPIC_OPTIONS = {
  key: option.knownAs(SERDE_RULE, 'key*'),
  value: option.knownAs(SERDE_RULE, 'value*', 'schema', 'serde', 'format', 'serialize', 'deserialize'),
  // Another typed topic can supply the serdes.
  name: option.internal,
}

/**
 * Defines a topic and the serdes of its records:
 *
 *     const orders = topic('orders', { key: string(), value: json<Order>() })
 *
 * Without serdes, keys and values are bytes. Throws a TypeError for an unknown option, or if `key` or `value` is not
 * a serde.
 */
export function topic<K = Buffer, V = Buffer, KeyInput = K, ValueInput = V>(
  name: string,
  serdes: { readonly key?: Serde<K> & Takes<KeyInput>; readonly value?: Serde<V> & Takes<ValueInput> } = {},
): TypedTopic<K, V, KeyInput, ValueInput> {
  assertOptions(`the topic "${name}"`, serdes, TOPIC_OPTIONS)
  for (const part of ['key', 'value'] as const) {
    const serde: Partial<Serde<unknown>> = serdes[part] ?? bytes()
    if (serde.serialize !== undefined || serde.deserialize !== undefined) continue
    const advice =
      typeof serde === 'function'
        ? 'Call the function: `string()`, not `string`'
        : 'Use `string()` from ottla/client, or wrap a schema in `json(…)`, `avro(…)` or `protobuf(…)` from ottla/schema'
    throw new TypeError(`the ${part} of topic "${name}" is not a serde. ${advice}`)
  }
  const raw = bytes() as Serde<unknown>
  return { name, key: serdes.key ?? raw, value: serdes.value ?? raw } as TypedTopic<K, V, KeyInput, ValueInput>
}

/** A serde for bytes. It does not change them. */
export function bytes(): Serde<Buffer> {
  return { format: 'bytes', serialize: (value) => value, deserialize: (value) => Buffer.from(value) }
}

/** A serde for strings, which are encoded as UTF-8. */
export function string(): Serde<string> {
  return { format: 'string', serialize: (value) => value, deserialize: (value) => value.toString('utf8') }
}

const SCHEMA_PROPERTIES = ['~standard', '$schema', 'type', 'properties']

/**
 * A serde for JSON. It does not check that values have the type `T`. Reading a number that a double cannot hold throws
 * RangeError, unless `exactNumbers: false` asks for rounding. So does writing NaN or Infinity. For JSON with a schema,
 * such as one of zod, use `json` of `ottla/schema`.
 */
export function json<T>(options?: { readonly exactNumbers?: false }): Serde<T>
/**
 * With `exactNumbers`, no number loses digits: an integer beyond 2^53 is a bigint, and any other number that a double
 * cannot hold is a `Decimal`.
 */
export function json<T>(options: { readonly exactNumbers: boolean }): Serde<ExactNumbers<T>>
export function json(options: { readonly exactNumbers?: boolean } = {}): Serde<unknown> {
  if (typeof options === 'string' || SCHEMA_PROPERTIES.some((name) => name in Object(options))) {
    throw new TypeError("json() from ottla/client does not accept a schema. Use: import { json } from 'ottla/schema'")
  }
  assertOptions('`json`', options, { exactNumbers: option.boolean })
  const { exactNumbers = false } = options
  const parse = jsonParserFor(options.exactNumbers)
  return {
    format: 'json',
    serialize: (value, context) => {
      const text = stringifyJson(value)
      if (context.isInternal === true) refuseChangedByJson(value, context.topic, exactNumbers)
      return text
    },
    deserialize: (value) => {
      if (value[0] === 0) {
        throw new SyntaxError(
          'the data is not valid JSON. It begins with the magic byte 0 of a record with a schema: read it with ottla/schema',
        )
      }
      return parse(value.toString('utf8'))
    },
  }
}
