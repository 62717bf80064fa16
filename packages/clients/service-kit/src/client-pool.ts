import type { Clock, Timer } from '@ottla/base'
import { Kafka, type KafkaOptions, type RegistryOptions, type SaslOptions } from '@ottla/client'
import type { AuditSink } from '@ottla/http'
import { type Authenticator, type Credentials, credentialsKey } from '@ottla/http/auth'
import { HttpError } from '@ottla/http/light'
import { Caller } from './caller.ts'
import { ping } from './probes.ts'

const MAX_CLIENTS = 1000
const IDLE_TIMEOUT_MS = 5 * 60_000
const REVALIDATION_INTERVAL_MS = 30_000

/** What the host provides to a service that acts with the credentials of each caller. */
export interface ImpersonationOptions {
  readonly clients: ClientPool
  /** Its callers are held: release them after use. */
  readonly authenticator: Authenticator<Caller>
  readonly audit: AuditSink | null
  readonly clock: Clock
  /** See `ReadinessProbe`. */
  readonly notReady: () => Promise<string | null>
  /** Ends all callers. The service calls it when it stops. */
  readonly close: () => Promise<void>
}

interface ClientPoolOptions {
  /** A caller's credentials replace `sasl`. */
  readonly cluster: KafkaOptions
  /** The URL of the schema registry. Unless it contains credentials, the registry receives those of the caller. */
  readonly registry?: string | undefined
  readonly clock: Clock
  readonly revalidationIntervalMs?: number | undefined
  readonly maxClients?: number
  /** Called when credentials get a new client. */
  readonly onOpen?: (caller: Caller, address: string) => void
}

/** Keeps one Kafka client per set of credentials, so that the broker applies each principal's ACLs and quotas. */
export class ClientPool {
  /** How often the credentials of pooled clients are verified again. */
  readonly revalidationIntervalMs: number
  readonly #options: ClientPoolOptions
  readonly #callers = new Map<string, Caller>()
  readonly #closing = new Set<Promise<void>>()
  #timer: Timer | null = null
  #isClosed = false

  constructor(options: ClientPoolOptions) {
    this.#options = options
    this.revalidationIntervalMs = options.revalidationIntervalMs ?? REVALIDATION_INTERVAL_MS
  }

  /** Returns a client outside the pool. With null, it has the service's own credentials. */
  connect(credentials: Credentials | null): Kafka {
    const { cluster, registry } = this.#options
    return new Kafka({
      ...cluster,
      callTimeoutMs: 15_000,
      missingTopicTimeoutMs: 0,
      ...(credentials !== null && { sasl: saslOptions(cluster.sasl!, credentials) }),
      registry: registry === undefined ? undefined : registryOptions(registry, credentials),
    })
  }

  /**
   * Resolves to a held caller, or to null if the cluster rejects the credentials. Untrusted credentials must come
   * through an Authenticator, which throttles guessing. Rejects with HttpError 503 or a KafkaError.
   */
  async acquire(credentials: Credentials, address: string): Promise<Caller | null> {
    const pooled = this.acquireExisting(credentials)
    if (pooled !== null || !(await this.#isAccepted(credentials))) return pooled
    const caller = this.acquireExisting(credentials) ?? this.#add(credentials)
    this.#options.onOpen?.(caller, address)
    return caller
  }

  acquireExisting(credentials: Credentials | null): Caller | null {
    return this.#callers.get(credentialsKey(credentials))?.hold() ?? null
  }

  /** Only for a cluster without authentication, where all callers share one client. */
  acquireAnonymous(): Caller {
    return this.acquireExisting(null) ?? this.#add(null)
  }

  async close(): Promise<void> {
    this.#isClosed = true
    this.#timer?.cancel()
    for (const key of this.#callers.keys()) this.#remove(key, shuttingDown())
    await Promise.all(this.#closing)
  }

  #add(credentials: Credentials | null): Caller {
    if (this.#isClosed) throw shuttingDown()
    const { maxClients = MAX_CLIENTS } = this.#options
    if (this.#callers.size >= maxClients) {
      const idle = [...this.#callers].filter(([, { references }]) => references === 0)
      const [oldest] = idle.sort(([, a], [, b]) => a.lastUsedAtMs - b.lastUsedAtMs)
      const full = new HttpError(503, `This server has reached its limit of ${maxClients} users. Use another server`)
      if (oldest === undefined) throw full
      this.#remove(oldest[0], full)
    }
    const caller = new Caller(credentials, this.connect(credentials))
    this.#callers.set(credentialsKey(credentials), caller)
    this.#timer ??= this.#scheduleRevalidation()
    return caller.hold()
  }

  /** Needs a new connection, because a broker checks credentials only during the handshake. */
  async #isAccepted(credentials: Credentials): Promise<boolean> {
    await using kafka = this.connect(credentials)
    return await ping(kafka)
  }

  #scheduleRevalidation(): Timer {
    return this.#options.clock.schedule(this.revalidationIntervalMs, () => {
      this.#timer = this.#scheduleRevalidation()
      for (const [key, caller] of this.#callers) void this.#revalidate(key, caller)
    })
  }

  async #revalidate(key: string, caller: Caller): Promise<void> {
    const { credentials, references, lastUsedAtMs, kafka } = caller
    const unusedMs = kafka.engine.world.clock.monotonic() - lastUsedAtMs
    if (references === 0 && unusedMs > IDLE_TIMEOUT_MS) return this.#remove(key, shuttingDown())
    // If no broker responds, the next revalidation decides.
    if (credentials === null || (await this.#isAccepted(credentials).catch(() => true))) return
    if (this.#callers.get(key) !== caller) return
    this.#remove(key, new HttpError(401, 'The cluster no longer accepts these credentials'))
  }

  #remove(key: string, reason: HttpError): void {
    const caller = this.#callers.get(key)!
    this.#callers.delete(key)
    caller.endReason = reason
    for (const listener of caller.onEnd) listener(reason)
    // The producer reports its errors to the requests that sent the records.
    const closing = caller.kafka.close().catch(() => {})
    this.#closing.add(closing)
    void closing.then(() => this.#closing.delete(closing))
  }
}

function saslOptions(own: SaslOptions, credentials: Credentials): SaslOptions {
  if ('bearer' in credentials) return { mechanism: 'oauthbearer', token: () => ({ value: credentials.bearer }) }
  const mechanism = 'password' in own ? own.mechanism : 'plain'
  return { mechanism, username: credentials.name, password: credentials.password }
}

export function registryOptions(url: string, credentials: Credentials | null): RegistryOptions {
  if (credentials === null || new URL(url).username !== '') return { url }
  if ('bearer' in credentials) return { url, authentication: { token: credentials.bearer } }
  return { url, authentication: { username: credentials.name, password: credentials.password } }
}

function shuttingDown(): HttpError {
  return new HttpError(503, 'This server is shutting down')
}
