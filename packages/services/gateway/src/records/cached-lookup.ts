import { LruCache } from '@ottla/base'
import type { RegistryClient } from '@ottla/schema'
import type { Caller } from '@ottla/service-kit'

const TTL_MS = 5000
const MAX_ENTRIES = 1000

const caches = new WeakMap<RegistryClient, LruCache<string, Promise<unknown>>>()

/** Briefly caches a lookup in the caller's registry whose result can change. Failures are cached too. */
export function cachedLookup<T>(caller: Caller, key: string, load: () => Promise<T>): Promise<T> {
  const registry = caller.registry!
  let cache = caches.get(registry)
  if (cache === undefined) {
    cache = new LruCache({ maxSize: MAX_ENTRIES, ttl: { ms: TTL_MS, clock: caller.clock } })
    caches.set(registry, cache)
  }
  return cache.getOrCompute(key, load) as Promise<T>
}
