import { parse, stringify, toBase64 } from './json.ts'

/** The maximum number of characters in a response or event. */
export const MAX_RESPONSE_CHARS = 200_000_000

export interface GatewayOptions {
  /** For example `http://127.0.0.1:8082`. In a page, it can be a path such as `/kafka`. */
  readonly url: string | URL
  /**
   * A token of the gateway, or one for OAUTHBEARER. A function is called for the first request, and again when the
   * gateway rejects its last token.
   */
  readonly token?: string | (() => string | Promise<string>)
  /** Kafka credentials, for server-side use only. Browsers should use a token. */
  readonly username?: string
  readonly password?: string
  /** Default: the global one. */
  readonly fetch?: typeof fetch
}

/** The gateway has rejected a call, or has not responded. */
export class GatewayError extends Error {
  override readonly name = 'GatewayError'
  /** The `error_code` of the gateway. 0 if there was no response. */
  readonly code: number
  /** The HTTP status. 0 if there was no response. */
  readonly status: number
  /** True if the same call may succeed later. */
  readonly retriable: boolean
  /** If only some records of a `sendBatch` have failed: the result of each. */
  results?: readonly ({ readonly partition: number; readonly offset: number } | GatewayError)[]

  /** `code` begins with the three digits of the status. */
  constructor(code: number, message: string, cause?: unknown) {
    super(message, { cause })
    this.code = code
    this.status = Number(String(code).slice(0, 3))
    this.retriable = [0, 408, 429, 502, 503, 504].includes(this.status)
  }
}

export interface ErrorBody {
  readonly error_code: number
  readonly message: string
}

export interface Call {
  readonly query?: readonly (readonly [name: string, value: string | number | undefined])[]
  /** With a body, it is a POST. */
  readonly body?: unknown
  readonly headers?: Readonly<Record<string, string>>
  readonly signal?: AbortSignal | undefined
}

export class Connection {
  readonly #options: GatewayOptions
  #token: Promise<string> | undefined

  constructor(options: GatewayOptions) {
    this.#options = options
  }

  /** Discards the token. Returns true if a new one can be obtained. */
  renew(): boolean {
    this.#token = undefined
    return typeof this.#options.token === 'function'
  }

  async json<T>(path: string, call: Call): Promise<T> {
    const response = await this.request(path, call)
    return parse((await readText(response, call.signal)) || 'null') as T
  }

  /** Rejects with GatewayError, or with the reason of the signal. */
  async request(path: string, call: Call, mayRenew = true): Promise<Response> {
    const { query = [], body, signal } = call
    const url = new URL(String(this.#options.url).replace(/\/$/, '') + path, pageUrl()?.href)
    for (const [name, value] of query) {
      if (value !== undefined) url.searchParams.append(name, String(value))
    }
    const headers = { ...call.headers, ...(await this.#authorization()) }
    const sent = body === undefined ? {} : { method: 'POST', body: stringify(body) }
    const type = body === undefined ? {} : { 'content-type': 'application/json' }
    const send = this.#options.fetch ?? fetch
    const response = await wrapNetworkError(
      send(url, { ...sent, headers: { ...headers, ...type }, signal: signal ?? null }),
      signal,
    )
    if (response.ok) return response
    const text = await readText(response, signal)
    if (response.status === 401 && this.renew() && mayRenew) return await this.request(path, call, false)
    // An error from a proxy may have any format.
    const errorBody = text.startsWith('{"error_code"') ? (JSON.parse(text) as ErrorBody) : null
    throw new GatewayError(errorBody?.error_code ?? response.status, errorBody?.message ?? text.slice(0, 200))
  }

  async #authorization(): Promise<{ authorization?: string }> {
    const { token, username, password = '' } = this.#options
    if (username !== undefined) {
      return { authorization: `Basic ${toBase64(new TextEncoder().encode(`${username}:${password}`))}` }
    }
    if (token === undefined) return {}
    this.#token ??= (async () => (typeof token === 'string' ? token : await token()))()
    try {
      return { authorization: `Bearer ${await this.#token}` }
    } catch (error) {
      this.renew()
      throw new GatewayError(0, `the token callback failed: ${String(error)}`, error)
    }
  }
}

/** Rejects with GatewayError. */
async function readText({ body }: Response, signal: AbortSignal | undefined): Promise<string> {
  const [reader, decoder] = [(body as ReadableStream<Uint8Array> | null)?.getReader(), new TextDecoder()]
  let text = ''
  while (reader !== undefined) {
    const { done, value } = await wrapNetworkError(reader.read(), signal)
    if (done) break
    text += decoder.decode(value, { stream: true })
    if (text.length > MAX_RESPONSE_CHARS) await reader.cancel().then(throwTooLong)
  }
  return text
}

export function throwTooLong(): never {
  throw new GatewayError(413, `the gateway's response exceeds ${MAX_RESPONSE_CHARS} characters`)
}

export async function wrapNetworkError<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  try {
    return await work
  } catch (error) {
    signal?.throwIfAborted()
    // A browser does not tell a page whether the gateway has rejected its origin.
    const origin = pageUrl()?.origin
    const corsHint = origin === undefined ? '' : `, and that it was started with --allow-origin ${origin}`
    throw new GatewayError(0, `the gateway is not responding. Check that it is running at this URL${corsHint}`, error)
  }
}

/** Undefined outside a browser. */
function pageUrl(): Pick<URL, 'href' | 'origin'> | undefined {
  return (globalThis as { location?: URL }).location
}

/** Exponential backoff up to 10 s, with jitter so that clients do not all reconnect together. */
export function backOff(failures: number, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', done)
      resolve()
    }
    const timer = setTimeout(done, Math.min(10_000, 250 * 2 ** failures) * (0.5 + Math.random() / 2))
    signal?.addEventListener('abort', done)
  })
}
