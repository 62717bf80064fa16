import { useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { sendRequest } from '../../state/api.ts'

const DEBOUNCE_MS = 300

export interface Validation<T> {
  /** The latest response. It remains while the user types, so that the page does not flicker. */
  readonly result: T | null
  /** False if `result` describes an earlier text. */
  readonly isCurrent: boolean
  readonly failure: string | null
}

/** Sends a request whenever its arguments have stopped changing: a GET without `body`, and none without `path`. */
export function useValidation<T>(path: string | null, body: object | null, revision = ''): Validation<T> {
  const request = JSON.stringify([path, body, revision])
  const latest = useSignal<{ request: string; result: T | null; failure: string | null } | null>(null)
  useEffect(() => {
    if (path === null) return undefined
    const superseded = new AbortController()
    const validate = async (): Promise<void> => {
      try {
        // `callApi` would treat the POST as a change, and reload the page's data.
        const response = await sendRequest(path, { ...(body && { method: 'POST', body }), signal: superseded.signal })
        latest.value = { request, result: (await response.json()) as T, failure: null }
      } catch (error) {
        if (!superseded.signal.aborted) latest.value = { request, result: null, failure: (error as Error).message }
      }
    }
    const timer = setTimeout(() => void validate(), DEBOUNCE_MS)
    return () => {
      clearTimeout(timer)
      superseded.abort()
    }
  }, [request])
  if (path === null || latest.value === null) return { result: null, isCurrent: false, failure: null }
  return { ...latest.value, isCurrent: latest.value.request === request }
}
