/** A client for the REST API of a Kafka Connect worker, whether Ottla's or Apache Kafka's. */
import { HttpClient, HttpClientError } from '@ottla/http-client'
import * as v from 'valibot'
import { type ConnectResponses, responseSchemas } from './connect-responses.ts'

export type { ConfigInfo, ConnectorStatus, ConnectResponses } from './connect-responses.ts'
export { type ReplicationSlot, replicationSlotOf } from './connect-slots.ts'

const ErrorResponse = v.object({ message: v.string() })
/** Apache Kafka's workers abandon a request after the same time. */
const DEFAULT_TIMEOUT_MS = 90_000

export interface ConnectFailure {
  /** UNREACHABLE includes timeouts. LOGIN_REQUIRED is a 401 for an address without credentials. */
  readonly code: 'INVALID_URL' | 'UNREACHABLE' | 'INVALID_RESPONSE' | 'LOGIN_REQUIRED' | 'REJECTED'
  /** The worker's own message if it sent one. */
  readonly reason: string
  /** The address without credentials. Empty for INVALID_URL. */
  readonly url: string
  /** The HTTP status, or 0 without a response. */
  readonly status: number
}

export interface ConnectRequest<Kind> {
  readonly expected: Kind
  readonly method: string
  readonly path: string
  readonly body?: object | undefined
  /** The `Authorization` header. Default: the credentials in the address. */
  readonly authorization?: string | undefined
  readonly signal?: AbortSignal
  /** Includes reading the response body. Default: 90 seconds. */
  readonly timeoutMs?: number
}

/**
 * Resolves to the validated JSON body. `address` may contain credentials for Basic authentication.
 * Rejects with the reason of `signal` if it aborts, and with the result of `errorOf` for any other failure.
 */
export async function connectRequest<Kind extends keyof ConnectResponses>(
  address: string,
  { expected, method, path, body, authorization, signal, timeoutMs = DEFAULT_TIMEOUT_MS }: ConnectRequest<Kind>,
  errorOf: (failure: ConnectFailure) => Error,
): Promise<ConnectResponses[Kind]> {
  if (!/^https?:\/\//i.test(address) || !URL.canParse(address)) {
    const reason = 'Kafka Connect requires a URL such as http://127.0.0.1:8083'
    throw errorOf({ code: 'INVALID_URL', reason, url: '', status: 0 })
  }
  const { origin, pathname, username } = new URL(address)
  const url = origin + pathname.replace(/\/$/, '')
  const headers = { 'content-type': 'application/json', authorization }
  const http = new HttpClient({ timeoutMs, redirect: 'follow' })
  try {
    const response = await http.send({
      url: address,
      path,
      method,
      headers,
      body: body && JSON.stringify(body),
      signal,
    })
    const { ok, status } = response
    if (ok && expected !== 'accepted') return response.json(responseSchemas[expected])
    if (status === 202 || status === 204) return undefined as ConnectResponses[Kind]
    if (ok) throw response.invalid("the Connect worker's response does not confirm the change")
    const reason = response.tryJson(ErrorResponse)?.message ?? `the worker responded with ${status}`
    const needsLogin = status === 401 && authorization === undefined && username === ''
    throw errorOf({ code: needsLogin ? 'LOGIN_REQUIRED' : 'REJECTED', reason, url, status })
  } catch (error) {
    if (!(error instanceof HttpClientError)) throw error
    const { status, reason } = error
    if (status === null) throw errorOf({ code: 'UNREACHABLE', reason, url, status: 0 })
    throw errorOf({ code: 'INVALID_RESPONSE', reason: `${reason}. Is ${url} a Connect worker?`, url, status })
  }
}
