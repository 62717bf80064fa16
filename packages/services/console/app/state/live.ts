/** Polls API data while a page shows it. */
import { type ReadonlySignal, useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { CallError, callApi, clusterChanges, errorCodeOf } from './api.ts'

export interface Live<T> {
  /** null until the first response. Stays when a later call fails, unless the object is gone. */
  readonly data: T | null
  /** The failure of the last call. */
  readonly error: string | null
  /** The API's code for `error`. */
  readonly errorCode?: string
}

const INTERVAL_MS = 2000
/** The maximum fraction of time spent loading, so slow responses are polled less often. */
const MAX_DUTY_CYCLE = 0.1
const MAX_INTERVAL_MS = 10_000

/** Loads `path` until the returned function is called. Waits while the page is hidden. */
export function poll<T>(path: string, update: (change: Partial<Live<T>>) => void): () => void {
  const end = new AbortController()
  const load = async (): Promise<void> => {
    while (!end.signal.aborted) {
      const begin = performance.now()
      try {
        update({ data: await callApi<T>(path, { signal: end.signal }), error: null, errorCode: '' })
      } catch (error) {
        if (end.signal.aborted) return
        const isGone = error instanceof CallError && error.isNotFound
        update({ error: (error as Error).message, errorCode: errorCodeOf(error), ...(isGone && { data: null }) })
      }
      const rest = (performance.now() - begin) / MAX_DUTY_CYCLE
      await pause(Math.max(INTERVAL_MS, Math.min(MAX_INTERVAL_MS, rest)), end.signal)
    }
  }
  void load()
  return () => end.abort()
}

/** Ends early if the user changes something. */
async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await new Promise<void>((resolve) => {
    const end = (): void => {
      clearTimeout(timer)
      clusterChanges.removeEventListener('change', end)
      signal.removeEventListener('abort', end)
      resolve()
    }
    const timer = setTimeout(end, ms)
    clusterChanges.addEventListener('change', end)
    signal.addEventListener('abort', end)
  })
  if (!document.hidden) return
  await new Promise<void>((resolve) => {
    document.addEventListener('visibilitychange', () => resolve(), { once: true, signal })
    signal.addEventListener('abort', () => resolve(), { once: true })
  })
}

/** Cached responses, so that a revisited page renders immediately. */
const cache = new Map<string, unknown>()
const MAX_CACHED = 20

export function useLive<T>(path: string): ReadonlySignal<Live<T>> {
  const live = useSignal<Live<T>>({ data: (cache.get(path) ?? null) as T | null, error: null })
  useEffect(
    () =>
      poll<T>(path, (change) => {
        live.value = { ...live.value, ...change }
        cache.delete(path)
        cache.set(path, live.value.data)
        if (cache.size > MAX_CACHED) cache.delete(cache.keys().next().value!)
      }),
    [path],
  )
  return live
}
