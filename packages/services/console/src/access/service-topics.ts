/** Recognizes the state of Connect workers and registries by its records, because operators name these topics. */
import { type Clock, LruCache } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { sampleIfReadable } from '@ottla/platform'
import { throwUnreadable } from '../records/keys.ts'
import type { ClusterSnapshot } from '../watch/snapshot.ts'

const CACHE_TTL_MS = 60_000
const MAX_CACHED_TOPICS = 10_000
const PREFIX_BYTES = 300

/** Each matches a key, a NUL, and the beginning of the value. */
const SERVICE_RECORDS: readonly RegExp[] = [
  /^session-key\0\{/,
  /^(?:connector|task)-[^\0]+\0\{"properties":/,
  /^commit-[^\0]+\0\{"tasks":/,
  /^target-state-[^\0]+\0\{"state"/,
  /^status-(?:connector|task|topic)-[^\0]+\0\{"(?:state|topic)"/,
  // Source offsets, with or without the converter's envelope.
  /^(?:\{"schema":null,"payload":)?\["[^"]+",(?:\{|null)/,
  /^\{[^\0]*"keytype":"(?:SCHEMA|CONFIG|MODE|NOOP|DELETE_SUBJECT)"/,
]

export class ServiceTopics {
  readonly #kafka: Kafka
  readonly #clock: Clock
  readonly #results = new LruCache<string, { readonly isService: boolean; readonly atMs: number }>({
    maxSize: MAX_CACHED_TOPICS,
  })

  constructor(kafka: Kafka, clock: Clock) {
    this.#kafka = kafka
    this.#clock = clock
  }

  /** Rejects with ApiError 503 if the topic cannot be read. */
  async has(topic: string, { storage }: ClusterSnapshot): Promise<boolean> {
    // These services refuse to start with a topic that is not compacted.
    if (storage.configs.get(topic)?.cleanup === 'delete') return false
    const cached = this.#results.get(topic)
    if (cached !== undefined && this.#clock.monotonic() - cached.atMs < CACHE_TTL_MS) return cached.isService
    const isService = await this.#inspect(topic).catch(throwUnreadable)
    if (isService !== null) this.#results.set(topic, { isService, atMs: this.#clock.monotonic() })
    return isService === true
  }

  /** Resolves to null if there are no records to recognize. */
  async #inspect(topic: string): Promise<boolean | null> {
    let isService: boolean | null = null
    for await (const { key, value } of (await sampleIfReadable(this.#kafka, topic))?.records ?? []) {
      const text = [key, value].map((bytes) => bytes?.toString('latin1', 0, PREFIX_BYTES) ?? '').join('\0')
      isService = SERVICE_RECORDS.some((pattern) => pattern.test(text))
      if (isService) break
    }
    return isService
  }
}
