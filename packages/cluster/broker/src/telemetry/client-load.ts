/** Identifies the busiest and the throttled clients. Unlike Kafka's client metrics, this needs no quota. */
import {
  abridgedString,
  type Clock,
  type Logger,
  LogSummarizer,
  LruCache,
  type MetricId,
  type MetricSample,
  type Metrics,
} from '@ottla/base'
import type { ConnectedClient, RequestUsage } from '@ottla/dispatch'
import { userOf } from '@ottla/metadata'
import { type ClientQuotas, isFromBroker } from '../quotas/client-quotas.ts'
import { topSamples } from './top-samples.ts'
import { TrafficMeter } from './traffic-meter.ts'

/** The least recently active client is evicted, so a flood of new ids does not displace a busy one. */
const MAX_CLIENTS = 5000
const MAX_LABEL_LENGTH = 200
/** A throttle stays visible this long after it ends, so that no scrape misses it. */
const THROTTLE_RETENTION_MS = 60_000
const THROTTLE_LOG_INTERVAL_MS = 60_000

const RATES = {
  request_rate: 'requests',
  bytes_in_rate: 'bytesIn',
  bytes_out_rate: 'bytesOut',
  request_time_ratio: 'busySeconds',
} as const

/** All connections with the same user and client id. */
class Client {
  readonly tags: Readonly<Record<string, string>>
  readonly requests = new TrafficMeter()
  readonly bytesIn = new TrafficMeter()
  readonly bytesOut = new TrafficMeter()
  readonly busySeconds = new TrafficMeter()
  throttle: { readonly quota: string; readonly delayMs: number; readonly expiresAtMs: number } | null = null
  nextLogMs = -Infinity

  constructor(key: string) {
    this.tags = JSON.parse(key) as Record<string, string>
  }
}

interface ClientLoadOptions {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

export class ClientLoad {
  readonly #clock: Clock
  readonly #quotas: ClientQuotas
  readonly #summarizer: LogSummarizer
  readonly #logger: Logger
  /** By their labels in JSON. */
  readonly #clients = new LruCache<string, Client>({ maxSize: MAX_CLIENTS })
  readonly #keys = new WeakMap<ConnectedClient, string>()

  constructor({ clock, logger, metrics }: ClientLoadOptions, quotas: ClientQuotas) {
    this.#clock = clock
    this.#quotas = quotas
    this.#summarizer = new LogSummarizer(clock, ['user', 'clientId', 'quota'])
    this.#logger = this.#summarizer.wrap(logger.child('quotas'))
    metrics.source(() => this.#samples())
  }

  /** Records a completed request. Replication is ignored, because it would outrank every client. */
  record(connection: ConnectedClient, usage: RequestUsage): void {
    if (isFromBroker(usage.apiKey, usage.request)) return
    const nowMs = this.#clock.monotonic()
    const client = this.#clients.getOrCompute(this.#keyOf(connection), (key) => new Client(key))
    client.requests.mark(1, nowMs)
    client.bytesIn.mark(usage.bytes, nowMs)
    client.bytesOut.mark(usage.responseBytes, nowMs)
    client.busySeconds.mark(usage.busyMs / 1000, nowMs)
    if (usage.throttleMs === 0) return

    const { id: clientId, principal, host } = connection
    const quota = this.#quotas.throttlingQuota({ principal, clientId }, usage.apiKey)
    const delayMs = usage.throttleMs
    client.throttle = { quota, delayMs, expiresAtMs: nowMs + delayMs + THROTTLE_RETENTION_MS }
    if (nowMs < client.nextLogMs) return
    client.nextLogMs = nowMs + THROTTLE_LOG_INTERVAL_MS
    this.#logger.log('info', 'throttling a client', { clientId, user: userOf(principal), host, quota, delayMs })
  }

  close(): void {
    this.#summarizer.flush()
  }

  #keyOf(connection: ConnectedClient): string {
    let key = this.#keys.get(connection)
    if (key === undefined) {
      key = JSON.stringify({ user: labelOf(userOf(connection.principal)), client_id: labelOf(connection.id) })
      this.#keys.set(connection, key)
    }
    return key
  }

  *#samples(): Generator<MetricSample> {
    const nowMs = this.#clock.monotonic()
    const idOf = (name: string): MetricId => ({ group: 'ottla', type: 'client', name })
    for (const [name, meter] of Object.entries(RATES)) {
      const rateOf = (client: Client): number => client[meter].perSecond(nowMs)
      yield* topSamples(idOf(name), this.#clients.values(), rateOf, ({ tags }) => tags)
    }
    yield* topSamples(
      idOf('throttle_time_ms'),
      this.#clients.values(),
      ({ throttle }) => (throttle !== null && nowMs < throttle.expiresAtMs ? throttle.delayMs : 0),
      ({ tags, throttle }) => ({ ...tags, quota: throttle!.quota }),
    )
  }
}

/** Abridging can split a surrogate pair. Labels that differ only there would be scraped as duplicate series. */
function labelOf(name: string): string {
  return abridgedString(name, MAX_LABEL_LENGTH).toWellFormed()
}
