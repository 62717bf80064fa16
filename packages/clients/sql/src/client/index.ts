/** `@ottla/sql/client`: the client of a SQL server. It loads neither the planner nor Streams. */
import { parseJson } from '@ottla/base'
import {
  basicAuthorization,
  conforms,
  HttpClient,
  HttpClientError,
  type HttpRequest,
  type HttpResponse,
  type ResponseSchema,
} from '@ottla/http-client'
import type { Source } from '../catalog/source.ts'
import { CLUSTER_HEADER, type Entity, EVENTS_TYPE, type QueryEvent, type ServerInfo } from './entities.ts'
import {
  CaughtUpResponse,
  ErrorResponse,
  EventLine,
  InfoResponse,
  SourcesResponse,
  StatementsResponse,
} from './responses.ts'

export * from './entities.ts'

const MAX_LINE_LENGTH = 32 * 1024 * 1024
/** A script may start many queries. The limit does not apply to a `select`. */
const http = new HttpClient({ timeoutMs: 5 * 60_000 })

/** `code` is ksqlDB's `error_code`, which begins with the HTTP status. It is 0 if the server has not responded. */
export class SqlServerError extends Error {
  override readonly name = 'SqlServerError'
  readonly code: number
  /** The character offset of the error in the statement, if the server reports one. */
  readonly offset: number | null

  constructor(code: number, message: string, options?: ErrorOptions & { readonly offset?: number | null | undefined }) {
    super(message, options)
    this.code = code
    this.offset = options?.offset ?? null
  }
}

export interface SqlClientOptions {
  /** May include credentials: `https://name:password@host:8088`. */
  readonly url: string
  /** The `Authorization` header, used if the URL has no credentials. */
  readonly authorization?: string | undefined
  /** The expected cluster id. On a mismatch, requests fail with code 40900. */
  readonly clusterId?: string | undefined
}

export interface CallOptions {
  /** Settings, as after `set`. `'ottla.unmask': 'true'` shows classified fields. */
  readonly properties?: Readonly<Record<string, string>>
  readonly signal?: AbortSignal
}

/** Each method rejects with SqlServerError, or with the reason of its signal. */
export class SqlClient {
  /** Without credentials or a trailing slash. */
  readonly url: string
  readonly #headers: Record<string, string>

  constructor({ url, authorization, clusterId }: SqlClientOptions) {
    const parsed = URL.parse(url)
    if (parsed === null || !/^https?:$/.test(parsed.protocol)) {
      throw new SqlServerError(40_000, 'the URL of a SQL server must begin with http:// or https://')
    }
    const { username, password, origin, pathname } = parsed
    const authHeader =
      username === '' ? authorization : basicAuthorization(decodeURIComponent(username), decodeURIComponent(password))
    this.url = origin + pathname.replace(/\/$/, '')
    this.#headers = {
      ...(authHeader && { authorization: authHeader }),
      ...(clusterId && { [CLUSTER_HEADER]: clusterId }),
    }
  }

  async info(signal?: AbortSignal): Promise<ServerInfo> {
    return (await this.#requestJson(InfoResponse, '/info', null, signal)).KsqlServerInfo
  }

  /** The streams and tables that the user may see, with their columns. */
  async sources(signal?: AbortSignal): Promise<Source[]> {
    return await this.#requestJson(SourcesResponse, '/sources', null, signal)
  }

  /** Runs statements other than `select`, in their order. It stops at the first one that fails. */
  async execute(ksql: string, { properties = {}, signal }: CallOptions = {}): Promise<Entity[]> {
    return await this.#requestJson(StatementsResponse, '/ksql', { ksql, streamsProperties: properties }, signal)
  }

  /**
   * Resolves when the persistent queries that the user may see have processed the records that exist now. `sources`
   * limits the wait to the queries that feed these streams, tables or topics.
   */
  async caughtUp(signal?: AbortSignal, sources?: readonly string[]): Promise<void> {
    while (!(await this.#requestJson(CaughtUpResponse, '/caught-up', { sources }, signal)).isCaughtUp);
  }

  /** Runs one `select`. Leaving the loop stops it, and so does the signal. */
  async *query(sql: string, { properties = {}, signal }: CallOptions = {}): AsyncGenerator<QueryEvent> {
    const request = this.#requestOf('/query-stream', { sql, properties }, signal, EVENTS_TYPE)
    const decoder = new TextDecoder()
    let partialLine = ''
    let hasEvents = false
    try {
      for await (const chunk of http.stream(request, (response) => this.#serverError(response))) {
        const lines = decoder.decode(chunk, { stream: true }).split('\n')
        lines[0] = partialLine + lines[0]!
        partialLine = lines.pop()!
        if (partialLine.length > MAX_LINE_LENGTH) {
          throw new SqlServerError(50_000, "the SQL server's response contains a line that exceeds the size limit")
        }
        for (const line of lines) {
          hasEvents = true
          yield parseEvent(line)
        }
      }
      if (!hasEvents || partialLine !== '') throw new Error("the SQL server's response is not a complete query result")
    } catch (error) {
      throw this.#connectionError(error, signal)
    }
  }

  async #requestJson<T>(
    schema: ResponseSchema<T>,
    path: string,
    body: object | null,
    signal: AbortSignal | undefined,
  ): Promise<T> {
    try {
      const response = await http.send(this.#requestOf(path, body, signal, 'application/json'))
      if (!response.ok) throw this.#serverError(response)
      return response.json(schema)
    } catch (error) {
      throw this.#connectionError(error, signal)
    }
  }

  #requestOf(
    path: string,
    body: object | null,
    signal: AbortSignal | undefined,
    accept: string,
  ): HttpRequest & { url: string } {
    const headers = { ...this.#headers, accept, 'content-type': 'application/json' }
    return {
      url: this.url,
      path,
      headers,
      signal,
      ...(body !== null && { method: 'POST', body: JSON.stringify(body) }),
    }
  }

  #serverError(response: HttpResponse): SqlServerError {
    const failure = response.tryJson(ErrorResponse)
    const message = failure?.message ?? `${this.url} responded with status ${response.status}`
    return new SqlServerError(failure?.error_code ?? response.status * 100, message, { offset: failure?.offset })
  }

  #connectionError(error: unknown, signal: AbortSignal | undefined): unknown {
    if (error instanceof SqlServerError || signal?.aborted === true) return error
    const message = error instanceof HttpClientError ? error.reason : (error as Error).message
    return new SqlServerError(0, `cannot reach a SQL server at ${this.url}: ${message}`, { cause: error })
  }
}

function parseEvent(line: string): QueryEvent {
  const event = parseJson(line)
  if (conforms(EventLine, event)) return event
  if (!conforms(ErrorResponse, event)) throw new Error("the SQL server's response is not a query result")
  throw new SqlServerError(event.error_code, event.message, { offset: event.offset })
}
