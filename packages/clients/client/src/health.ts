import { formatAddress } from '@ottla/base'
import { MetadataRequestType } from '@ottla/protocol'
import type { Deadline } from './engine/deadline.ts'
import { broker } from './engine/destination.ts'
import type { Engine } from './engine/engine.ts'
import type { BrokerInfo } from './engine/metadata.ts'

/** The result of `Kafka.health`. It can be serialized as JSON. */
export interface Health {
  /**
   * - `up`: every broker responds, and no consumer or Streams application has a problem.
   * - `degraded`: some brokers do not respond, or one of those is `joining` or `stalled`. The client keeps trying.
   * - `down`: no broker responds, one of those has `failed`, or the client is closed.
   */
  readonly status: 'up' | 'degraded' | 'down'
  /** Why the status is not `up`. Otherwise null. */
  readonly reason: string | null
  /** Empty until the client has reached the cluster once. */
  readonly brokers: readonly BrokerHealth[]
  /** The consumers and share consumers that are not closed. */
  readonly consumers: readonly ConsumerHealth[]
  /** The Streams applications that have been started, and not closed. */
  readonly streams: readonly StreamsHealth[]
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

export interface StreamsHealth {
  readonly applicationId: string
  /**
   * - `idle`: the application has not called `run` yet.
   * - `waiting`: it is preparing to join its group, or waits for the instances of another version to leave it. This is
   *   healthy, because a rolling deployment stops those only once the new instance is ready.
   * - `joining`: it is rebalancing or restoring state.
   * - `running`: it is working normally, possibly without any tasks.
   * - `stalled`: a partition cannot be fetched, it is recovering from an outage, or a call has run for a minute.
   * - `failed`: `run` has rejected.
   * - `stopped`: the application has closed it.
   */
  readonly state: 'idle' | 'waiting' | 'joining' | 'running' | 'stalled' | 'failed' | 'stopped'
  /** Why the application is `stalled` or has `failed`. Otherwise null. */
  readonly reason: string | null
}

type Members = Pick<Health, 'consumers' | 'streams'>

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
  readonly #members: () => Members
  /** The probes in flight by broker id, so that frequent checks do not pile up behind an unresponsive broker. */
  readonly #probes = new Map<number, Promise<unknown>>()

  constructor(engine: Engine, members: () => Members) {
    this.#engine = engine
    this.#members = members
  }

  async run({ timeoutMs = DEFAULT_TIMEOUT_MS }: HealthOptions): Promise<Health> {
    const engine = this.#engine
    const deadline = engine.deadline(timeoutMs)
    try {
      if (engine.metadata.brokers.size === 0) {
        await deadline.within(engine.refresh([]), () => engine.problem('Metadata'))
      }
    } catch (error) {
      return { status: 'down', reason: (error as Error).message, brokers: [], ...this.#members() }
    }
    const brokers = await Promise.all(
      Array.from(engine.metadata.brokers.values(), (broker) => this.#probe(broker, deadline)),
    )
    // The broker may have moved or left the cluster, which the next check should know.
    if (brokers.some(({ isReachable }) => !isReachable)) engine.refresh([]).catch(() => {})
    const members = this.#members()
    return { ...summarize(brokers, members), brokers, ...members }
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
  { consumers, streams }: Members,
): Pick<Health, 'status' | 'reason'> {
  const unreachable = brokers.filter(({ isReachable }) => !isReachable)
  if (unreachable.length === brokers.length) {
    return { status: 'down', reason: unreachable[0]?.reason ?? 'the cluster lists no brokers' }
  }
  const all = [
    ...consumers.map((consumer) => ({ ...consumer, name: 'a consumer' })),
    ...streams.map((application) => ({ ...application, name: `application "${application.applicationId}"` })),
  ]
  const failed = all.find(({ state }) => state === 'failed')
  if (failed !== undefined) return { status: 'down', reason: `${failed.name} failed: ${failed.reason}` }
  if (unreachable.length > 0) return { status: 'degraded', reason: unreachable[0]!.reason }
  const waiting = all.find(({ state }) => state === 'joining' || state === 'stalled')
  if (waiting === undefined) return { status: 'up', reason: null }
  return { status: 'degraded', reason: waiting.reason ?? `${waiting.name} is waiting for its partitions` }
}
