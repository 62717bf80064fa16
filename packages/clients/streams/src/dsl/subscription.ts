// The messages of a foreign-key join, wire-compatible with Java.
import type { Serde, SerdeContext } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import { encodeMaybeAsync } from '../serdes.ts'
import { after } from './stream-steps.ts'

/** How the foreign table handles a subscription. The codes match Java's. */
export const INSTRUCTIONS = {
  unsubscribe: 0,
  /** The response has no value, so that the result is deleted. */
  unsubscribeAndPropagate: 1,
  propagate: 2,
  propagateIfPresent: 3,
} as const

/** Subscribes a row of the primary table to the current and future values of its foreign key. */
export interface Subscription<K> {
  /** The row's hash, for detecting stale responses. null for a deleted row. */
  readonly hash: Buffer | null
  readonly instruction: number
  readonly primaryKey: K
  /** The partition of the row. The response must go there. */
  readonly partition: number
}

export interface SubscriptionResponse<V> {
  readonly hash: Buffer | null
  readonly foreignValue: V | null
  readonly partition: number
}

const NO_BYTES = Buffer.alloc(0)
const HASH_SIZE = 16
const VERSION = 1
/** Set in the first byte if there is no hash. */
const NO_HASH_FLAG = 0x80

export function subscriptionSerde<K>(key: Serde<K>): Serde<Subscription<K>> {
  const keyContext = (context: SerdeContext): SerdeContext => ({
    ...context,
    topic: `${context.topic}-pk`,
    part: 'key',
  })
  const read = (bytes: Buffer, topic: string): Omit<Subscription<K>, 'primaryKey'> & { keyBytes: Buffer } => {
    const { version, hash } = readHeader(bytes, 2, topic)
    const end = version === 0 ? bytes.length : bytes.length - 4
    const keyBytes = bytes.subarray(2 + (hash?.length ?? 0), end)
    return { hash, instruction: bytes[1]!, keyBytes, partition: version === 0 ? -1 : bytes.readInt32BE(end) }
  }
  return {
    serialize: ({ hash, instruction, primaryKey, partition }, context) =>
      after(encodeMaybeAsync(key, primaryKey, keyContext(context)), (keyBytes) => {
        const end = Buffer.alloc(4)
        end.writeInt32BE(partition)
        return Buffer.concat([Buffer.of(firstByte(VERSION, hash), instruction), hash ?? NO_BYTES, keyBytes!, end])
      }),
    deserialize: (bytes, context) => {
      const { keyBytes, ...rest } = read(bytes, context.topic)
      return after(key.deserialize(keyBytes, keyContext(context)), (primaryKey) => ({ ...rest, primaryKey }))
    },
    ...(key.prepare && {
      prepare: (context) => key.prepare!(keyContext(context)),
      prepareFor: (bytes, context) => key.prepareFor?.(read(bytes, context.topic).keyBytes, keyContext(context)),
    }),
  }
}

export function responseSerde<V>(value: Serde<V>): Serde<SubscriptionResponse<V>> {
  return {
    serialize: ({ hash, foreignValue }, context) =>
      after(encodeMaybeAsync(value, foreignValue, context), (bytes) =>
        Buffer.concat([Buffer.of(firstByte(0, hash)), hash ?? NO_BYTES, bytes ?? NO_BYTES]),
      ),
    deserialize: (bytes, context) => {
      const { hash } = readHeader(bytes, 1, context.topic)
      const rest = bytes.subarray(1 + (hash?.length ?? 0))
      const found = rest.length === 0 ? null : value.deserialize(rest, context)
      return after(found, (foreignValue: V | null) => ({ hash, foreignValue, partition: -1 }))
    },
  }
}

function firstByte(version: number, hash: Buffer | null): number {
  return hash === null ? version | NO_HASH_FLAG : version
}

function readHeader(bytes: Buffer, hashAt: number, topic: string): { version: number; hash: Buffer | null } {
  const version = bytes[0]! & ~NO_HASH_FLAG
  if (version > VERSION) {
    throw new StreamsError(
      'SERIALIZATION_FAILED',
      `"${topic}" contains a subscription message with unsupported version ${version}`,
    )
  }
  const hasHash = (bytes[0]! & NO_HASH_FLAG) === 0
  return { version, hash: hasHash ? bytes.subarray(hashAt, hashAt + HASH_SIZE) : null }
}
