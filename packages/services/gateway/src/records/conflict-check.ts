/**
 * Refuses a record that conflicts with those that its topic stores. The console imitates a topic's producers instead,
 * but here a retry must yield the same bytes and partition on every gateway, whatever each one has sampled.
 */
import { type Clock, LruCache } from '@ottla/base'
import { partitionOfKey } from '@ottla/client'
import { isBinaryKey } from '@ottla/platform'
import { formatJsonKey, type SchemaPayload } from '@ottla/schema'
import { hasValueSchema, keySchemaOf, schemaKey } from '@ottla/schema/frame'
import type { Caller } from '@ottla/service-kit'
import { GatewayError, gatewayError } from '../errors.ts'
import type { Writer } from './from-json.ts'
import { loadTopicProfile, type ReadMemory, type TopicProfile } from './topic-profile.ts'
import type { OutgoingRecord } from './write.ts'

const RECENT = { maxProfiles: 10_000, ttlMs: 30_000, timeoutMs: 1000 }
const THOROUGH = { maxProfiles: 1000, ttlMs: 5000, timeoutMs: 10_000, includesOldest: true }
/** The magic byte and the schema id. */
const PREFIX_BYTES = 5
const TEXT_REMEDY = "Send its bytes as base64, or start the gateway with the topic's registry"

/** Where the bytes of a key or value came from: a schema, the text of its JSON, or the caller's base64. */
export type Encoding = Writer | 'text' | 'exact'

export interface CheckedWrite {
  readonly record: OutgoingRecord
  readonly keyEncoding: Encoding
  readonly valueEncoding: Encoding
}

export class ConflictCheck {
  readonly #recent: LruCache<string, Promise<TopicProfile | null>>
  readonly #thorough: LruCache<string, Promise<TopicProfile | null>>

  constructor(clock: Clock) {
    this.#recent = new LruCache({ maxSize: RECENT.maxProfiles, ttl: { ms: RECENT.ttlMs, clock } })
    this.#thorough = new LruCache({ maxSize: THOROUGH.maxProfiles, ttl: { ms: THOROUGH.ttlMs, clock } })
  }

  /**
   * Ordinary writes consult only a cheap sample of recent records, and proceed if it is unavailable. A refusal always
   * rests on a fresh sample that includes the oldest records, so that a burst of foreign ones cannot lock out a topic's
   * writers. Rejects with GatewayError 422 for a conflict, or 503 if that sample is unavailable.
   */
  async check(caller: Caller, topic: string, writes: readonly CheckedWrite[], memory: ReadMemory): Promise<void> {
    const cacheKey = `${topic} ${caller.id}`
    if (!writes.some(({ record }) => record.key !== null && record.value === null)) {
      const load = () => loadTopicProfile(caller, topic, memory, RECENT).catch(() => null)
      if ((await findConflict(caller, writes, await this.#recent.getOrCompute(cacheKey, load))) === null) return
    }
    const profile = await this.#thorough
      .getOrCompute(cacheKey, () => loadTopicProfile(caller, topic, memory, THOROUGH))
      .catch((error: unknown) => {
        this.#thorough.delete(cacheKey)
        throw new GatewayError(503, `Cannot inspect the records of ${topic}: ${gatewayError(error).message}. Try again`)
      })
    const conflict = await findConflict(caller, writes, profile)
    if (conflict !== null) throw new GatewayError(422, `${conflict}. To write it anyway, set checkConflicts=false`)
  }
}

async function findConflict(
  { cpu }: Caller,
  writes: readonly CheckedWrite[],
  profile: TopicProfile | null,
): Promise<string | null> {
  if (profile === null) return null
  return await cpu.run(() => {
    for (const [index, write] of writes.entries()) {
      const conflict = keyConflictOf(write, profile) ?? valueConflictOf(write, profile)
      if (conflict !== null) return `In \`records.${index}\`, ${conflict}`
    }
    return null
  })
}

function valueConflictOf({ record, valueEncoding }: CheckedWrite, profile: TopicProfile): string | null {
  const { value, headers = {} } = record
  if (!profile.hasValueSchemas || valueEncoding !== 'text' || value === null) return null
  if (hasValueSchema({ value, headers })) return null
  return `the value is text, but the stored values have a schema that this gateway cannot find. ${TEXT_REMEDY}`
}

function keyConflictOf({ record, keyEncoding: encoding }: CheckedWrite, profile: TopicProfile): string | null {
  const { key, value, headers = {} } = record
  if (key === null || key.length === 0) return null
  const schema = keySchemaOf({ key, headers })
  if (encoding === 'text' && profile.hasBinaryKeys && schema === undefined && !isBinaryKey(key)) {
    return `the key is text, but the stored keys are binary or have a schema that this gateway cannot find. ${TEXT_REMEDY}`
  }
  const isTombstone = value === null
  // Elsewhere, a record need not replace an earlier one.
  if (!isTombstone && !profile.isCompacted) return null
  // A tombstone must find its key, whoever wrote it. Other records need only agree with one of the topic's producers.
  const disagrees = (matches: readonly boolean[]): boolean =>
    matches.includes(false) && (isTombstone || !matches.includes(true))
  const consequence = isTombstone ? 'this tombstone could miss its key' : 'this record could not replace an earlier one'
  if (encoding !== 'exact' && disagrees(profile.keySchemas.map((stored) => stored === schema))) {
    const stored = profile.keySchemas.find((other) => other !== schema)
    return `the key has ${describeSchema(schema)}, but stored keys have ${describeSchema(stored)}, so ${consequence}. Choose the schema or the exact bytes with the REST Proxy API`
  }
  if (typeof encoding === 'object') {
    const examples = profile.exampleKeys.filter(({ frame }) => schemaKey(frame.schema) === schema)
    if (disagrees(examples.map((example) => hasSameLayout(key, encoding, example)))) {
      return `the key differs from stored keys in its Protobuf message, or in the order or spacing of its JSON fields, so ${consequence}. Send the exact bytes with the REST Proxy API`
    }
  }
  if (record.partition !== undefined) return null
  const { partitioner, partitionCount } = profile
  if (partitioner === null) {
    return isTombstone
      ? 'the key could be in any partition, because the stored keys follow no known partitioner, or partitions were added. Specify `partition`'
      : null
  }
  const partition = partitioner(key, partitionCount)
  return partition === partitionOfKey(key, partitionCount)
    ? null
    : `the key belongs in partition ${partition}, because the topic's producers do not use Java's partitioner. Specify \`partition\``
}

function describeSchema(schema: string | undefined): string {
  return schema === undefined ? 'no schema' : `schema ${schema}`
}

/** Both keys have the writer's schema. */
function hasSameLayout(key: Buffer, { known }: Writer, example: SchemaPayload): boolean {
  // The gateway writes the first message of a file, whose index is a single byte.
  if (known.schemaType === 'PROTOBUF') return key[PREFIX_BYTES] === example.bytes[PREFIX_BYTES]
  const text = key.toString('utf8', PREFIX_BYTES)
  try {
    return formatJsonKey(text, known, example) === text
  } catch (error) {
    if (error instanceof TypeError) return false
    throw error
  }
}
