import type { Clock } from '@ottla/base'
import { type Kafka, KafkaError } from '@ottla/client'
import { anyBroker, type CallOptions } from '@ottla/client/internal'
import { MetadataRequestType } from '@ottla/protocol'

const REJECTED_CREDENTIALS: readonly string[] = ['SASL_AUTHENTICATION_FAILED', 'UNSUPPORTED_SASL_MECHANISM']
/** An attempt that times out closes its connection, so probes use their own. The total allows for another broker. */
const PROBE_OPTIONS = { lane: 'readiness', timeoutMs: 1000, totalTimeoutMs: 2500 }
/** `/readyz` needs no authentication, so its callers must not control the load on the brokers. */
const RESULT_TTL_MS = 1000

/** Resolves to null if the request fails because the broker rejects the client's credentials. */
export async function unlessRejected<T>(request: Promise<T>): Promise<T | null> {
  try {
    return await request
  } catch (error) {
    if (error instanceof KafkaError && REJECTED_CREDENTIALS.includes(error.code)) return null
    throw error
  }
}

/** Resolves to whether a broker accepts the client's credentials. Rejects if no broker responds. */
export async function ping({ engine }: Kafka, options: CallOptions<unknown> = {}): Promise<boolean> {
  const request = MetadataRequestType.create({ topics: [] })
  return (await unlessRejected(engine.call(MetadataRequestType, request, anyBroker, options))) !== null
}

/** Tests on demand whether a service reaches its cluster. */
export class ReadinessProbe {
  readonly #kafka: Kafka
  readonly #clock: Clock
  #result: Promise<string | null> | null = null
  #expiresAtMs = 0

  constructor(kafka: Kafka, clock: Clock) {
    this.#clock = clock
    this.#kafka = kafka
  }

  /**
   * Resolves to null if a broker responds, and otherwise to the reason. A rejected login counts as a response, because
   * a service that acts as its callers keeps working without credentials of its own.
   */
  readonly notReady = (): Promise<string | null> => {
    const clock = this.#clock
    if (this.#result !== null && clock.monotonic() < this.#expiresAtMs) return this.#result
    this.#expiresAtMs = Infinity
    this.#result = ping(this.#kafka, PROBE_OPTIONS)
      .then(() => null)
      .catch(() => 'no broker is reachable')
      .finally(() => (this.#expiresAtMs = clock.monotonic() + RESULT_TTL_MS))
    return this.#result
  }
}
