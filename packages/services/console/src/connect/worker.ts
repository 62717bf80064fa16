/** Talks to a worker of Kafka Connect: of Ottla, or of Apache Kafka. */
import { responseText, webAddress } from '@ottla/base'
import { ApiError } from '../http/route.ts'

const LIMIT_MS = 15_000

export interface PartStatus {
  readonly state: string
  readonly worker_id: string
  readonly trace?: string
}

export interface ConnectorStatus {
  readonly connector: PartStatus
  readonly tasks: readonly (PartStatus & { readonly id: number })[]
  readonly type: 'source' | 'sink' | 'unknown'
}

/** What `?expand=status&expand=info` returns for each connector. */
export interface Expanded {
  readonly status: ConnectorStatus
  readonly info: { readonly config: Readonly<Record<string, string>> }
}

/** A setting as the worker describes and checks it. */
export interface ConfigInfo {
  readonly definition: {
    readonly name: string
    readonly type: string
    readonly required: boolean
    readonly default_value: string | null
    readonly importance: string
    readonly documentation: string
    readonly group: string | null
  }
  readonly value: {
    readonly value: string | null
    readonly recommended_values: readonly string[]
    readonly errors: readonly string[]
    readonly visible: boolean
  }
}

interface Request {
  readonly method?: 'POST' | 'PUT' | 'DELETE'
  readonly body?: object
  readonly signal: AbortSignal
}

export class ConnectWorker {
  readonly #url: string
  readonly #headers: Readonly<Record<string, string>>

  /** The address may have a name and a password. With one that is no address, each request fails. */
  constructor(address: string) {
    const { url, authorization } = URL.canParse(address) ? webAddress(address) : { url: address, authorization: null }
    this.#url = url.replace(/\/$/, '')
    this.#headers = { 'content-type': 'application/json', ...(authorization === null ? {} : { authorization }) }
  }

  /** Throws an ApiError with the reason of the worker. */
  async ask<T>(path: string, { method = 'POST', body, signal }: Request): Promise<T> {
    return (await this.#answer(path, method, body, signal)) as T
  }

  async get<T>(path: string, signal: AbortSignal): Promise<T> {
    return (await this.#answer(path, 'GET', undefined, signal)) as T
  }

  async #answer(path: string, method: string, body: object | undefined, signal: AbortSignal): Promise<unknown> {
    const sent = body === undefined ? {} : { body: JSON.stringify(body) }
    const limit = AbortSignal.any([signal, AbortSignal.timeout(LIMIT_MS)])
    let response: Response
    try {
      response = await fetch(this.#url + path, { method, headers: this.#headers, ...sent, signal: limit })
    } catch (error) {
      if (signal.aborted) throw error
      throw new ApiError(502, 'NO_WORKER', `no worker of Kafka Connect responds at ${this.#url}`)
    }
    const text = await responseText(response)
    const answer: unknown = text === '' ? null : JSON.parse(text)
    if (response.ok) return answer
    const { message = `the worker responds with ${response.status}` } = (answer ?? {}) as { message?: string }
    throw new ApiError(response.status === 404 ? 404 : 400, 'CONNECT_REFUSES', message)
  }
}
