/**
 * One request with its caller. It uses Node's request and response itself: a GET of Confluent's API can have a body,
 * and the streams of `Request` and `Response` take longer than the rest of a produce.
 */
import { isUtf8 } from 'node:buffer'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { type Clock, Decimal, hasMoreJsonValues, mayLoseDigits, parseJson } from '@ottla/base'
import { checked } from '@ottla/http'
import type * as v from 'valibot'
import type { Caller } from '../callers.ts'
import { GatewayError } from '../errors.ts'
import type { Meters } from '../meters.ts'
import { type Holder, Pool } from '../pool.ts'
import { fingerprintOf, type Outgoing, type Written, write } from '../records/write.ts'
import { type Grant, TokenProducers } from '../tokens.ts'

export const MAX_BODY_BYTES: number = 8 * 1024 * 1024
export const MAX_VALUES = 250_000
const BODY_TIMEOUT_MS = 30_000
/** The memory for the bodies of all open requests and responses. */
const MAX_HELD_BYTES = 128 * 1024 * 1024
/** As many as the port has connections. */
const MAX_REQUESTS = 20_000
const REQUESTS_OF_TOKEN = 100
/** The digits of all numbers may be so many times the size of their body. */
const MAX_GROWTH = 4
const MAX_ENCODED_BYTES = 2 * MAX_BODY_BYTES
const SMALL_BYTES = 16 * 1024
const MAX_IDEMPOTENCY_KEY = 255
const NO_BODY = Buffer.alloc(0)

/** What all requests of a gateway share. */
export class Shared {
  readonly requests: Pool = new Pool('open requests and streams', MAX_REQUESTS, REQUESTS_OF_TOKEN)
  readonly bytes: Pool = new Pool('bytes in open requests and responses', MAX_HELD_BYTES, 2 * MAX_BODY_BYTES)
  readonly tokenProducers: TokenProducers = new TokenProducers()
  readonly meters: Meters

  constructor(meters: Meters) {
    this.meters = meters
  }
}

type Facts = Pick<Exchange, 'incoming' | 'outgoing' | 'caller' | 'grant' | 'params' | 'query' | 'clock' | 'shared'>

export class Exchange {
  readonly incoming: IncomingMessage
  readonly outgoing: ServerResponse
  readonly caller: Caller
  /** null if the request has no token. */
  readonly grant: Grant | null
  readonly params: Readonly<Record<string, string>>
  readonly query: URLSearchParams
  readonly clock: Clock
  readonly shared: Shared
  readonly #holder: Holder
  #hasWritten = false
  #held = 0
  #encoded = 0
  #body: Buffer = NO_BODY

  /** Throws GatewayError 429 or 503 if too many requests are open. */
  constructor(facts: Facts) {
    this.incoming = facts.incoming
    this.outgoing = facts.outgoing
    this.caller = facts.caller
    this.grant = facts.grant
    this.params = facts.params
    this.query = facts.query
    this.clock = facts.clock
    this.shared = facts.shared
    this.#holder = { user: facts.caller.id, token: facts.grant?.id }
    if (!this.isGone) countUntilClosed(facts.outgoing, facts.shared.requests, this.#holder)
  }

  get isGone(): boolean {
    return this.outgoing.destroyed
  }

  /** Counts bytes of this request until it ends. A negative number gives them back. Throws like `Pool.take`. */
  hold(bytes: number): void {
    this.shared.bytes.take(this.#holder, bytes)
    this.#held += bytes
  }

  /** The defaults of a schema can make records much larger than their body. Throws GatewayError. */
  holdRecord({ key, value }: Outgoing): void {
    this.#encoded += (key?.length ?? 0) + (value?.length ?? 0)
    if (this.#encoded > MAX_ENCODED_BYTES) {
      throw new GatewayError(413, `The encoded records have more than ${MAX_ENCODED_BYTES} bytes. Send fewer at once`)
    }
    if (this.#encoded > this.#held) this.hold(this.#encoded - this.#held)
  }

  [Symbol.dispose](): void {
    this.shared.bytes.give(this.#holder, this.#held)
    this.caller.release()
  }

  /** A large response counts until it has left, and must leave in time. Throws like `Pool.take`. */
  respond(status: number, type: string, json: string): void {
    const { outgoing, shared } = this
    const size = Buffer.byteLength(json)
    if (size > SMALL_BYTES && !this.isGone) {
      // After a refusal, the caller would write the same records again.
      if (!this.#hasWritten) shared.bytes.check(this.#holder, size)
      shared.bytes.force(this.#holder, size)
      const timer = this.clock.schedule(BODY_TIMEOUT_MS, () => outgoing.destroy())
      outgoing.once('close', () => {
        timer.cancel()
        shared.bytes.give(this.#holder, size)
      })
    }
    outgoing.writeHead(status, { 'content-type': type, 'content-length': size, ...SAFE_HEADERS }).end(json)
  }

  /** An empty body is `{}`. `code` is for JSON with wrong fields. Rejects with GatewayError. */
  async json<T>(schema: v.GenericSchema<unknown, T>, code = 422): Promise<T> {
    this.#body = await this.#read()
    const value = this.#body.length === 0 ? {} : jsonOf(this.#body)
    return checked(schema, value, (message) => new GatewayError(code, message))
  }

  /** Like `write` for the topic in the path. */
  async write(records: readonly Outgoing[], fingerprint: Buffer | null): Promise<Written[]> {
    const { caller, grant, topic, shared, clock } = this
    const onProducers = (count: number): void => {
      if (grant !== null) shared.tokenProducers.take(grant, count, clock.now())
    }
    const results = await write(caller, topic, records, fingerprint, onProducers)
    this.#hasWritten = true
    shared.meters.written.mark(results.filter((one) => !(one instanceof GatewayError)).length)
    return results
  }

  /** null without `Idempotency-Key`. By default, it is for the body that `json` has read. */
  fingerprint(body: Buffer = this.#body, index = 0): Buffer | null {
    const { headers } = this.incoming
    const key = headers['idempotency-key'] as string | undefined
    if (key === undefined) return null
    if (key === '' || key.length > MAX_IDEMPOTENCY_KEY) {
      throw new GatewayError(400, `Idempotency-Key must have 1 to ${MAX_IDEMPOTENCY_KEY} characters`)
    }
    // Another format makes other records of the same body.
    const formats = [
      this.query.get('keyFormat'),
      this.query.get('valueFormat'),
      /vnd\.kafka\.\w+/.exec(headers['content-type'] ?? '')?.[0],
    ]
    return fingerprintOf(this.caller, key, JSON.stringify([this.params, index, formats]), body)
  }

  /** A parameter of the query. Throws GatewayError 400. */
  integer(name: string, fallback: number, [min, max]: readonly [number, number]): number {
    const text = this.query.get(name)
    if (text === null) return fallback
    if (/^-?\d{1,16}$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text)
    throw new GatewayError(400, `\`${name}\` must be an integer from ${min} to ${max}`)
  }

  /** The partition in the path. Throws GatewayError 404. */
  get partition(): number {
    const text = this.params['partition']!
    if (/^\d{1,9}$/.test(text)) return Number(text)
    throw new GatewayError(404, 'The partition must be a number')
  }

  /** The topic in the path. Throws GatewayError 404. */
  get topic(): string {
    return topicName(this.params['topic']!)
  }

  #read(): Promise<Buffer> {
    const { incoming } = this
    return new Promise((resolve, reject) => {
      const chunks: Buffer[] = []
      let size = 0
      const timer = this.clock.schedule(BODY_TIMEOUT_MS, () => fail(new GatewayError(408, 'The body is too slow')))
      const fail = (error: unknown): void => {
        timer.cancel()
        incoming.off('data', onData).off('end', onEnd).off('close', onClose)
        reject(error as Error)
      }
      const onData = (chunk: Buffer): void => {
        size += chunk.length
        try {
          if (size > MAX_BODY_BYTES) throw tooLarge()
          this.hold(chunk.length)
          chunks.push(chunk)
        } catch (error) {
          fail(error)
        }
      }
      const onClose = (): void => fail(new GatewayError(400, 'The body is incomplete'))
      const onEnd = (): void => {
        timer.cancel()
        incoming.off('close', onClose)
        resolve(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks))
      }
      if (incoming.destroyed) onClose()
      else incoming.on('data', onData).on('end', onEnd).on('close', onClose)
    })
  }
}

/** It is no method, so that an open stream does not keep its Exchange. */
function countUntilClosed(outgoing: ServerResponse, requests: Pool, holder: Holder): void {
  requests.take(holder)
  outgoing.on('close', () => requests.give(holder))
}

export function tooLarge(): GatewayError {
  return new GatewayError(413, `The request has more than ${MAX_BODY_BYTES} bytes`)
}

/** Numbers keep all their digits. Throws GatewayError. */
export function jsonOf(bytes: Buffer): unknown {
  if (hasMoreJsonValues(bytes, MAX_VALUES)) {
    throw new GatewayError(413, `The request has more than ${MAX_VALUES} JSON values`)
  }
  if (!isUtf8(bytes)) throw new GatewayError(400, 'The body is not JSON, because it is not UTF-8')
  const text = bytes.toString()
  let value: unknown
  try {
    value = parseJson(text)
  } catch (error) {
    throw new GatewayError(400, error instanceof RangeError ? `In the body, ${error.message}` : 'The body is not JSON')
  }
  if (mayLoseDigits(text) && scalesIn(value) > MAX_GROWTH * bytes.length + 4096) {
    throw new GatewayError(413, 'The numbers of the request have too large exponents. Send them as strings')
  }
  return value
}

/** A Decimal is written without its exponent. So 1e-999 gets a thousand digits. */
function scalesIn(whole: unknown): number {
  let sum = 0
  for (const left = [whole]; left.length > 0; ) {
    const value = left.pop()
    if (value instanceof Decimal) sum += Math.abs(value.scale)
    else if (typeof value === 'object' && value !== null) for (const one of Object.values(value)) left.push(one)
  }
  return sum
}

export const TOPIC_NAME: RegExp = /^[\w.-]{1,249}$/

/** Throws GatewayError 404. */
export function topicName(text: string): string {
  if (TOPIC_NAME.test(text)) return text
  throw new GatewayError(40_401, 'The name of a topic has 1 to 249 letters, digits, dots, hyphens and underscores')
}

/** Resolves when the client has taken what was written, or has gone. */
export function drained(outgoing: ServerResponse): Promise<void> {
  if (outgoing.destroyed || !outgoing.writableNeedDrain) return Promise.resolve()
  return new Promise((resolve) => {
    const done = (): void => {
      outgoing.off('drain', done).off('close', done)
      resolve()
    }
    outgoing.on('drain', done).on('close', done)
  })
}

export const SAFE_HEADERS: Readonly<Record<string, string>> = {
  'cache-control': 'no-store',
  'x-content-type-options': 'nosniff',
}
