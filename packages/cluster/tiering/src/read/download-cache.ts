/**
 * A broker-wide LRU cache of downloads. A read is a generator that yields the downloads it needs, so the same code
 * serves fetches, which must not block (`attempt`), and callers that can wait (`complete`).
 */
import { type Metrics } from '@ottla/base'
import { dynamicNumber } from '../context.ts'
import { type QuotaBroker, StoreQuota } from '../quota.ts'
import { BadObjectError } from '../store/layout.ts'

export interface Download<T = unknown> {
  readonly key: string
  readonly bytes: number
  load(): Promise<T>
}

export type Steps<R> = Generator<Download, R, unknown>

export function* awaitDownload<T>(download: Download<T>): Steps<T> {
  return (yield download) as T
}

/** Fails a fetch as a damaged object does, because no retry can succeed. The object itself is intact. */
export class CacheTooSmallError extends BadObjectError {}

/** A failed download is not repeated for this time in ms. */
const RETRY_BACKOFF_MS = 500
/** The memory overhead of an entry. */
const ENTRY_OVERHEAD_BYTES = 1024
/** One client's maximum fraction of the running and queued downloads. */
const CLIENT_SHARE = 1 / 4
/** The maximum fraction of the cache for prefetched entries that are still unread. */
const PREFETCH_SHARE = 1 / 4

interface Entry {
  readonly bytes: number
  readonly result: { readonly value: unknown } | { readonly error: Error; readonly atMs: number }
}

interface PendingDownload {
  readonly download: Download
  readonly client: string
  readonly wake: Set<() => void>
}

export interface CacheBroker extends QuotaBroker {
  readonly metrics: Metrics
}

export class DownloadCache {
  readonly limitBytes: number
  readonly #broker: CacheBroker
  readonly #quota: StoreQuota
  readonly #entries = new Map<string, Entry>()
  readonly #pending = new Map<string, PendingDownload>()
  readonly #queue: PendingDownload[] = []
  readonly #prefetched = new Map<string, number>()
  /** Readers whose download did not fit in the queue. */
  readonly #overflowWaiters = new Set<() => void>()
  #bytes = 0
  #isThrottled = false

  constructor(broker: CacheBroker, limitBytes: number) {
    this.#broker = broker
    this.limitBytes = limitBytes
    this.#quota = new StoreQuota(broker, 'fetch')
    const id = { group: 'org.apache.kafka.storage.internals.log', type: 'RemoteStorageThreadPool' }
    broker.metrics.gauge({ ...id, name: 'RemoteLogReaderTaskQueueSize' }, () => this.#queue.length)
  }

  /**
   * Runs the steps if all their downloads are cached. Otherwise returns null, and calls `wake` when a retry may
   * succeed. Rethrows a download's error until a retry succeeds. `reserve` receives the size of the working set.
   */
  attempt<R>(steps: Steps<R>, client: string, wake: () => void, reserve: (bytes: number) => void): R | null {
    const keys = new Set<string>()
    let bytes = 0
    for (let step = steps.next(); ;) {
      if (step.done === true) return step.value
      if (!keys.has(step.value.key)) reserve((bytes += step.value.bytes + ENTRY_OVERHEAD_BYTES))
      keys.add(step.value.key)
      // The last download would keep evicting the first.
      if (bytes > this.limitBytes) {
        throw new CacheTooSmallError(
          `a remote read exceeds the cache size of ${this.limitBytes} bytes. Set ottla.remote.cache.bytes to at least four times the largest batch`,
        )
      }
      const found = this.#getOrDownload(step.value, client, wake)
      if (found === null) return null
      step = steps.next(found.value)
    }
  }

  async complete<R>(steps: Steps<R>): Promise<R> {
    for (let step = steps.next(); ;) {
      if (step.done === true) return step.value
      const { promise, resolve } = Promise.withResolvers<void>()
      // Discard a stale error.
      if (this.#isRetryDue(step.value.key)) this.#remove(step.value.key)
      const found = this.#getOrDownload(step.value, 'broker', resolve)
      if (found === null) await promise
      else step = steps.next(found.value)
    }
  }

  /**
   * Prefetches the first download that the steps lack, unless that would delay other readers or evict their entries.
   */
  readAhead(steps: Steps<unknown>, client: string): void {
    for (let step = steps.next(); step.done !== true;) {
      const { key, bytes } = step.value
      const result = this.#entries.get(key)?.result
      if (result !== undefined && 'value' in result) {
        step = steps.next(result.value)
        continue
      }
      if (result !== undefined || this.#pending.has(key) || this.#queue.length > 0) return
      const aheadBytes = [...this.#prefetched.values()].reduce((sum, size) => sum + size, bytes)
      if (aheadBytes <= this.limitBytes * PREFETCH_SHARE && this.#enqueue(step.value, client) !== null) {
        this.#prefetched.set(key, bytes)
      }
      return
    }
  }

  #getOrDownload(download: Download, client: string, wake: () => void): { readonly value: unknown } | null {
    const { key } = download
    const entry = this.#entries.get(key)
    this.#prefetched.delete(key)
    if (entry === undefined || this.#isRetryDue(key)) {
      const pending = this.#pending.get(key) ?? this.#enqueue(download, client)
      ;(pending?.wake ?? this.#overflowWaiters).add(wake)
    }
    if (entry === undefined) return null
    this.#entries.delete(key)
    this.#entries.set(key, entry)
    if ('error' in entry.result) throw entry.result.error
    return entry.result
  }

  #isRetryDue(key: string): boolean {
    const result = this.#entries.get(key)?.result
    return result !== undefined && 'error' in result && this.#broker.clock.monotonic() >= result.atMs + RETRY_BACKOFF_MS
  }

  /** Queues a download. Returns null if the queue, or the client's share of it, is full. */
  #enqueue(download: Download, client: string): PendingDownload | null {
    const limit = this.#broker.config.number('remote.log.reader.max.pending.tasks')
    const clientPending = [...this.#pending.values()].filter((download) => download.client === client).length
    if (this.#queue.length >= limit || clientPending >= Math.max(1, limit * CLIENT_SHARE)) return null
    const pending = { download, client, wake: new Set<() => void>() }
    this.#pending.set(download.key, pending)
    this.#queue.push(pending)
    this.#pump()
    return pending
  }

  #pump(): void {
    const concurrency = dynamicNumber(this.#broker, 'remote.log.reader.threads')
    while (this.#queue.length > 0 && this.#pending.size - this.#queue.length < concurrency && !this.#isThrottled) {
      const { delayMs } = this.#quota
      if (delayMs === 0) {
        void this.#run(this.#queue.shift()!)
      } else {
        this.#isThrottled = true
        this.#broker.clock.schedule(Math.min(Math.ceil(delayMs), RETRY_BACKOFF_MS), () => {
          this.#isThrottled = false
          this.#pump()
        })
      }
    }
  }

  async #run({ download, wake }: PendingDownload): Promise<void> {
    const { key } = download
    this.#quota.add(download.bytes)
    const entry = await download.load().then(
      (value): Entry => ({ bytes: download.bytes + ENTRY_OVERHEAD_BYTES, result: { value } }),
      (error: Error): Entry => ({
        bytes: ENTRY_OVERHEAD_BYTES,
        result: { error, atMs: this.#broker.clock.monotonic() },
      }),
    )
    const prefetchedBytes = this.#prefetched.get(key)
    this.#pending.delete(key)
    this.#remove(key)
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes + entry.bytes <= this.limitBytes) break
      this.#remove(oldest)
    }
    // No reader requested a failed prefetch, so its error is not cached.
    if (prefetchedBytes === undefined || 'value' in entry.result) {
      this.#entries.set(key, entry)
      this.#bytes += entry.bytes
      if (prefetchedBytes !== undefined) this.#prefetched.set(key, prefetchedBytes)
    }
    const readers = [...wake, ...this.#overflowWaiters]
    this.#overflowWaiters.clear()
    this.#pump()
    for (const reader of readers) reader()
  }

  #remove(key: string): void {
    this.#bytes -= this.#entries.get(key)?.bytes ?? 0
    this.#entries.delete(key)
    this.#prefetched.delete(key)
  }
}
