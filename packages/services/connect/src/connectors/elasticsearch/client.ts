/** Sends requests to Elasticsearch or OpenSearch. */
import { parseJson, responseText, type WebAddress, webAddress } from '@ottla/base'
import { RetriableError } from '../../errors.ts'
import type { SearchConfig } from './config.ts'

export interface ServerReply {
  readonly status: number
  readonly body: unknown
}

export class SearchClient {
  readonly #servers: readonly WebAddress[]
  /** The Authorization header from the config. If null, the credentials in the URL apply. */
  readonly #authorization: string | null
  readonly #timeoutMs: number
  readonly #signal: AbortSignal
  /** The index of the server that last responded. */
  #current = 0

  constructor(config: SearchConfig, signal: AbortSignal) {
    const { 'connection.username': user, 'connection.password': secret } = config
    const login = Buffer.from(`${user}:${secret ?? ''}`).toString('base64')
    this.#servers = config['connection.url'].map(webAddress)
    this.#authorization = user === null ? null : `Basic ${login}`
    this.#timeoutMs = config['read.timeout.ms']
    this.#signal = signal
  }

  /** Throws a RetriableError if the server is unavailable. */
  async request(method: string, path: string, body: string | null = null): Promise<ServerReply> {
    const type = path === '/_bulk' ? 'application/x-ndjson' : 'application/json'
    const server = this.#servers[this.#current]!
    const authorization = this.#authorization ?? server.authorization
    const signal = AbortSignal.any([this.#signal, AbortSignal.timeout(this.#timeoutMs)])
    let reply: ServerReply
    try {
      const headers = {
        ...(authorization === null ? {} : { authorization }),
        ...(body === null ? {} : { 'content-type': type }),
      }
      const response = await fetch(`${server.url.replace(/\/$/, '')}${path}`, { method, headers, body, signal })
      const text = await responseText(response)
      reply = { status: response.status, body: text !== '' && isJson(response) ? parseJson(text) : text }
    } catch (error) {
      throw this.#failOver(
        (error as Error).cause instanceof Error ? (error as { cause: Error }).cause : (error as Error),
      )
    }
    if (reply.status === 429 || reply.status >= 500) throw this.#failOver(new Error(reasonOf(reply)))
    return reply
  }

  /** The next attempt goes to the next server. */
  #failOver({ message }: Error): RetriableError {
    const { host } = this.#servers[this.#current]!
    this.#current = (this.#current + 1) % this.#servers.length
    return new RetriableError(`${host} cannot be used: ${message}`)
  }
}

/** Throws on an error response. */
export function requireSuccess(reply: ServerReply, purpose: string): ServerReply {
  if (reply.status < 300) return reply
  throw new Error(`the server refuses ${purpose}: ${reasonOf(reply)}`)
}

function isJson({ headers }: Response): boolean {
  return headers.get('content-type')?.includes('json') === true
}

function reasonOf({ status, body }: ServerReply): string {
  const { error } = (body ?? {}) as { readonly error?: string | { readonly type?: string; readonly reason?: string } }
  if (typeof error === 'string') return error
  return error?.reason === undefined ? `status ${status}` : `${error.type}: ${error.reason}`
}
