/** Sends and retries the requests of the HTTP sink. */

import { createHash } from 'node:crypto'
import { ObjectStoreError } from '@ottla/base'
import { HttpClient, HttpClientError, type HttpResponse, isTransientStatus } from '@ottla/http-client'
import type { AwsSigner } from '@ottla/object-store/aws'
import type { SinkContext, SinkRecord } from '../../connector.ts'
import { ConfigError, DataError } from '../../errors.ts'
import { pause } from '../../timers.ts'
import { formats, signatureHeaders } from './formats.ts'
import type { HttpSinkConfig } from './sink-config.ts'

/** The bounds for a Retry-After delay. */
const MIN_BACKOFF_MS = 100
const MAX_BACKOFF_MS = 600_000

/** A failure attributed to a record in the request. */
export class RecordRejectedError extends DataError {
  readonly isTooLarge: boolean

  constructor(message: string, isTooLarge = false) {
    super(message)
    this.isTooLarge = isTooLarge
  }
}

/** The server cannot be reached, or says that it is temporarily unavailable. */
class UnavailableError extends Error {}

type EndpointContext = Pick<SinkContext<never>, 'reportRetry' | 'throwIfStale'>

export class Endpoint {
  readonly #config: HttpSinkConfig
  readonly #http: HttpClient
  readonly #headers: Readonly<Record<string, string>>
  readonly #context: EndpointContext
  /** The `performance.now()` time until which the server has asked us to back off. */
  #busyUntil = 0
  #awsSigner: AwsSigner | null = null

  constructor(config: HttpSinkConfig, context: EndpointContext) {
    this.#config = config
    this.#context = context
    this.#http = new HttpClient({ timeoutMs: config['http.timeout'] * 1000, redirect: 'manual' })
    const authorization = config['http.headers.authorization']
    this.#headers = {
      ...(authorization === null ? {} : { authorization }),
      ...Object.fromEntries(config['http.headers.additional'].map(parseHeader)),
    }
  }

  /**
   * Resolves when the server has accepted the records. Rejects with a DataError if a record caused the failure, which
   * is retried only with `retriesRefused`.
   */
  async send(records: readonly SinkRecord[], retriesRefused: boolean, signal: AbortSignal): Promise<void> {
    const { headers, body } = formats[this.#config['http.format']]!(records, this.#config)
    const secret = this.#config['http.webhook.secret']
    for (let retriesLeft = this.#config['max.retries']; ;) {
      while (performance.now() < this.#busyUntil && !signal.aborted) {
        await pause(this.#busyUntil - performance.now(), signal)
      }
      signal.throwIfAborted()
      this.#context.throwIfStale?.()
      const signature = secret === null ? {} : signatureHeaders(secret, records, body, Date.now())
      try {
        if (await this.#post({ ...headers, ...this.#headers, ...signature }, body, signal)) return
      } catch (error) {
        const isFinal =
          error instanceof RecordRejectedError ? error.isTooLarge || !retriesRefused : error instanceof ConfigError
        const isCounted = !(error instanceof UnavailableError || (error instanceof ObjectStoreError && error.retriable))
        if (isFinal || (isCounted && retriesLeft-- <= 0) || signal.aborted) throw error
        this.#context.reportRetry((error as Error).message)
        await pause(Math.max(this.#config['retry.backoff.ms'], isCounted ? 0 : MIN_BACKOFF_MS), signal)
      }
    }
  }

  /** Returns false if the server is busy, which does not count as a failed attempt. */
  async #post(headers: Record<string, string>, body: string | Buffer, signal: AbortSignal): Promise<boolean> {
    const response = await this.#request(await this.#signForAws(headers, body), body, signal)
    const { host, status } = response
    // Lambda responds with 200 even if the function threw.
    if ('x-amz-function-error' in response.headers) {
      throw new RecordRejectedError(`the Lambda function at ${host} failed`)
    }
    if (response.ok) return true
    const message = `${host} responded with ${status}`
    const retryAfter = response.headers['retry-after'] ?? null
    if (status === 429 || (status === 503 && retryAfter !== null)) {
      const ms = parseRetryAfter(retryAfter, Date.now()) ?? this.#config['retry.backoff.ms']
      const until = performance.now() + Math.min(MAX_BACKOFF_MS, Math.max(MIN_BACKOFF_MS, ms))
      this.#busyUntil = Math.max(this.#busyUntil, until)
      this.#context.reportRetry(message)
      return false
    }
    if (status < 400) {
      throw new ConfigError(`${message}. The sink does not follow redirects: put the new address in http.url`)
    }
    const isRecordError = this.#config['http.record.errors'].includes(String(status))
    if (isRecordError) throw new RecordRejectedError(message, status === 413)
    throw isTransientStatus(status) ? new UnavailableError(message) : new Error(message)
  }

  async #signForAws(given: Record<string, string>, body: string | Buffer): Promise<Record<string, string>> {
    const region = this.#config['aws.lambda.region']
    if (region === null) return given
    this.#awsSigner ??= (await import('@ottla/object-store/aws')).awsSigner({
      accessKeyId: this.#config['aws.access.key.id'] ?? undefined,
      secretAccessKey: this.#config['aws.secret.access.key'] ?? undefined,
    })
    const headers = { ...given, 'x-amz-content-sha256': createHash('sha256').update(body).digest('hex') }
    return await this.#awsSigner({ method: 'POST', url: this.#config['http.url'], region, service: 'lambda', headers })
  }

  async #request(headers: Record<string, string>, body: string | Buffer, signal: AbortSignal): Promise<HttpResponse> {
    const { 'http.url': url, 'http.timeout': seconds } = this.#config
    try {
      return await this.#http.send({ url, method: 'POST', headers, body, signal })
    } catch (error) {
      if (!(error instanceof HttpClientError)) throw error
      // These would fail again, so they must not be retried without limit.
      if (error.code === 'INVALID_REQUEST' || error.code === 'RESPONSE_TOO_LARGE') throw error
      const { host } = new URL(url)
      if (error.code !== 'TIMED_OUT') throw new UnavailableError(`${host} cannot be reached: ${error.reason}`)
      const message = `${host} did not respond within ${seconds} s (http.timeout)`
      throw this.#config['http.record.errors'].includes('timeout')
        ? new RecordRejectedError(message)
        : new UnavailableError(message)
    }
  }
}

/** Parses Retry-After, in seconds or as a date, to milliseconds. Returns null if it is missing or invalid. */
export function parseRetryAfter(retryAfter: string | null, nowMs: number): number | null {
  if (retryAfter === null) return null
  if (/^\d+$/.test(retryAfter)) return Number(retryAfter) * 1000
  const date = retryAfter.endsWith('GMT') ? Date.parse(retryAfter) : Number.NaN
  return Number.isNaN(date) ? null : date - nowMs
}

function parseHeader(line: string): [string, string] {
  const at = line.indexOf(':')
  return [line.slice(0, at).toLowerCase(), line.slice(at + 1).trim()]
}
