/** Stores the metrics that clients push (KIP-714), and exports them with the broker's metrics. */
import { type Clock, type Metrics, type Timer, type Uuid, ZERO_UUID } from '@ottla/base'
import { type CompressionError, decompress, decompressionLimit, ErrorCode } from '@ottla/protocol'
import type { MetadataView } from '../cluster/metadata-view.ts'
import { type ClientMetric, readClientMetrics, TelemetryError } from './otlp.ts'
import { type ClientProperties, isSubscribed, type Subscription, subscriptionOf } from './subscription.ts'

interface Options {
  readonly clock: Clock
  readonly metrics: Metrics
  readonly metadata: MetadataView
  readonly maxBytes: number
}

export interface TelemetryClient {
  readonly instanceId: Uuid
  readonly properties: ClientProperties
}

interface ClientInstance {
  subscription: Subscription
  subscribedAtMs: number
  pushedAtMs: number
  isTerminating: boolean
  /** True after an error that makes the client refetch its subscription immediately. */
  mayResubscribe: boolean
  readonly series: Map<string, { value: number }>
  /** Expires an idle client. */
  timer: Timer | null
}

interface TelemetryPush {
  readonly subscriptionId: number
  readonly terminating: boolean
  readonly compressionType: number
  readonly metrics: Buffer
}

/** Pushing needs no permission, so clients and series are bounded. A new client evicts the oldest. */
const MAX_INSTANCES = 2000
const MAX_SERIES = 20_000
/** Names and labels come from clients, and use memory. */
const MAX_KEY_LENGTH = 1000
const NEVER = -Infinity
const HIGHEST_CODEC = 4

export class ClientTelemetry {
  readonly #options: Options
  readonly #instances = new Map<Uuid, ClientInstance>()
  #seriesCount = 0

  constructor(options: Options) {
    this.#options = options
  }

  get maxBytes(): number {
    return this.#options.maxBytes
  }

  /** Returns the client's subscription, or an error code if it is requested too often. */
  subscribe(client: TelemetryClient): Subscription | number {
    const instance = this.#getOrCreateInstance(client)
    const nowMs = this.#options.clock.monotonic()
    const idleMs = nowMs - Math.max(instance.subscribedAtMs, instance.pushedAtMs)
    if (idleMs < instance.subscription.intervalMs && !instance.mayResubscribe) {
      return ErrorCode.THROTTLING_QUOTA_EXCEEDED
    }
    instance.subscription = this.#subscriptionOf(client)
    instance.subscribedAtMs = nowMs
    instance.mayResubscribe = false
    this.#expireLater(client.instanceId, instance)
    return instance.subscription
  }

  /** Stores pushed metrics. Returns an error code. */
  push(client: TelemetryClient, report: TelemetryPush): number {
    if (client.instanceId === ZERO_UUID) return ErrorCode.INVALID_REQUEST
    const instance = this.#getOrCreateInstance(client)
    if (instance.isTerminating) return ErrorCode.INVALID_REQUEST
    const nowMs = this.#options.clock.monotonic()
    const isEarly =
      instance.subscribedAtMs <= instance.pushedAtMs && nowMs - instance.pushedAtMs < instance.subscription.intervalMs
    if (isEarly && !report.terminating) return ErrorCode.THROTTLING_QUOTA_EXCEEDED
    instance.pushedAtMs = nowMs
    instance.isTerminating = report.terminating
    this.#expireLater(client.instanceId, instance)
    const errorCode = this.#ingest(client, instance, report)
    instance.mayResubscribe =
      errorCode === ErrorCode.UNKNOWN_SUBSCRIPTION_ID || errorCode === ErrorCode.UNSUPPORTED_COMPRESSION_TYPE
    return errorCode
  }

  close(): void {
    for (const { timer } of this.#instances.values()) timer?.cancel()
    this.#instances.clear()
  }

  #ingest(
    client: TelemetryClient,
    instance: ClientInstance,
    { subscriptionId, compressionType, metrics }: TelemetryPush,
  ): number {
    const subscription = this.#subscriptionOf(client)
    if (subscriptionId !== subscription.id) return ErrorCode.UNKNOWN_SUBSCRIPTION_ID
    if (compressionType < 0 || compressionType > HIGHEST_CODEC) return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE
    if (metrics.length > this.maxBytes) return ErrorCode.TELEMETRY_TOO_LARGE
    try {
      const data = decompress(
        compressionType,
        metrics,
        Math.min(decompressionLimit(metrics.length), 10 * this.maxBytes),
      )
      for (const metric of readClientMetrics(data)) {
        if (isSubscribed(subscription, metric.name)) this.#exportMetric(client, instance, metric)
      }
      return ErrorCode.NONE
    } catch (error) {
      if (error instanceof TelemetryError) return ErrorCode.INVALID_RECORD
      if ((error as Error).name !== 'CompressionError') throw error
      return (error as CompressionError).tooLarge ? ErrorCode.TELEMETRY_TOO_LARGE : ErrorCode.INVALID_RECORD
    }
  }

  #exportMetric({ instanceId, properties }: TelemetryClient, instance: ClientInstance, metric: ClientMetric): void {
    const { value, isDelta } = metric
    const name = exportedName(metric.name)
    const labels = Object.fromEntries(Object.entries(metric.labels).map(([label, text]) => [safeName(label), text]))
    for (const label of ['', '__name__']) {
      if (label in labels) throw new TelemetryError(`Prometheus does not accept the label "${label}"`)
    }
    const clientId = properties['client_id'] ?? ''
    const key = JSON.stringify([name, labels])
    if (key.length + clientId.length > MAX_KEY_LENGTH) return
    let series = instance.series.get(key)
    if (series === undefined) {
      if (this.#seriesCount >= MAX_SERIES) return
      this.#seriesCount++
      series = { value: 0 }
      instance.series.set(key, series)
      const tags = { ...labels, client_id: clientId, client_instance_id: instanceId }
      const exported = series
      this.#options.metrics.gauge({ group: '', type: '', name, tags }, () => exported.value)
    }
    series.value = isDelta ? series.value + value : value
  }

  #getOrCreateInstance(client: TelemetryClient): ClientInstance {
    let instance = this.#instances.get(client.instanceId)
    if (instance !== undefined) return instance
    if (this.#instances.size >= MAX_INSTANCES) this.#evict(this.#instances.keys().next().value!)
    instance = {
      subscription: this.#subscriptionOf(client),
      subscribedAtMs: NEVER,
      pushedAtMs: NEVER,
      isTerminating: false,
      mayResubscribe: false,
      series: new Map(),
      timer: null,
    }
    this.#instances.set(client.instanceId, instance)
    this.#expireLater(client.instanceId, instance)
    return instance
  }

  #subscriptionOf({ instanceId, properties }: TelemetryClient): Subscription {
    const { newest, configs } = this.#options.metadata
    return subscriptionOf(instanceId, properties, newest, configs)
  }

  #expireLater(id: Uuid, instance: ClientInstance): void {
    instance.timer?.cancel()
    instance.timer = this.#options.clock.schedule(3 * instance.subscription.intervalMs, () => this.#evict(id))
  }

  #evict(id: Uuid): void {
    const { timer, series } = this.#instances.get(id)!
    timer?.cancel()
    this.#instances.delete(id)
    if (series.size === 0) return
    this.#seriesCount -= series.size
    this.#options.metrics.remove({ client_instance_id: id })
  }
}

/** Kafka client metrics start with `org`. Others get a prefix, so that they cannot collide with broker metrics. */
function exportedName(name: string): string {
  return safeName(name.startsWith('org.') ? name : `client.${name}`).toLowerCase()
}

/** Prometheus rejects the whole page if a name has other characters, or if a label occurs twice. */
function safeName(name: string): string {
  return name.replace(/^(?=\d)|\W/g, '_')
}
