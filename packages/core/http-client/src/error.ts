export type HttpClientErrorCode =
  /** A URL, header or proxy setting is malformed. Nothing was sent, and a retry cannot help. */
  | 'INVALID_REQUEST'
  /** No connection could be established, so the server has not received the request. */
  | 'UNREACHABLE'
  /** A certificate or the TLS protocol was rejected. */
  | 'TLS_FAILED'
  /** The connection failed. The server may have received the request. */
  | 'CONNECTION_FAILED'
  /** The response was not complete at the deadline. */
  | 'TIMED_OUT'
  /** The server responded with a redirect that may not be followed. */
  | 'REDIRECTED'
  /** The response body exceeds the size limit. */
  | 'RESPONSE_TOO_LARGE'
  /** The response is not what the service would send. It may be a login page. */
  | 'INVALID_RESPONSE'

/** Names only the host, and has no `cause`, because paths, headers and bodies can all contain secrets. */
export class HttpClientError extends Error {
  override readonly name = 'HttpClientError'
  readonly code: HttpClientErrorCode
  /** The message without the host. */
  readonly reason: string
  /** null if no response arrived. */
  readonly status: number | null

  constructor(code: HttpClientErrorCode, host: string, reason: string, status: number | null = null) {
    super(`the request to ${host} failed: ${reason}`)
    this.code = code
    this.reason = reason
    this.status = status
  }
}

const TLS_FAILURE = /CERT|^UNABLE_TO_|^ERR_(?:O?SSL|TLS)_|^EPROTO$/
/** An overloaded or restarting server. */
const TRANSIENT_TLS_FAILURE = /ALERT_INTERNAL_ERROR|UNEXPECTED_EOF/
const IDLE_TIMEOUT = /^UND_ERR_(?:HEADERS|BODY)_TIMEOUT$/

/** Classifies an error of `fetch`, undici or a socket. */
export function networkError(host: string, error: unknown): HttpClientError {
  let root = error as NodeJS.ErrnoException & { readonly errors?: readonly unknown[] }
  // Node aggregates the failures of a host's addresses.
  while (root.cause ?? root.errors?.[0]) root = (root.cause ?? root.errors![0]) as Error
  const { syscall, message } = root
  const code = typeof root.code === 'string' ? root.code : ''
  if (TLS_FAILURE.test(code) && !TRANSIENT_TLS_FAILURE.test(code)) return new HttpClientError('TLS_FAILED', host, code)
  if (IDLE_TIMEOUT.test(code)) return new HttpClientError('TIMED_OUT', host, 'the server stopped responding')
  // undici reports a tunnel that the proxy refused as aborted.
  const isUnsent =
    syscall === 'connect' || syscall === 'getaddrinfo' || ['UND_ERR_CONNECT_TIMEOUT', 'UND_ERR_ABORTED'].includes(code)
  const reason = syscall === undefined ? message || 'no valid response' : code
  return new HttpClientError(isUnsent ? 'UNREACHABLE' : 'CONNECTION_FAILED', host, reason)
}
