/**
 * Reads and writes shared entries in a compacted topic. Each call asks the brokers as the user, so a changed permission
 * counts at once. A `TopicLog` would decode the records in the thread of the broker, and would stop at a damaged batch.
 * So a search reads them.
 */

import { settledWithin } from '@ottla/base'
import { KafkaError } from '@ottla/client'
import { checkCompacted, prepareCompacted, topicRights } from '@ottla/client/internal'
import * as v from 'valibot'
import { exported } from '../api/records.ts'
import { sqlString } from '../filter/wording.ts'
import { ApiError, type Call } from '../http/route.ts'

const MAX_ENTRY_BYTES = 64 * 1024
/** For all records of one read together. */
const MAX_CHARACTERS = 16 * 1024 * 1024
const TIMEOUT_MS = 10_000

/** The key of a record is `prefix` and the name of its entry. Its value is JSON. */
export class EntryStore<T extends object> {
  readonly #call: Call
  readonly #topic: string
  readonly #prefix: string
  readonly #schema: v.GenericSchema<unknown, T>

  constructor(call: Call, topic: string, prefix: string, schema: v.GenericSchema<unknown, T>) {
    this.#call = call
    this.#topic = topic
    this.#prefix = prefix
    this.#schema = schema
  }

  /** The entries by their names. Creates nothing. Leaves out records that it does not understand. */
  async read(): Promise<Map<string, T>> {
    return await this.#explained(`You need the permission READ for the topic ${this.#topic}.`, async () => {
      const entries = new Map<string, T>()
      if (!(await this.#exists())) return entries
      const seen = new Set<string>()
      const filter = `starts_with(_key, ${sqlString(this.#prefix)}) and _size <= ${MAX_ENTRY_BYTES}`
      const query = new URLSearchParams({ filter })
      const search = { ...this.#call, path: { topic: this.#topic }, query }
      let characters = 0
      // The newest record comes first.
      for await (const { key, value } of exported(search)) {
        characters += (key?.length ?? 0) + (value?.length ?? 0)
        if (characters > MAX_CHARACTERS) throw new Error(`The topic ${this.#topic} has too many records.`)
        if (key === null || !key.startsWith(this.#prefix) || seen.has(key)) continue
        const entry = value === null ? null : this.#entryOf(value)
        if (entry !== undefined) seen.add(key)
        if (entry != null) entries.set(key.slice(this.#prefix.length), entry)
      }
      return entries
    })
  }

  /** null deletes an entry. The first write creates the topic. */
  async write(changes: readonly (readonly [name: string, entry: T | null])[]): Promise<void> {
    const { kafka, producer } = this.#call
    const records = changes.map(([name, entry]) => ({ key: this.#prefix + name, value: entry && textOf(entry) }))
    const needed = `You need the permission WRITE for the topic ${this.#topic}, and CREATE if it does not exist yet.`
    await this.#explained(needed, async () => {
      if (await this.#exists()) {
        // Writing does not need the permission to see the settings.
        await checkCompacted(kafka, this.#topic).catch((error: unknown) => {
          if (!isRefusal(error)) throw error
        })
      } else await prepareCompacted(kafka, { topic: this.#topic })
      await producer.sendBatch(this.#topic, records)
    })
  }

  #entryOf(value: string): T | undefined {
    try {
      return v.parse(this.#schema, JSON.parse(value), { abortEarly: true })
    } catch {
      return undefined
    }
  }

  async #exists(): Promise<boolean> {
    try {
      await this.#call.kafka.admin().topics.describe(this.#topic)
      return true
    } catch (error) {
      if (error instanceof KafkaError && error.code === 'UNKNOWN_TOPIC_OR_PARTITION') return false
      throw error
    }
  }

  async #explained<R>(needed: string, work: () => Promise<R>): Promise<R> {
    let isSettled = false
    const result = work().finally(() => {
      isSettled = true
    })
    await settledWithin(this.#call.clock, TIMEOUT_MS, result)
    if (!isSettled) throw new ApiError(503, 'UNAVAILABLE', `The topic ${this.#topic} does not respond.`)
    return await result.catch((error: unknown) => {
      throw isRefusal(error) ? new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', needed) : error
    })
  }
}

/**
 * An entry can quote the records of its topic. So only a user who may read that topic gets it. Resolves to the id of
 * the topic.
 */
export async function checkReader({ kafka }: Call, topic: string): Promise<string> {
  const [[info], { mayRead }] = await Promise.all([
    kafka.admin().topics.describe(topic),
    topicRights(kafka.engine, topic),
  ])
  if (mayRead) return info!.id
  throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', `You need the permission READ for the topic ${topic}.`)
}

function isRefusal(error: unknown): boolean {
  return error instanceof KafkaError && error.code.endsWith('_AUTHORIZATION_FAILED')
}

function textOf(entry: object): string {
  // JSON allows some control characters, but a search takes a value with them for bytes.
  const escaped = (character: string): string => `\\u00${character.charCodeAt(0).toString(16)}`
  const text = JSON.stringify(entry).replace(/\p{Cc}/gu, escaped)
  if (Buffer.byteLength(text) <= MAX_ENTRY_BYTES) return text
  throw new ApiError(400, 'INVALID_REQUEST', `An entry may have at most ${MAX_ENTRY_BYTES} bytes.`)
}
