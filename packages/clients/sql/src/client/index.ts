/** `@ottla/sql/client`: the client of a SQL server. It loads neither the planner nor Streams. */
import { parseJson, responseText } from '@ottla/base'
import type { Source } from '../catalog/source.ts'
import { CLUSTER_HEADER, type Entity, EVENTS_TYPE, type QueryEvent, type ServerInfo } from './entities.ts'

export * from './entities.ts'

const MAX_LINE_LENGTH = 32 * 1024 * 1024

/** `code` is ksqlDB's `error_code`, which begins with the HTTP status. It is 0 if the server has not responded. */
export class SqlServerError extends Error {
  override readonly name = 'SqlServerError'
  readonly code: number
  /** The character offset of the error in the statement, if the server reports one. */
  readonly offset: number | null

  constructor(code: number, message: string, options?: ErrorOptions & { readonly offset?: number | undefined }) {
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
    const login = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`
    const authHeader = username === '' ? authorization : `Basic ${Buffer.from(login).toString('base64')}`
    this.url = origin + pathname.replace(/\/$/, '')
    this.#headers = {
      ...(authHeader && { authorization: authHeader }),
      ...(clusterId && { [CLUSTER_HEADER]: clusterId }),
    }
  }

  async info(signal?: AbortSignal): Promise<ServerInfo> {
    return (await this.#requestJson<{ KsqlServerInfo: ServerInfo }>('/info', null, signal)).KsqlServerInfo
  }

  /** The streams and tables that the user may see, with their columns. */
  async sources(signal?: AbortSignal): Promise<Source[]> {
    return await this.#requestJson('/sources', null, signal)
  }

  /** Runs statements other than `select`, in their order. It stops at the first one that fails. */
  async execute(ksql: string, { properties = {}, signal }: CallOptions = {}): Promise<Entity[]> {
    return await this.#requestJson('/ksql', { ksql, streamsProperties: properties }, signal)
  }

  /** Resolves when the persistent queries that the user may see have processed the records that exist now. */
  async caughtUp(signal?: AbortSignal): Promise<void> {
    while (!(await this.#requestJson<{ isCaughtUp: boolean }>('/caught-up', {}, signal)).isCaughtUp);
  }

  /** Runs one `select`. Leaving the loop stops it, and so does the signal. */
  async *query(sql: string, { properties = {}, signal }: CallOptions = {}): AsyncGenerator<QueryEvent> {
    const { body } = await this.#send('/query-stream', { sql, properties }, signal, EVENTS_TYPE)
    const decoder = new TextDecoder()
    let partialLine = ''
    try {
      for await (const chunk of body as AsyncIterable<Uint8Array>) {
        const lines = decoder.decode(chunk, { stream: true }).split('\n')
        lines[0] = partialLine + lines[0]!
        partialLine = lines.pop()!
        if (partialLine.length > MAX_LINE_LENGTH) throw new SqlServerError(50_000, 'a line of the response is too long')
        for (const line of lines) {
          const event = parseJson(line) as QueryEvent | ErrorResponse
          if ('error_code' in event) throw new SqlServerError(event.error_code, event.message, { offset: event.offset })
          yield event
        }
      }
    } catch (error) {
      throw this.#connectionError(error, signal)
    }
  }

  async #requestJson<T>(path: string, body: object | null, signal: AbortSignal | undefined): Promise<T> {
    const response = await this.#send(path, body, signal, 'application/json')
    try {
      return JSON.parse(await responseText(response)) as T
    } catch (error) {
      throw this.#connectionError(error, signal)
    }
  }

  async #send(path: string, body: object | null, signal: AbortSignal | undefined, accept: string): Promise<Response> {
    const response = await fetch(this.url + path, {
      headers: { ...this.#headers, accept, 'content-type': 'application/json' },
      redirect: 'error',
      signal: signal ?? null,
      ...(body !== null && { method: 'POST', body: JSON.stringify(body) }),
    }).catch((error: unknown) => {
      throw this.#connectionError(error, signal)
    })
    if (response.ok) return response
    const failure = await responseText(response)
      .then((text) => JSON.parse(text) as Partial<ErrorResponse> | null)
      .catch(() => null)
    const message = failure?.message ?? `${this.url} has responded with the status ${response.status}`
    throw new SqlServerError(failure?.error_code ?? response.status * 100, message, { offset: failure?.offset })
  }

  #connectionError(error: unknown, signal: AbortSignal | undefined): unknown {
    if (error instanceof SqlServerError || signal?.aborted === true) return error
    const { message } = ((error as Error).cause ?? error) as Error
    return new SqlServerError(0, `no SQL server responds at ${this.url}: ${message}`, { cause: error })
  }
}

interface ErrorResponse {
  readonly error_code: number
  readonly message: string
  readonly offset?: number
}
