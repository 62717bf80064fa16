/** Sends and retries the requests of the HTTP sink. */

import { createHash } from 'node:crypto'
import { responseText, type WebAddress, webAddress } from '@ottla/base'
import type { AwsSigner } from '@ottla/object-store/aws'
import type { SinkContext, SinkRecord } from '../../connector.ts'
import { ConfigError, DataError } from '../../errors.ts'
import { cappedTimeout, pause } from '../../timers.ts'
import { formats, signatureHeaders } from './formats.ts'
import type { HttpSinkConfig } from './sink-config.ts'

/** The bounds for a Retry-After delay. */
const MIN_BACKOFF_MS = 100
const MAX_BACKOFF_MS = 600_000
const UNAVAILABLE_STATUSES = new Set([408, 502, 503, 504])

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
  readonly #address: WebAddress
  readonly #headers: Readonly<Record<string, string>>
  readonly #context: EndpointContext
  /** The `performance.now()` time until which the server has asked us to back off. */
  #busyUntil = 0
  #awsSigner: AwsSigner | null = null

  constructor(config: HttpSinkConfig, context: EndpointContext) {
    this.#config = config
    this.#context = context
    this.#address = webAddress(config['http.url'])
    const authorization = config['http.headers.authorization'] ?? this.#address.authorization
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
    for (let retriesLeft = this.#config['max.retries']; ; ) {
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
        const isCounted = !(error instanceof UnavailableError)
        if (isFinal || (isCounted && retriesLeft-- <= 0) || signal.aborted) throw error
        this.#context.reportRetry((error as Error).message)
        await pause(Math.max(this.#config['retry.backoff.ms'], isCounted ? 0 : MIN_BACKOFF_MS), signal)
      }
    }
  }

  /** Returns false if the server is busy, which does not count as a failed attempt. */
  async #post(headers: Record<string, string>, body: string | Buffer, signal: AbortSignal): Promise<boolean> {
    const { host } = this.#address
    const response = await this.#fetch(await this.#signForAws(headers, body), body, signal)
    const { status } = response
    // Lambda responds with 200 even if the function threw.
    if (response.headers.has('x-amz-function-error')) {
      throw new RecordRejectedError(`the function at ${host} has failed`)
    }
    if (response.ok) return true
    const message = `${host} responded with ${status}`
    const retryAfter = response.headers.get('retry-after')
    if (status === 429 || (status === 503 && retryAfter !== null)) {
      const ms = parseRetryAfter(retryAfter, Date.now()) ?? this.#config['retry.backoff.ms']
      const until = performance.now() + Math.min(MAX_BACKOFF_MS, Math.max(MIN_BACKOFF_MS, ms))
      this.#busyUntil = Math.max(this.#busyUntil, until)
      this.#context.reportRetry(message)
      return false
    }
    if (status < 400) throw new ConfigError(`${message}. The sink follows no redirect: put the new address in http.url`)
    const isRecordError = this.#config['http.record.errors'].includes(String(status))
    if (isRecordError) throw new RecordRejectedError(message, status === 413)
    throw UNAVAILABLE_STATUSES.has(status) ? new UnavailableError(message) : new Error(message)
  }

  async #signForAws(given: Record<string, string>, body: string | Buffer): Promise<Record<string, string>> {
    const region = this.#config['aws.lambda.region']
    if (region === null) return given
    this.#awsSigner ??= (await import('@ottla/object-store/aws')).awsSigner({
      accessKeyId: this.#config['aws.access.key.id'] ?? undefined,
      secretAccessKey: this.#config['aws.secret.access.key'] ?? undefined,
    })
    const headers = { ...given, 'x-amz-content-sha256': createHash('sha256').update(body).digest('hex') }
    return await this.#awsSigner({ method: 'POST', url: this.#address.url, region, service: 'lambda', headers })
  }

  async #fetch(headers: Record<string, string>, body: string | Buffer, signal: AbortSignal): Promise<Response> {
    const seconds = this.#config['http.timeout']
    const timeout = AbortSignal.timeout(cappedTimeout(seconds * 1000))
    try {
      // A redirect could point into the worker's network, and a 301 or 302 would drop the body.
      const options = { method: 'POST', headers, body, redirect: 'manual' } as const
      const response = await fetch(this.#address.url, { ...options, signal: AbortSignal.any([signal, timeout]) })
      // Draining the response frees the connection for reuse.
      await responseText(response)
      return response
    } catch (error) {
      // Network errors have a cause. Others, such as an invalid header, would fail again.
      const { cause } = error as { readonly cause?: NodeJS.ErrnoException }
      if (cause instanceof Error) {
        throw new UnavailableError(`${this.#address.host} cannot be reached: ${cause.message || cause.code}`, { cause })
      }
      if (!timeout.aborted) throw error
      const message = `${this.#address.host} did not respond within ${seconds} s (http.timeout)`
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
