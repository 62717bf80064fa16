/** A client for a Kafka Connect worker, either Ottla's or Apache Kafka's. */
import {
  type ConnectFailure,
  type ConnectorStatus,
  type ConnectResponses,
  connectRequest,
} from '@ottla/client/connect-rest'
import { ApiError } from '../http/route.ts'
import { resolveAddress, type ServiceAddress } from '../service-address.ts'

const TIMEOUT_MS = 15_000

/** What `?expand=status&expand=info` returns for each connector. */
export interface ExpandedConnector {
  readonly status: ConnectorStatus
  readonly info: { readonly config: Readonly<Record<string, string>> }
}

interface Request {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE'
  readonly body?: object
  readonly signal: AbortSignal
}

export class ConnectWorker {
  readonly #address: ServiceAddress

  /** The address may contain credentials. If it is not a URL, each request fails. */
  constructor(address: ServiceAddress) {
    this.#address = address
  }

  /** Throws an ApiError with the reason of the worker. */
  async request<Kind extends keyof ConnectResponses>(
    expected: Kind,
    path: string,
    { method = 'POST', body, signal }: Request,
  ): Promise<ConnectResponses[Kind]> {
    const { url, authorization } = await resolveAddress(this.#address)
    return await connectRequest(
      url,
      { expected, authorization, method, path, body, signal, timeoutMs: TIMEOUT_MS },
      apiErrorOf,
    )
  }

  async get<Kind extends keyof ConnectResponses>(
    expected: Kind,
    path: string,
    signal: AbortSignal,
  ): Promise<ConnectResponses[Kind]> {
    return await this.request(expected, path, { method: 'GET', signal })
  }

  /** Rejects with ApiError: UNHEALTHY with the worker's reason, or the status 404 for a Kafka worker before 3.9. */
  async checkHealth(signal: AbortSignal): Promise<void> {
    const { url, authorization } = await resolveAddress(this.#address)
    const request = { expected: 'message', authorization, method: 'GET', path: '/health', signal } as const
    await connectRequest(url, { ...request, timeoutMs: TIMEOUT_MS }, (failure) =>
      failure.status >= 500 ? new ApiError(502, 'UNHEALTHY', failure.reason) : apiErrorOf(failure),
    )
  }
}

function apiErrorOf({ code, reason, url, status }: ConnectFailure): ApiError {
  if (code === 'UNREACHABLE') return new ApiError(502, 'NO_WORKER', `no Kafka Connect worker is responding at ${url}`)
  if (code === 'INVALID_URL') return new ApiError(502, 'NO_WORKER', reason)
  if (code === 'INVALID_RESPONSE') return new ApiError(502, 'UNAVAILABLE', reason)
  return new ApiError(status === 404 ? 404 : 400, 'CONNECT_REFUSES', reason)
}
