/** Each caller gets a Kafka client with the caller's own credentials. So the broker's ACLs and quotas decide. */
import { createHash } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import type { Clock, Timer } from '@ottla/base'
import { type Kafka, KafkaError, type Producer } from '@ottla/client'
import { anyBroker } from '@ottla/client/internal'
import { MetadataRequestType } from '@ottla/protocol'
import { RegistryClient } from '@ottla/schema'
import { GatewayError } from './errors.ts'

export { gatewayError } from './errors.ts'

const MAX_CALLERS = 1000
/** A client that nobody has used for this time in ms is closed. */
const IDLE_MS = 5 * 60_000
const REGISTRY_MS = 60_000

/** A name with a password, or a token for OAUTHBEARER. */
export type Credentials = { readonly name: string; readonly password: string } | { readonly bearer: string }

/** Makes guessing passwords slow. It resolves to a symbol if too many attempts wait. */
interface Throttle {
  attempt<T>(
    name: string,
    host: string,
    compare: () => Promise<T>,
    isWrong: (result: T) => boolean,
  ): Promise<T | symbol>
}

export interface CallersOptions {
  /** Returns a new client. It gets null only if there is no `login`. */
  readonly connect: (credentials: Credentials | null) => Kafka
  /** null: the cluster has no authentication, and all callers share one client. */
  readonly login: Throttle | null
  readonly clock: Clock
  /** Credentials and rights that are in use are checked again after this time, in ms. */
  readonly checkMs: number
  /** Default 1000. */
  readonly maxCallers?: number
}

export class Caller {
  /** null if the gateway has no login. */
  readonly credentials: Credentials | null
  /** The same for the same user on each gateway, also after a change of the password. Each bearer token has its own. */
  readonly id: string
  readonly kafka: Kafka
  /** Each is called once, when the cluster no longer accepts the credentials, or when the gateway stops. */
  readonly onEnd: Set<(reason: GatewayError) => void> = new Set()
  /** The number of `hold` calls without a `release`. */
  holds = 0
  usedAtMs = 0
  /** Why the caller has ended. null until then. */
  reason: GatewayError | null = null
  #producer: Producer | null = null
  #registry: { readonly client: RegistryClient; readonly untilMs: number } | null = null

  constructor(credentials: Credentials | null, kafka: Kafka) {
    this.credentials = credentials
    this.id = idOf(credentials)
    this.kafka = kafka
  }

  /** null if the gateway knows no registry. A client keeps the rules of a subject, so it is replaced each minute. */
  get registry(): RegistryClient | null {
    const { options, world } = this.kafka.engine
    if (options.registry === undefined) return null
    const nowMs = world.clock.monotonic()
    if (this.#registry === null || nowMs > this.#registry.untilMs) {
      this.#registry = { client: new RegistryClient(options.registry), untilMs: nowMs + REGISTRY_MS }
    }
    return this.#registry.client
  }

  /** All requests of the caller share it. */
  get producer(): Producer {
    this.#producer ??= this.kafka.producer({ deliveryTimeoutMs: 30_000, bufferBytes: 16 * 1024 * 1024 })
    return this.#producer
  }

  /** The pool keeps the client open until `release`. */
  hold(): this {
    this.holds++
    return this
  }

  release(): void {
    this.holds--
    this.usedAtMs = this.kafka.engine.world.clock.monotonic()
  }

  [Symbol.dispose](): void {
    this.release()
  }
}

export class Callers {
  readonly #options: CallersOptions
  /** By the hash of the credentials. */
  readonly #pool = new Map<string, Caller>()
  readonly #closing = new Set<Promise<void>>()
  #timer: Timer
  #isClosed = false

  constructor(options: CallersOptions) {
    this.#options = options
    this.#timer = this.#checkLater()
  }

  get needsLogin(): boolean {
    return this.#options.login !== null
  }

  /**
   * Resolves to a caller that is held: call `release` after its use. `host` is the address of the sender. Without a
   * login, the credentials do not count. Rejects with GatewayError 401 for missing or wrong credentials, 429 after too
   * many wrong ones and 503 if the pool is full, or with a KafkaError if no broker responds.
   */
  async acquire(credentials: Credentials | null, host: string): Promise<Caller> {
    const { login, connect } = this.#options
    if (this.#isClosed) throw stopping()
    if (login === null) return (this.#pool.get('') ?? this.#add('', new Caller(null, connect(null)))).hold()
    if (credentials === null) throw new GatewayError(40_101, 'Log in with the credentials of a Kafka client')
    // A look into the pool compares the password too, so it waits for its turn like every other comparison.
    const find = async (): Promise<Caller | null> => {
      const key = keyOf(credentials)
      if (!this.#pool.has(key) && !(await this.#isAccepted(credentials))) return null
      if (this.#isClosed) throw stopping()
      return (this.#pool.get(key) ?? this.#add(key, new Caller(credentials, connect(credentials)))).hold()
    }
    const name = 'name' in credentials ? credentials.name : idOf(credentials)
    const caller = await login.attempt(name, host, find, (found) => found === null)
    if (caller === null) throw new GatewayError(40_101, 'The cluster does not accept these credentials')
    if (typeof caller === 'symbol') throw new GatewayError(429, 'Too many logins have failed. Try again in a minute')
    return caller
  }

  /**
   * Like `acquire`, for the credentials in a token. They are no guess, so they need not wait behind the wrong passwords
   * that strangers send for this user.
   */
  async acquireSealed(credentials: Credentials | null, host: string): Promise<Caller> {
    return this.#pool.get(keyOf(credentials))?.hold() ?? (await this.acquire(credentials, host))
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer.cancel()
    for (const key of this.#pool.keys()) this.#end(key, stopping())
    await Promise.all(this.#closing)
  }

  #add(key: string, caller: Caller): Caller {
    const { maxCallers = MAX_CALLERS } = this.#options
    if (this.#pool.size >= maxCallers) {
      const idle = [...this.#pool].filter(([, one]) => one.holds === 0).sort(([, a], [, b]) => a.usedAtMs - b.usedAtMs)
      const full = new GatewayError(503, `This server has ${maxCallers} users already. Use another one`)
      if (idle.length === 0) throw full
      this.#end(idle[0]![0], full)
    }
    this.#pool.set(key, caller)
    return caller
  }

  /** It needs a new connection, because a broker checks the credentials only when one begins. */
  async #isAccepted(credentials: Credentials): Promise<boolean> {
    await using kafka = this.#options.connect(credentials)
    const body = MetadataRequestType.create({ topics: [] })
    try {
      await kafka.engine.call(MetadataRequestType, body, anyBroker)
      return true
    } catch (error) {
      if (error instanceof KafkaError && REFUSALS.includes(error.code)) return false
      throw error
    }
  }

  #checkLater(): Timer {
    const { clock, checkMs } = this.#options
    return clock.schedule(checkMs, () => {
      this.#timer = this.#checkLater()
      for (const [key, caller] of this.#pool) void this.#check(key, caller)
    })
  }

  async #check(key: string, caller: Caller): Promise<void> {
    const { credentials, holds, usedAtMs, kafka } = caller
    if (holds === 0 && kafka.engine.world.clock.monotonic() - usedAtMs > IDLE_MS) return this.#end(key, stopping())
    // If no broker responds, the next check decides.
    if (credentials === null || (await this.#isAccepted(credentials).catch(() => true))) return
    if (this.#pool.get(key) === caller) {
      this.#end(key, new GatewayError(40_101, 'The cluster no longer accepts these credentials'))
    }
  }

  #end(key: string, reason: GatewayError): void {
    const caller = this.#pool.get(key)!
    this.#pool.delete(key)
    caller.reason = reason
    for (const end of caller.onEnd) end(reason)
    // Those who have sent records get the errors of the producer.
    const closing = caller.kafka.close().catch(() => {})
    this.#closing.add(closing)
    void closing.then(() => this.#closing.delete(closing))
  }
}

/** Throws GatewayError if the header has another form. */
export function credentialsOf({ headers: { authorization } }: IncomingMessage): Credentials | null {
  if (authorization === undefined) return null
  const [, scheme = '', value = ''] = /^(\w+) +(\S+)$/.exec(authorization) ?? []
  if (scheme.toLowerCase() === 'bearer') return { bearer: value }
  const text = scheme.toLowerCase() === 'basic' ? Buffer.from(value, 'base64').toString() : ''
  const colon = text.indexOf(':')
  if (colon > 0 && !text.includes('\0')) return { name: text.slice(0, colon), password: text.slice(colon + 1) }
  throw new GatewayError(40_101, 'Authorization must be Basic with a name and a password, or Bearer with a token')
}

const REFUSALS: readonly string[] = ['SASL_AUTHENTICATION_FAILED', 'UNSUPPORTED_SASL_MECHANISM']

function idOf(credentials: Credentials | null): string {
  if (credentials === null) return ''
  return 'name' in credentials ? `user ${credentials.name}` : `bearer ${hash(credentials.bearer)}`
}

function keyOf(credentials: Credentials | null): string {
  return hash(JSON.stringify(credentials))
}

function hash(text: string): string {
  return createHash('sha256').update(text).digest('base64url')
}

function stopping(): GatewayError {
  return new GatewayError(503, 'This server stops')
}
