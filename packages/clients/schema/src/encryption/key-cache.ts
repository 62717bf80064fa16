import { Pending } from '../contract/pending.ts'
import { SchemaError } from '../format.ts'
import type { KeyClock } from './environment.ts'

/** Failures are cached, so that a reader without the key does not call the KMS for every record. */
const FAILURE_TTL_MS = 5000
const MAX_ENTRIES = 100_000

type Entry<T> =
  { readonly ready: Promise<void> } | (({ readonly value: T } | { readonly error: unknown }) & { readonly end: number })

/** The key does not exist, but may be created at any moment. */
export class MissingKeyError extends SchemaError {}

/** Lookups return synchronously or throw `Pending`. */
export class KeyCache<T> {
  readonly #entries = new Map<string, Entry<T>>()
  readonly #loading = new Set<Promise<void>>()
  readonly #missing = new Set<string>()
  readonly #clock: KeyClock

  constructor(clock: KeyClock) {
    this.#clock = clock
  }

  /** `ttlMs` returns the TTL of a loaded value. */
  get(name: string, load: () => Promise<T>, ttlMs: (value: T) => number): T {
    const entry = this.#entries.get(name)
    if (entry !== undefined && 'ready' in entry) throw new Pending(entry.ready)
    if (entry !== undefined && this.#clock.monotonic() < entry.end) {
      if ('error' in entry) throw entry.error
      return entry.value
    }
    this.#entries.delete(name)
    this.#evict()
    const ready = this.#load(name, load, ttlMs).finally(() => this.#loading.delete(ready))
    ready.catch(() => {})
    this.#loading.add(ready)
    this.#entries.set(name, { ready })
    throw new Pending(ready)
  }

  /** Makes the next lookup reload the entries that failed with MissingKeyError. */
  forgetMissing(): void {
    for (const name of this.#missing) {
      this.#missing.delete(name)
      if ('error' in (this.#entries.get(name) ?? {})) this.#entries.delete(name)
    }
  }

  get loading(): readonly Promise<void>[] {
    return [...this.#loading]
  }

  async #load(name: string, load: () => Promise<T>, ttlMs: (value: T) => number): Promise<void> {
    try {
      const value = await load()
      this.#entries.set(name, { value, end: this.#clock.monotonic() + ttlMs(value) })
    } catch (error) {
      if (error instanceof MissingKeyError) this.#missing.add(name)
      if (error instanceof SchemaError && !error.retriable) {
        this.#entries.set(name, { error, end: this.#clock.monotonic() + FAILURE_TTL_MS })
      } else {
        this.#entries.delete(name)
        throw error
      }
    }
  }

  /** The oldest entries come first. */
  #evict(): void {
    for (const [name, entry] of this.#entries) {
      if (this.#entries.size < MAX_ENTRIES && ('ready' in entry || this.#clock.monotonic() < entry.end)) return
      this.#entries.delete(name)
    }
  }
}
