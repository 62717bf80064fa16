// The record cache (KIP-63). Stores update their table immediately, so reads see the latest value. Only changelog
// writes and forwarding are deferred, and coalesced per key.
import type { RecordHeaders } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import { NO_HEADERS, type Origin, type StreamRecord } from '../record.ts'
import type { Changelog, StoreBuilder, Stored } from './store.ts'

/** Java's default. */
export const DEFAULT_CACHE_BYTES: number = 10 * 1024 * 1024
/** Java's per-entry overhead, excluding key, value, topic and headers. */
const ENTRY_OVERHEAD_BYTES = 53

/** The memory budget shared by all caches of a thread. */
export interface CacheBudget {
  readonly maxBytes: number
  bytes: number
}

/** Throws StreamsError for an invalid size. */
export function checkCacheBytes(bytes: number): void {
  if (Number.isSafeInteger(bytes) && bytes >= 0) return
  throw new StreamsError(
    'INVALID_CONFIG',
    `\`statestoreCacheMaxBytes\` must be a non-negative integer, but is ${bytes}. Use 0 to disable the cache`,
  )
}

/** Gives a store of the DSL its cache, unless the application has turned that off. */
export function withCache<B extends StoreBuilder>(store: B, options: { readonly caching?: boolean | undefined }): B {
  return { ...store, isCached: options.caching !== false }
}

/** The record that has changed a store. */
export type RecordContext = Pick<StreamRecord, 'headers' | 'origin'>

/** A key's coalesced changes since the last flush. All fields except `old` come from the latest change. */
interface DirtyEntry {
  readonly id: string
  /** The value as of the last flush. */
  readonly old: Stored | null
  value: Buffer | null
  timestamp: number
  headers: RecordHeaders
  topic: string
  partition: number
  offset: number
  /** True if any of the changes was redriven. */
  isRedriven: boolean
  bytes: number
  previous: DirtyEntry | null
  next: DirtyEntry | null
}

/** A store that supports the record cache. */
export interface CachingStore<V> {
  /** @internal */
  readonly cache: StoreCache | null
  /** @internal Returns the key and the time for downstream steps. `key` is that of the changelog. */
  flushed(key: Buffer, timestamp: number): Pick<StreamRecord, 'key' | 'timestamp'>
  /** @internal */
  decode(stored: Stored): V
}

/** The unflushed changes of one store. An `id` is a changelog key as `latin1`. */
export class StoreCache {
  /** Called for each flushed change, after its changelog write. */
  listener: (key: Buffer, change: DirtyEntry, origin: Origin) => void = () => {}
  /** False if the store writes its changelog itself. */
  logsChanges = true
  readonly #pending = new Map<string, DirtyEntry>()
  /** The ends of the LRU list. */
  #oldest: DirtyEntry | null = null
  #newest: DirtyEntry | null = null
  readonly #budget: CacheBudget
  readonly #log: Changelog
  readonly #isTaskFull: () => boolean

  constructor(budget: CacheBudget, log: Changelog, isTaskFull: () => boolean) {
    this.#budget = budget
    this.#log = log
    this.#isTaskFull = isTaskFull
  }

  get isEmpty(): boolean {
    return this.#pending.size === 0
  }

  get(id: string): DirtyEntry | undefined {
    return this.#pending.get(id)
  }

  /**
   * Buffers a change already applied to the table. `old` is the previous value, used only for a key's first change.
   * `extraBytes` adjusts the size to match Java's accounting for this store type.
   */
  put(
    id: string,
    old: Stored | null,
    value: Buffer | null,
    timestamp: number,
    cause: RecordContext,
    extraBytes = 0,
  ): void {
    const { topic, partition, offset } = cause.origin
    let bytes = ENTRY_OVERHEAD_BYTES + extraBytes + id.length + (value?.length ?? -8) + topic.length
    // Copy the headers, whose views would otherwise retain the whole fetch response.
    let headers: Record<string, RecordHeaders[string]> | null = null
    for (const name in cause.headers) {
      const header = cause.headers[name] as Buffer | null | (Buffer | null)[]
      const copy = (source: Buffer | null): Buffer | null => {
        bytes += name.length + (source?.length ?? 0)
        return source && Buffer.from(source)
      }
      headers ??= Object.create(null) as Record<string, RecordHeaders[string]>
      headers[name] = Array.isArray(header) ? header.map(copy) : copy(header)
    }
    let change = this.#pending.get(id)
    if (change === undefined) {
      change = {
        id,
        old,
        value,
        timestamp,
        headers: NO_HEADERS,
        topic,
        partition,
        offset,
        isRedriven: false,
        bytes: 0,
        previous: null,
        next: null,
      }
      this.#pending.set(id, change)
    } else {
      this.#unlink(change)
    }
    this.#budget.bytes += bytes - change.bytes
    change.value = value
    change.timestamp = timestamp
    change.headers = headers ?? NO_HEADERS
    change.topic = topic
    change.partition = partition
    change.offset = offset
    change.isRedriven ||= cause.origin.isRedriven === true
    change.bytes = bytes
    this.#append(change)
    // As in Java, the store that exceeds the budget flushes all of its changes.
    if (this.#budget.bytes > this.#budget.maxBytes) this.flush()
  }

  /** Overwrites a buffered change without adding one. Returns false if the key has none. */
  replace(id: string, value: Buffer | null, timestamp: number): boolean {
    const pending = this.#pending.get(id)
    if (pending !== undefined) Object.assign(pending, { value, timestamp })
    return pending !== undefined
  }

  /** Forwards the buffered changes. Stops early under backpressure from async functions. */
  flush(): void {
    for (let change = this.#oldest; change !== null; change = this.#oldest) {
      this.#unlink(change)
      this.#pending.delete(change.id)
      this.#budget.bytes -= change.bytes
      // The key was added and deleted between flushes, so there is nothing to forward.
      if (change.value === null && change.old === null) continue
      const key = Buffer.from(change.id, 'latin1')
      if (this.logsChanges) this.#log(key, change.value, change.timestamp)
      const origin = { topic: change.topic, partition: change.partition, offset: change.offset }
      this.listener(key, change, change.isRedriven ? { ...origin, isRedriven: true } : origin)
      if (this.#isTaskFull()) return
    }
  }

  #append(change: DirtyEntry): void {
    change.previous = this.#newest
    change.next = null
    if (this.#newest === null) this.#oldest = change
    else this.#newest.next = change
    this.#newest = change
  }

  #unlink({ previous, next }: DirtyEntry): void {
    if (previous === null) this.#oldest = next
    else previous.next = next
    if (next === null) this.#newest = previous
    else next.previous = previous
  }
}
