import { type Clock, CpuQuota, type Logger, type Random } from '@ottla/base'
import type { Kafka, Producer } from '@ottla/client'
import { type Credentials, loginNameOf, principalOf } from '@ottla/http/auth'
import type { HttpError } from '@ottla/http/light'
import { ResponseBudget } from '@ottla/net'
import { RegistryClient } from '@ottla/schema'

const REGISTRY_TTL_MS = 60_000
/** Half of it fits the largest response. */
const RESPONSE_BUDGET_BYTES = 256 * 1024 * 1024

/** All logins of a principal share one CPU quota. */
const responseBudgets = new WeakMap<CpuQuota, ResponseBudget>()

/** The Kafka client, producer and registry client that all requests with the same credentials share. */
export class Caller {
  /** null without authentication. */
  readonly credentials: Credentials | null
  /** For quotas and audit events. Empty without authentication. */
  readonly principal: string
  /** The principal as it is stored in SQL commands and hashed into idempotency keys. This format must not change. */
  readonly id: string
  readonly kafka: Kafka
  /** Shared with the client, so that it follows the clock of a test cluster. */
  readonly clock: Clock
  readonly logger: Logger
  readonly random: Random
  /** The principal's share of the event loop. Work on records and request bodies runs through it. */
  readonly cpu: CpuQuota
  /** The principal's memory for fetch responses in transit and in the buffers of consumers. */
  readonly responseBudget: ResponseBudget
  /** Called once, when the cluster rejects the credentials, their lease expires, or the service stops. */
  readonly onEnd: Set<(reason: HttpError) => void> = new Set()
  /** The number of `hold` calls without a `release`. */
  references = 0
  lastUsedAtMs = 0
  /** null while the caller is usable. */
  endReason: HttpError | null = null
  #producer: Producer | null = null
  #registry: { readonly client: RegistryClient; readonly untilMs: number } | null = null

  constructor(credentials: Credentials | null, kafka: Kafka, cpu?: CpuQuota) {
    const { clock, logger, random } = kafka.engine.world
    this.clock = clock
    this.logger = logger
    this.random = random
    this.cpu = cpu ?? new CpuQuota(clock, Infinity)
    this.responseBudget = responseBudgets.get(this.cpu) ?? new ResponseBudget(RESPONSE_BUDGET_BYTES)
    responseBudgets.set(this.cpu, this.responseBudget)
    this.credentials = credentials
    this.principal = credentials === null ? '' : principalOf(credentials)
    const loginName = credentials === null ? '' : loginNameOf(credentials)
    this.id = loginName.replace(/^(\w+):/, (_, type: string) => `${type.toLowerCase()} `)
    this.kafka = kafka
  }

  /** null if no registry is configured. A client caches the rules of subjects, so it is replaced every minute. */
  get registry(): RegistryClient | null {
    const { options } = this.kafka.engine
    if (options.registry === undefined) return null
    const nowMs = this.clock.monotonic()
    if (this.#registry === null || nowMs > this.#registry.untilMs) {
      this.#registry = { client: new RegistryClient(options.registry), untilMs: nowMs + REGISTRY_TTL_MS }
    }
    return this.#registry.client
  }

  get producer(): Producer {
    this.#producer ??= this.kafka.producer({ deliveryTimeoutMs: 30_000, bufferBytes: 16 * 1024 * 1024 })
    return this.#producer
  }

  /** The pool keeps the client open until `release`. */
  hold(): this {
    this.references++
    return this
  }

  release(): void {
    this.references--
    this.lastUsedAtMs = this.clock.monotonic()
  }

  [Symbol.dispose](): void {
    this.release()
  }
}
