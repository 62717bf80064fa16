/** Calls the API of the console. */
import { type Signal, signal } from '@preact/signals'
import { QueryClient } from '@tanstack/query-core'
import type { ApiFailure } from '../../src/api-types.ts'
import { withPrefix } from './cluster.ts'

/** A failed API call, with a message for the user. */
export class CallError extends Error {
  override name = 'CallError'
  /** The API's error code. Empty if there was no response. */
  readonly code: string
  /** For invalid SQL: the character offset of the error. */
  readonly offset: number | null
  /** True if the requested object does not exist. */
  readonly isNotFound: boolean

  constructor(message: string, code = '', offset: number | null = null, isNotFound = false) {
    super(message)
    this.code = code
    this.offset = offset
    this.isNotFound = isNotFound
  }
}

/** The API's code for a failed call. '' if the failure did not come from the API. */
export function errorCodeOf(error: unknown): string {
  return error instanceof CallError ? error.code : ''
}

/** True while the API requires a login. */
export const needsLogin: Signal<boolean> = signal(false)

/** Caches responses, so that a revisited page renders immediately. A console on loopback also works offline. */
export const queries: QueryClient = new QueryClient({
  defaultOptions: { queries: { gcTime: 60_000, networkMode: 'always', structuralSharing: false } },
})
queries.mount()

/** Call it after a request, even a failed one. A change can affect any page, and may have been applied in part. */
export function refreshAfter({ method = 'GET' }: CallOptions): void {
  if (method === 'GET') return
  queries.removeQueries({ predicate: (query) => query.getObserversCount() === 0 })
  void queries.invalidateQueries()
}

/** Only input keeps a session alive, so that an unattended tab is logged out although it polls. */
let hasUnreportedInput = true

export function reportInput(): void {
  for (const type of ['keydown', 'pointerdown', 'pointermove', 'wheel']) {
    window.addEventListener(type, () => (hasUnreportedInput = true), { capture: true, passive: true })
  }
}

export interface CallOptions {
  readonly method?: 'GET' | 'POST' | 'PATCH' | 'DELETE'
  readonly body?: object
  readonly signal?: AbortSignal
}

export async function callApi<T>(path: string, options: CallOptions = {}): Promise<T> {
  return (await (await sendRequest(path, options).finally(() => refreshAfter(options))).json()) as T
}

/** Resolves when the response headers arrive. Rejects with CallError for an error response. */
export async function sendRequest(path: string, options: CallOptions): Promise<Response> {
  const { body, ...rest } = options
  const headers = {
    ...(body !== undefined && { 'content-type': 'application/json' }),
    ...(hasUnreportedInput && { 'ottla-activity': '1' }),
  }
  hasUnreportedInput = false
  let response: Response
  try {
    response = await fetch(withPrefix(path), {
      ...rest,
      headers,
      body: body === undefined ? null : JSON.stringify(body),
    })
  } catch (error) {
    if (options.signal?.aborted === true) throw error
    throw new CallError('Ottla is not responding. Is it still running?')
  }
  if (response.ok) return response
  const text = await response.text()
  if (response.headers.get('content-type') !== 'application/json') throw new CallError(text)
  const { message, code, offset } = (JSON.parse(text) as ApiFailure).error
  if (code === 'LOGIN_REQUIRED') needsLogin.value = true
  throw new CallError(message, code, offset, response.status === 404)
}
