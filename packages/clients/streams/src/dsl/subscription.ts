// The messages between the two tables of a foreign-key join, with Java's bytes.
import type { Serde } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import { decode, encode } from '../serdes.ts'

/** Says what the other table does with a subscription. The numbers are those of Java. */
export const INSTRUCTIONS = {
  unsubscribe: 0,
  /** The response has no value, so that the result is deleted. */
  unsubscribeAndAnswer: 1,
  answer: 2,
  answerIfPresent: 3,
} as const

/** A row of the first table asks for the value of its foreign key, and for all later changes of it. */
export interface Subscription<K> {
  /** The hash of the row. null for a deleted row. If the row has changed meanwhile, the response does not count. */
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

const HASH_SIZE = 16
const VERSION = 1
/** Set in the first byte if there is no hash. */
const NO_HASH = 0x80

export function subscriptionSerde<K>(key: Serde<K>): Serde<Subscription<K>> {
  return {
    serialize: ({ hash, instruction, primaryKey, partition }, { topic }) => {
      const keyBytes = encode(key, primaryKey, { topic: `${topic}-pk`, part: 'key' })!
      const end = Buffer.alloc(4)
      end.writeInt32BE(partition)
      return Buffer.concat([Buffer.of(firstByte(VERSION, hash), instruction), hash ?? Buffer.alloc(0), keyBytes, end])
    },
    deserialize: (bytes, { topic }) => {
      const { version, hash } = readStart(bytes, 2, topic)
      const end = version === 0 ? bytes.length : bytes.length - 4
      const keyBytes = bytes.subarray(2 + (hash?.length ?? 0), end)
      const primaryKey = decode(key, keyBytes, { topic: `${topic}-pk`, part: 'key' })!
      return { hash, instruction: bytes[1]!, primaryKey, partition: version === 0 ? -1 : bytes.readInt32BE(end) }
    },
  }
}

export function responseSerde<V>(value: Serde<V>): Serde<SubscriptionResponse<V>> {
  return {
    serialize: ({ hash, foreignValue }, context) =>
      Buffer.concat([
        Buffer.of(firstByte(0, hash)),
        hash ?? Buffer.alloc(0),
        encode(value, foreignValue, context) ?? Buffer.alloc(0),
      ]),
    deserialize: (bytes, context) => {
      const { hash } = readStart(bytes, 1, context.topic)
      const rest = bytes.subarray(1 + (hash?.length ?? 0))
      return { hash, foreignValue: rest.length === 0 ? null : decode(value, rest, context), partition: -1 }
    },
  }
}

function firstByte(version: number, hash: Buffer | null): number {
  return hash === null ? version | NO_HASH : version
}

function readStart(bytes: Buffer, hashAt: number, topic: string): { version: number; hash: Buffer | null } {
  const version = bytes[0]! & ~NO_HASH
  if (version > VERSION) throw new StreamsError(`"${topic}" has a message of the unknown version ${version}`)
  const hasHash = (bytes[0]! & NO_HASH) === 0
  return { version, hash: hasHash ? bytes.subarray(hashAt, hashAt + HASH_SIZE) : null }
}
