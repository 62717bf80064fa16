/** Sends requests to Elasticsearch or OpenSearch. */
import {
  basicAuthorization,
  HttpClient,
  HttpClientError,
  type HttpResponse,
  isTransientStatus,
  type ResponseSchema,
} from '@ottla/http-client'
import type { ConnectionOptions } from '@ottla/io-node'
import * as v from 'valibot'
import { ConfigError, RetriableError } from '../../errors.ts'
import { errorClassifier, type FailureKind } from '../reconnect.ts'
import type { SearchConfig } from './config.ts'

const ErrorResponse = v.object({ error: v.union([v.string(), v.object({ type: v.string(), reason: v.string() })]) })

/** The response to `GET /`. */
export const ServerInfo: ResponseSchema<object> = v.object({ cluster_name: v.string(), version: v.object({}) })

export class SearchClient {
  readonly #http: HttpClient
  readonly #urls: readonly string[]
  /** The Authorization header from the config. If null, the credentials in the URL apply. */
  readonly #authorization: string | null
  readonly #signal: AbortSignal

  constructor(config: SearchConfig, tls: ConnectionOptions | undefined, signal: AbortSignal) {
    const { 'connection.username': user, 'connection.password': secret } = config
    this.#http = new HttpClient({ timeoutMs: config['read.timeout.ms'], tls })
    this.#urls = config['connection.url']
    this.#authorization = user === null ? null : basicAuthorization(user, secret ?? '')
    this.#signal = signal
  }

  /** Resolves to the result of `read`. Throws a RetriableError if the server is unavailable or its response invalid. */
  async request<T>(method: string, path: string, body: string | null, read: (response: HttpResponse) => T): Promise<T> {
    const type = path === '/_bulk' ? 'application/x-ndjson' : 'application/json'
    const headers = { authorization: this.#authorization, 'content-type': body && type }
    try {
      return await this.#http.call(
        { url: this.#urls, path, method, headers, body, signal: this.#signal },
        (response) => {
          if (!isTransientStatus(response.status)) return read(response)
          throw new RetriableError(`the request to ${response.host} failed: ${reasonOf(response)}`)
        },
      )
    } catch (error) {
      if (this.#signal.aborted) {
        throw new RetriableError('the Elasticsearch request was canceled because the task is stopping')
      }
      if (!(error instanceof HttpClientError)) throw error
      throw error.code === 'INVALID_REQUEST' ? new ConfigError(error.message) : new RetriableError(error.message)
    }
  }
}

export interface ServerError {
  readonly type: string
  readonly reason: string
}

export const classifyError: (error: ServerError) => FailureKind = errorClassifier({
  codeOf: (error) => `${(error as ServerError).type}: ${(error as ServerError).reason}`,
  // The server also reports some faults of the index as illegal arguments.
  record:
    /^(?:mapper_parsing|document_parsing|strict_dynamic_mapping|action_request_validation|illegal_argument)_exception: (?!no write index is defined|pipeline with id|only write ops with an op_type)/,
  permanent: /^(?:security|illegal_argument|invalid_index_name|routing_missing|(?:x_content_)?parse)_exception: /,
})

/** Throws on an error response. Without an error type, only its status is known, which is not a transient one. */
export function requireSuccess(response: HttpResponse, purpose: string): HttpResponse {
  if (response.ok) return response
  const error = response.tryJson(ErrorResponse)?.error
  const isRetriable = typeof error === 'object' && classifyError(error) === 'transient'
  throw new (isRetriable ? RetriableError : Error)(
    `Elasticsearch rejected the request to ${purpose}: ${reasonOf(response)}`,
  )
}

function reasonOf(response: HttpResponse): string {
  const error = response.tryJson(ErrorResponse)?.error ?? `status ${response.status}`
  return typeof error === 'string' ? error : `${error.type}: ${error.reason}`
}
