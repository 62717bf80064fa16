/** Keeps API data current while a page shows it. */
import { QueryObserver } from '@tanstack/query-core'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { timeOfDay } from '../format.ts'
import { CallError, callApi, errorCodeOf, queries } from './api.ts'

export interface Live<T> {
  /** null until the first response. Stays when a later call fails, unless the object or its service is gone. */
  readonly data: T | null
  /** The failure of the last call. It says how old `data` is. */
  readonly error: string | null
  /** The API's code for `error`. */
  readonly errorCode?: string
}

/** What these services last reported, such as a running task, is unlikely to be true any more. */
const DEAD_SERVICE: ReadonlySet<string> = new Set(['NO_WORKER', 'NO_SQL_SERVER'])

/** A failure is a result too, because the library would forget it during the next attempt. */
interface Loaded<T> extends Live<T> {
  readonly loadedAt: number
  readonly durationMs: number
}

/**
 * `sparingly` is for requests that scan a topic. `after changes` also refreshes when the tab is shown again.
 * `never` is for a result that must stay as the user has seen it, or that is very expensive or audited.
 */
type Refresh = 'often' | 'sparingly' | 'after changes' | 'never'

/** The pause before the next request. A slow response is requested less often. */
function intervalOf(refresh: Refresh, durationMs: number): number | false {
  if (refresh === 'often') return Math.max(2000, Math.min(10_000, 10 * durationMs))
  return refresh === 'sparingly' && Math.max(5000, 10 * durationMs)
}

/** Components that observe the same path share its requests. These pause while the page is hidden. */
export function observe<T>(path: string | null, refresh: Refresh = 'often'): QueryObserver<Loaded<T>> {
  const queryKey = [path, refresh]
  const queryFn = async ({ signal }: { readonly signal: AbortSignal }): Promise<Loaded<T>> => {
    const start = Date.now()
    const loaded = await callApi<T>(path!, { signal }).then(
      (data) => ({ data, error: null, loadedAt: Date.now() }),
      (error: Error) => {
        const isGone = (error instanceof CallError && error.isNotFound) || DEAD_SERVICE.has(errorCodeOf(error))
        const { data = null, loadedAt = 0 } = (isGone ? null : queries.getQueryData<Loaded<T>>(queryKey)) ?? {}
        const stale = `Showing data from ${timeOfDay(loadedAt)}. The update failed: ${error.message}`
        return { data, error: data === null ? error.message : stale, errorCode: errorCodeOf(error), loadedAt }
      },
    )
    return { ...loaded, durationMs: Date.now() - start }
  }
  return new QueryObserver<Loaded<T>>(queries, {
    queryKey,
    queryFn,
    enabled: path !== null,
    refetchInterval: ({ state }) => intervalOf(refresh, state.data?.durationMs ?? 0),
    notifyOnChangeProps: ['data'],
    ...(refresh === 'never' && { staleTime: 'static', gcTime: 0 }),
  })
}

/** A null `path` loads nothing. With `keepsPrevious`, the previous path's data stays until the new one responds. */
export function useLive<T>(path: string | null, refresh?: Refresh, options?: { keepsPrevious: true }): Live<T> {
  const observer = useMemo(() => observe<T>(path, refresh), [path])
  const [, render] = useState<unknown>()
  useLayoutEffect(() => observer.subscribe(render), [observer])
  const shown = useRef<Live<T> | null>(null)
  shown.current = observer.getCurrentResult().data ?? (options?.keepsPrevious ? shown.current : null)
  return shown.current ?? { data: null, error: null }
}
