import { type Clock, CpuQuotas, splitUrls, type Timer } from '@ottla/base'
import { Kafka, type KafkaOptions, type RegistryOptions, type SaslOptions } from '@ottla/client'
import type { AuditSink } from '@ottla/http'
import {
  type Authenticator,
  type Credentials,
  credentialsKey,
  LOGIN_LEASE_MS,
  LOGIN_RENEWAL_INTERVAL_MS,
  principalOf,
} from '@ottla/http/auth'
import { HttpError, Quota } from '@ottla/http/light'
import { Caller } from './caller.ts'
import { LoginQueue } from './login-queue.ts'
import { ping } from './probes.ts'

const MAX_CLIENTS = 1000
const IDLE_TIMEOUT_MS = 5 * 60_000
const RENEWAL_RETRY_MS = 2000
/** A gateway often serves a single principal, so it reserves little time for others. */
const CPU_SHARE = 0.9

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
  /** The schema registry. Unless its URL has credentials, it receives those of the caller. */
  readonly registry?: string | RegistryOptions | undefined
  /** Lends the registry's `authentication` and client certificate to authenticated callers. Default: false. */
  readonly shareRegistryLogin?: boolean | undefined
  readonly clock: Clock
  readonly revalidationIntervalMs?: number | undefined
  readonly maxClients?: number
  /** Called when credentials get a new client. */
  readonly onOpen?: (caller: Caller, address: string) => void
}

interface Lease {
  readonly caller: Caller
  renewal?: Timer
  expiry?: Timer
}

/**
 * Keeps one Kafka client per set of credentials, so that the broker applies each principal's ACLs and quotas. A client
 * is leased: it ends with its streams unless the cluster keeps confirming the credentials.
 */
export class ClientPool {
  /** How often the credentials of pooled clients are verified again. */
  readonly revalidationIntervalMs: number
  /** Every check of untrusted credentials at the cluster must pass through this queue. */
  readonly logins: LoginQueue
  readonly #cpuQuotas: CpuQuotas
  readonly #options: ClientPoolOptions
  readonly #leases = new Map<string, Lease>()
  readonly #closing = new Set<Promise<void>>()
  #isClosed = false

  constructor(options: ClientPoolOptions) {
    this.#options = options
    this.revalidationIntervalMs = options.revalidationIntervalMs ?? LOGIN_RENEWAL_INTERVAL_MS
    this.#cpuQuotas = new CpuQuotas(options.clock, CPU_SHARE)
    this.logins = new LoginQueue(options.clock)
  }

  /** The mechanism with which callers' passwords are checked, or null without authentication. */
  get passwordMechanism(): string | null {
    const { sasl } = this.#options.cluster
    return sasl === undefined ? null : saslOptions(sasl, { name: '', password: '' }).mechanism
  }

  /** Returns a client outside the pool. With null, it has the service's own credentials. */
  connect(credentials: Credentials | null): Kafka {
    const { cluster, registry: own, shareRegistryLogin = false } = this.#options
    const usesOwnLogin = credentials === null || shareRegistryLogin
    const registry = typeof own === 'object' && !usesOwnLogin ? registryForCallers(own) : own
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
   * through an Authenticator, which throttles guessing. Rejects with HttpError 429 or 503, or a KafkaError.
   */
  async acquire(credentials: Credentials, address: string): Promise<Caller | null> {
    const logIn = async (): Promise<Caller | null> => {
      const startedAtMs = this.#options.clock.monotonic()
      // Another request may have logged in while this one was queued.
      const pooled = this.acquireExisting(credentials)
      if (pooled !== null || !(await this.#isAccepted(credentials))) return pooled
      const caller = this.acquireExisting(credentials) ?? this.#add(credentials, startedAtMs)
      this.#options.onOpen?.(caller, address)
      return caller
    }
    return this.acquireExisting(credentials) ?? (await this.logins.run(credentials, address, logIn))
  }

  acquireExisting(credentials: Credentials | null): Caller | null {
    return this.#leases.get(credentialsKey(credentials))?.caller.hold() ?? null
  }

  /** Only for a cluster without authentication, where all callers share one client. */
  acquireAnonymous(): Caller {
    return this.acquireExisting(null) ?? this.#add(null, this.#options.clock.monotonic())
  }

  async close(): Promise<void> {
    this.#isClosed = true
    for (const key of this.#leases.keys()) this.#remove(key, shuttingDownError())
    await Promise.all(this.#closing)
  }

  #add(credentials: Credentials | null, verifiedAtMs: number): Caller {
    if (this.#isClosed) throw shuttingDownError()
    const principal = credentials === null ? '' : principalOf(credentials)
    this.#admit(principal)
    const lease = { caller: new Caller(credentials, this.connect(credentials), this.#cpuQuotas.of(principal)) }
    lease.caller.kafka.engine.cpu = lease.caller.cpu
    const key = credentialsKey(credentials)
    this.#leases.set(key, lease)
    this.#extend(key, lease, verifiedAtMs)
    return lease.caller.hold()
  }

  /** Idle clients count as free capacity. A full pool evicts one of them, preferably the principal's own. */
  #admit(principal: string): void {
    const { maxClients = MAX_CLIENTS } = this.#options
    const inUse = new Quota({ resource: 'logins in use', capacity: maxClients })
    const idle: Caller[] = []
    for (const { caller } of this.#leases.values()) {
      if (caller.references === 0) idle.push(caller)
      else inUse.charge(caller, 1)
    }
    inUse.check({ principal })
    if (this.#leases.size < maxClients) return
    idle.sort((a, b) => a.lastUsedAtMs - b.lastUsedAtMs)
    const evicted = idle.find((caller) => caller.principal === principal) ?? idle[0]!
    this.#remove(
      credentialsKey(evicted.credentials),
      new HttpError(503, "This session's connection was closed due to inactivity. Try again"),
    )
  }

  /** Needs a new connection, because a broker checks credentials only during the handshake. */
  async #isAccepted(credentials: Credentials): Promise<boolean> {
    await using kafka = this.connect(credentials)
    return await ping(kafka)
  }

  #extend(key: string, lease: Lease, verifiedAtMs: number): void {
    const { clock } = this.#options
    const after = (ms: number, task: () => void): Timer =>
      clock.schedule(Math.max(0, verifiedAtMs + ms - clock.monotonic()), task)
    lease.renewal = after(this.revalidationIntervalMs, () => void this.#renew(key, lease))
    if (lease.caller.credentials === null) return
    lease.expiry?.cancel()
    lease.expiry = after(LOGIN_LEASE_MS, () =>
      this.#remove(key, new HttpError(503, 'Could not reauthenticate with any broker for a minute. Try again')),
    )
  }

  async #renew(key: string, lease: Lease): Promise<void> {
    const { clock } = this.#options
    const { credentials, references, lastUsedAtMs, kafka } = lease.caller
    const unusedMs = kafka.engine.world.clock.monotonic() - lastUsedAtMs
    if (references === 0 && unusedMs > IDLE_TIMEOUT_MS) return this.#remove(key, shuttingDownError())
    const startedAtMs = clock.monotonic()
    const isAccepted = credentials === null || (await this.#isAccepted(credentials).catch(() => null))
    if (this.#leases.get(key) !== lease) return
    if (isAccepted === null) lease.renewal = clock.schedule(RENEWAL_RETRY_MS, () => void this.#renew(key, lease))
    else if (isAccepted) this.#extend(key, lease, startedAtMs)
    else this.#remove(key, new HttpError(401, 'The cluster no longer accepts these credentials'))
  }

  #remove(key: string, reason: HttpError): void {
    const { caller, renewal, expiry } = this.#leases.get(key)!
    this.#leases.delete(key)
    renewal?.cancel()
    expiry?.cancel()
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

/** Removes the service's identity, with which any caller could register schemas and delete subjects. */
export function registryForCallers(own: RegistryOptions): RegistryOptions {
  const { authentication: _, ...registry } = own
  if (registry.tls === undefined) return registry
  const { cert: _cert, key: _key, pfx: _pfx, ...tls } = registry.tls
  return { ...registry, tls }
}

export function registryOptions(registry: string | RegistryOptions, credentials: Credentials | null): RegistryOptions {
  const own = typeof registry === 'string' ? { url: registry } : registry
  if (credentials === null || own.authentication !== undefined) return own
  if (splitUrls(String(own.url)).some((url) => new URL(url).username !== '')) return own
  if ('bearer' in credentials) return { ...own, authentication: { token: credentials.bearer } }
  return { ...own, authentication: { username: credentials.name, password: credentials.password } }
}

function shuttingDownError(): HttpError {
  return new HttpError(503, 'This server is shutting down')
}
