import { type Address, formatAddress, ZERO_UUID } from '@ottla/base'
import { ApiKey, FindCoordinatorRequestType, MetadataRequestType } from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import { anyBroker } from '../../engine/destination.ts'
import type { Engine } from '../../engine/engine.ts'
import { toKafkaError } from '../../errors.ts'
import { KafkaJSNumberOfRetriesExceeded } from '../errors.ts'
import { protocolError } from '../protocol-errors.ts'
import { type Retry, retryTimeOf, withRetries } from '../retry.ts'
import { ErrorStreaks } from './error-streaks.ts'

interface OutageMonitorOptions {
  readonly engine: Engine
  readonly retry: Retry
  readonly groupId: string
  assignment(): readonly TopicPartition[]
  onOutage(error: KafkaJSNumberOfRetriesExceeded, isCoordinatorReachable: boolean): void
}

/**
 * The native consumer reconnects forever, whereas a KafkaJS consumer crashes when `retry` is exhausted. After a
 * connection failure, this class probes the coordinator and the leaders on the `retry` schedule. Counting the failed
 * requests themselves would not work, because fetches, heartbeats and commits fail concurrently and at their own pace.
 */
export class OutageMonitor {
  readonly #options: OutageMonitorOptions
  readonly #closed = new AbortController()
  readonly #errorStreaks: ErrorStreaks
  #isProbing = false
  #isCoordinatorReachable = false

  constructor(options: OutageMonitorOptions) {
    this.#options = options
    this.#errorStreaks = new ErrorStreaks(options.engine.world.clock, options.retry)
  }

  /** Reachable brokers can have an outage too, for example when they keep reporting a storage error. */
  handleResponse(apiKey: number, response: unknown): void {
    const errorCode = this.#errorStreaks.record(apiKey, response)
    if (errorCode === null) return
    const { retry } = this.#options
    const progress = { retryCount: retry.retries, retryTime: retryTimeOf(retry, retry.retries) }
    this.#options.onOutage(
      new KafkaJSNumberOfRetriesExceeded(protocolError(errorCode), progress),
      apiKey === ApiKey.Fetch,
    )
  }

  async check(): Promise<void> {
    if (this.#isProbing) return
    this.#isProbing = true
    const { engine, retry } = this.#options
    const { signal } = this.#closed
    try {
      await withRetries(engine.world, retry, () => this.#probe(), { signal })
    } catch (error) {
      // Permanent errors reach the application through the consumer's own requests.
      if (error instanceof KafkaJSNumberOfRetriesExceeded && !signal.aborted) {
        this.#options.onOutage(error, this.#isCoordinatorReachable)
      }
    }
    this.#isProbing = false
  }

  close(): void {
    this.#closed.abort()
  }

  /** Looks up the coordinator and the leaders each time, so that a completed failover ends the outage. */
  async #probe(): Promise<void> {
    const { engine, groupId } = this.#options
    const { signal } = this.#closed
    this.#isCoordinatorReachable = false
    const lookup = FindCoordinatorRequestType.create({ key: groupId })
    // Later versions have another format, for several groups.
    await this.#ping(await engine.attempt(FindCoordinatorRequestType, lookup, anyBroker, { maxVersion: 3, signal }))
    this.#isCoordinatorReachable = true

    const assignment = this.#options.assignment()
    const names = new Set(assignment.map(({ topic }) => topic))
    const topics = Array.from(names, (name) => ({ topicId: ZERO_UUID, name, unknownTags: null }))
    const request = MetadataRequestType.create({ topics, allowAutoTopicCreation: false })
    const response = await engine.attempt(MetadataRequestType, request, anyBroker, { signal })
    engine.metadata.learn(response)
    const leaders = new Set(assignment.map(({ topic, partition }) => engine.metadata.leader(topic, partition)?.leader))
    await Promise.all(response.brokers.filter(({ nodeId }) => leaders.has(nodeId)).map((broker) => this.#ping(broker)))
  }

  async #ping({ host, port }: Address): Promise<void> {
    try {
      await this.#options.engine
        .channel({ host, port })
        .request(MetadataRequestType, MetadataRequestType.create({ topics: [] }))
    } catch (error) {
      throw toKafkaError(error, { request: 'Metadata', address: formatAddress({ host, port }) })
    }
  }
}
