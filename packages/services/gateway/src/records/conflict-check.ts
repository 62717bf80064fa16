/** Refuses a record that conflicts with those that its topic stores. */
import { type Clock, LruCache, settledWithin } from '@ottla/base'
import {
  type CheckedWrite,
  fetchRetention,
  findWriteConflict,
  inspectStoredRecords,
  isExpired,
  type Retention,
  type StoredRecords,
  type WriteConflict,
} from '@ottla/platform'
import type { Caller } from '@ottla/service-kit'
import { GatewayError, gatewayError } from '../errors.ts'

const RECENT = { maxSize: 10_000, ttlMs: 30_000, timeoutMs: 1000 }
const FRESH = { maxSize: 1000, ttlMs: 5000 }
const REMEDIES: Readonly<Record<WriteConflict['kind'], string>> = {
  text: "Send its bytes as base64, or start the gateway with the topic's registry",
  message: 'Send the exact bytes with the REST Proxy API',
  key: 'Delete a key with its stored bytes (keyFormat=binary) and `partition`. Update it with the REST Proxy API',
  partition: 'Specify the `partition` of the stored record',
}

export class ConflictCheck {
  readonly #recent: LruCache<string, Promise<StoredRecords | null>>
  readonly #fresh: LruCache<string, Promise<StoredRecords | null>>
  readonly #retentions: LruCache<string, Promise<Retention>>

  constructor(clock: Clock) {
    this.#retentions = new LruCache({ maxSize: FRESH.maxSize, ttl: { ms: FRESH.ttlMs, clock } })
    this.#recent = new LruCache({ maxSize: RECENT.maxSize, ttl: { ms: RECENT.ttlMs, clock } })
    this.#fresh = new LruCache({ maxSize: FRESH.maxSize, ttl: { ms: FRESH.ttlMs, clock } })
  }

  /** Rejects with GatewayError 422 if the topic would delete a record as soon as it is written. */
  async checkTimestamps(
    { kafka, clock, id }: Caller,
    topic: string,
    records: readonly { readonly timestamp?: number | undefined }[],
  ): Promise<void> {
    if (records.every(({ timestamp }) => timestamp === undefined)) return
    const retention = await this.#retentions.getOrCompute(`${topic} ${id}`, () => fetchRetention(kafka, topic))
    const expired = records.find(({ timestamp = Infinity }) => isExpired(retention, timestamp, clock.now()))
    if (expired === undefined) return
    throw new GatewayError(
      422,
      `The timestamp ${new Date(expired.timestamp!).toISOString()} ${retention.maxAgeMs === null ? 'may be' : 'is'} older than the retention of ${topic}, which would delete the record within minutes. To write it anyway, set checkConflicts=false`,
    )
  }

  /**
   * Ordinary writes proceed if the stored records cannot be read promptly. Tombstones and refusals rest on a fresh
   * read. Rejects with GatewayError 422 for a conflict, or 503 if that read fails.
   */
  async check(caller: Caller, topic: string, writes: readonly CheckedWrite[]): Promise<void> {
    const cacheKey = `${topic} ${caller.id}`
    if (!writes.some(({ key, value }) => key !== null && value === null)) {
      const recent = await this.#recent.getOrCompute(cacheKey, () => inspectPromptly(caller, topic))
      if ((await describeConflict(caller, writes, recent)) === null) return
    }
    const stored = await this.#fresh
      .getOrCompute(cacheKey, () => inspectStoredRecords(caller.kafka, topic))
      .catch((error: unknown) => {
        this.#fresh.delete(cacheKey)
        throw new GatewayError(503, `Cannot inspect the records of ${topic}: ${gatewayError(error).message}. Try again`)
      })
    const conflict = await describeConflict(caller, writes, stored)
    if (conflict !== null) throw new GatewayError(422, `${conflict}. To write it anyway, set checkConflicts=false`)
  }
}

async function inspectPromptly({ kafka, clock }: Caller, topic: string): Promise<StoredRecords | null> {
  let stored: StoredRecords | null = null
  const pending = inspectStoredRecords(kafka, topic).then((found) => (stored = found))
  await settledWithin(clock, RECENT.timeoutMs, pending)
  return stored
}

async function describeConflict(
  { cpu }: Caller,
  writes: readonly CheckedWrite[],
  stored: StoredRecords | null,
): Promise<string | null> {
  if (stored === null) return null
  return await cpu.run(() => {
    for (const [index, write] of writes.entries()) {
      const conflict = findWriteConflict(stored, write)
      if (conflict !== null) return `In \`records.${index}\`, ${conflict.problem}. ${REMEDIES[conflict.kind]}`
    }
    return null
  })
}
