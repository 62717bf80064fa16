import { formatAddress } from '@ottla/base'
import { MetadataRequestType } from '@ottla/protocol'
import type { Deadline } from './engine/deadline.ts'
import { broker } from './engine/destination.ts'
import type { Engine } from './engine/engine.ts'
import type { BrokerInfo } from './engine/metadata.ts'

/** The result of `Kafka.health`. It can be serialized as JSON. */
export interface Health {
  /**
   * - `up`: every broker responds, and no consumer has a problem.
   * - `degraded`: some brokers do not respond, or a consumer is `joining` or `stalled`. The client keeps trying.
   * - `down`: no broker responds, a consumer has `failed`, or the client is closed.
   */
  readonly status: 'up' | 'degraded' | 'down'
  /** Why the status is not `up`. Otherwise null. */
  readonly reason: string | null
  /** Empty until the client has reached the cluster once. */
  readonly brokers: readonly BrokerHealth[]
  /** The consumers and share consumers that are not closed. */
  readonly consumers: readonly ConsumerHealth[]
}

export interface BrokerHealth {
  readonly id: number
  /** `host:port` */
  readonly address: string
  readonly isReachable: boolean
  /** Why the broker is unreachable. Otherwise null. */
  readonly reason: string | null
}

export interface ConsumerHealth {
  readonly groupId: string | null
  /**
   * - `idle`: the application has not asked for records yet.
   * - `joining`: the consumer is starting, rebalancing, or looking for its group coordinator.
   * - `running`: it is working normally, possibly without any partitions.
   * - `stalled`: a partition cannot be fetched or deserialized, a handler has exceeded `maxPollIntervalMs`, or the body
   *   of a `for await` loop has left it with `break` or an exception.
   * - `failed`: `run` or a loop has ended or is about to end with an error, and has not been started again.
   * - `stopped`: the application has stopped it.
   */
  readonly state: 'idle' | 'joining' | 'running' | 'stalled' | 'failed' | 'stopped'
  /** Why the consumer is `stalled` or has `failed`. Otherwise null. */
  readonly reason: string | null
}

export interface HealthOptions {
  /** A broker that does not respond within this time, in ms, counts as unreachable. Default 2 s. */
  readonly timeoutMs?: number
}

const DEFAULT_TIMEOUT_MS = 2000

/**
 * Probes the brokers instead of reporting the outcome of earlier requests. A service that is marked unready receives no
 * traffic and so sends no requests, and a passive state would never recover.
 */
export class HealthCheck {
  readonly #engine: Engine
  readonly #consumers: () => ConsumerHealth[]
  /** The probes in flight by broker id, so that frequent checks do not pile up behind an unresponsive broker. */
  readonly #probes = new Map<number, Promise<unknown>>()

  constructor(engine: Engine, consumers: () => ConsumerHealth[]) {
    this.#engine = engine
    this.#consumers = consumers
  }

  async run({ timeoutMs = DEFAULT_TIMEOUT_MS }: HealthOptions): Promise<Health> {
    const engine = this.#engine
    const deadline = engine.deadline(timeoutMs)
    try {
      if (engine.metadata.brokers.size === 0) {
        await deadline.within(engine.refresh([]), () => engine.problem('Metadata'))
      }
    } catch (error) {
      return { status: 'down', reason: (error as Error).message, brokers: [], consumers: this.#consumers() }
    }
    const brokers = await Promise.all(
      Array.from(engine.metadata.brokers.values(), (broker) => this.#probe(broker, deadline)),
    )
    // The broker may have moved or left the cluster, which the next check should know.
    if (brokers.some(({ isReachable }) => !isReachable)) engine.refresh([]).catch(() => {})
    const consumers = this.#consumers()
    return { ...summarize(brokers, consumers), brokers, consumers }
  }

  async #probe(info: BrokerInfo, deadline: Deadline): Promise<BrokerHealth> {
    const { id } = info
    const address = formatAddress(info)
    let probe = this.#probes.get(id)
    if (probe === undefined) {
      const request = MetadataRequestType.create({ topics: [] })
      // The default lane may be busy with a Produce request that waits for replicas.
      probe = this.#engine
        .attempt(MetadataRequestType, request, broker(id), { lane: 'health' })
        .finally(() => this.#probes.delete(id))
      this.#probes.set(id, probe)
    }
    try {
      await deadline.within(probe, () => new Error(`broker ${id} at ${address} did not respond in time`))
      return { id, address, isReachable: true, reason: null }
    } catch (error) {
      return { id, address, isReachable: false, reason: (error as Error).message }
    }
  }
}

function summarize(
  brokers: readonly BrokerHealth[],
  consumers: readonly ConsumerHealth[],
): Pick<Health, 'status' | 'reason'> {
  const unreachable = brokers.filter(({ isReachable }) => !isReachable)
  if (unreachable.length === brokers.length) {
    return { status: 'down', reason: unreachable[0]?.reason ?? 'the cluster lists no brokers' }
  }
  const failed = consumers.find(({ state }) => state === 'failed')
  if (failed !== undefined) return { status: 'down', reason: `a consumer failed: ${failed.reason}` }
  if (unreachable.length > 0) return { status: 'degraded', reason: unreachable[0]!.reason }
  const waiting = consumers.find(({ state }) => state === 'joining' || state === 'stalled')
  if (waiting === undefined) return { status: 'up', reason: null }
  return { status: 'degraded', reason: waiting.reason ?? 'a consumer is waiting for its partitions' }
}
