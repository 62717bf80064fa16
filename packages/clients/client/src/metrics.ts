/**
 * Metrics under the names of Kafka's Java clients. A `-total` counts from the creation of its object. Latencies are in
 * ms and cover the last 30 to 60 s. A value that is unknown is NaN, as in Java.
 */
import type { Clock } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'

export interface ClientMetrics {
  readonly 'connection-count': number
  readonly 'connection-creation-total': number
  readonly 'connection-close-total': number
  /** Connections whose SASL credentials were rejected. */
  readonly 'failed-authentication-total': number
  readonly 'request-total': number
  readonly 'response-total': number
  /** Bytes before TLS encryption. */
  readonly 'outgoing-byte-total': number
  readonly 'incoming-byte-total': number
}

export interface ProducerMetrics {
  /** Records in Produce requests, including retries. */
  readonly 'record-send-total': number
  readonly 'record-retry-total': number
  /** Records that the producer has accepted and then failed to deliver. */
  readonly 'record-error-total': number
  readonly 'requests-in-flight': number
  /** In ms, over the last 30 to 60 s. NaN without any response in that time. */
  readonly 'request-latency-avg': number
  readonly 'request-latency-max': number
  /** The longest pause that a quota has imposed, in ms. */
  readonly 'produce-throttle-time-max': number
  readonly 'buffer-total-bytes': number
  readonly 'buffer-available-bytes': number
}

export interface ConsumerMetrics {
  /** Records that were handed to the application and will not be redelivered, counted at the end of each batch. */
  readonly 'records-consumed-total': number
  /** Fetched bytes of record batches, before decompression. */
  readonly 'bytes-consumed-total': number
  /**
   * The current lag of the partition that is furthest behind. NaN if it appears to be 0, but some lag is stale or the
   * consumer has no partitions.
   */
  readonly 'records-lag-max': number
  readonly 'fetch-total': number
  /** In ms, over the last 30 to 60 s, including the broker's wait for records. NaN without any response. */
  readonly 'fetch-latency-avg': number
  readonly 'fetch-latency-max': number
  /** The longest pause that a quota has imposed, in ms. */
  readonly 'fetch-throttle-time-max': number
  readonly 'assigned-partitions': number
  /** Successful offset commits. */
  readonly 'commit-total': number
}

export interface ShareConsumerMetrics
  extends Pick<
    ConsumerMetrics,
    'bytes-consumed-total' | 'fetch-total' | 'fetch-latency-avg' | 'fetch-latency-max' | 'fetch-throttle-time-max'
  > {
  /** Records that were handed to the application, including redeliveries. */
  readonly 'records-consumed-total': number
  /** Offsets whose acknowledgement was sent, without lock renewals. */
  readonly 'acknowledgements-send-total': number
  /** Sent acknowledgements that the broker has rejected or not confirmed. Their records may be delivered again. */
  readonly 'acknowledgements-error-total': number
}

const WINDOW_MS = 30_000

interface Window {
  readonly index: number
  count: number
  latencySumMs: number
  latencyMaxMs: number
  throttleMaxMs: number
}

/** Response times in the current and the previous window, like Kafka's default sampling. */
export class ResponseTimes {
  total = 0
  readonly #clock: Pick<Clock, 'monotonic'>
  #windows: Window[] = []

  constructor(clock: Pick<Clock, 'monotonic'>) {
    this.#clock = clock
  }

  /** `sentAt` is a monotonic time. */
  record(sentAt: number, throttleTimeMs: number): void {
    const now = this.#clock.monotonic()
    const index = Math.floor(now / WINDOW_MS)
    let window = this.#windows[0]
    if (window?.index !== index) {
      window = { index, count: 0, latencySumMs: 0, latencyMaxMs: 0, throttleMaxMs: 0 }
      this.#windows = [window, ...this.#windows.slice(0, 1)]
    }
    this.total++
    window.count++
    window.latencySumMs += now - sentAt
    window.latencyMaxMs = Math.max(window.latencyMaxMs, now - sentAt)
    window.throttleMaxMs = Math.max(window.throttleMaxMs, throttleTimeMs)
  }

  recent(): { readonly avgMs: number; readonly maxMs: number; readonly throttleMaxMs: number } {
    const oldestIndex = Math.floor(this.#clock.monotonic() / WINDOW_MS) - 1
    const windows = this.#windows.filter(({ index }) => index >= oldestIndex)
    if (windows.length === 0) return { avgMs: NaN, maxMs: NaN, throttleMaxMs: NaN }
    const count = windows.reduce((sum, window) => sum + window.count, 0)
    return {
      avgMs: windows.reduce((sum, window) => sum + window.latencySumMs, 0) / count,
      maxMs: maxOf(windows.map((window) => window.latencyMaxMs)),
      throttleMaxMs: maxOf(windows.map((window) => window.throttleMaxMs)),
    }
  }
}
