import type { Clock } from '@ottla/base'
import { SimHost } from './sim-host.ts'
import type { Trace } from './trace.ts'

export interface SimNetworkOptions {
  /** Schedules all deliveries. With a real clock and no latency, this is a network in memory. */
  readonly clock: Clock
  /** The delay in milliseconds from one host to another, computed for each segment. Default: 0. */
  readonly latency?: (from: string, to: string, bytes: number) => number
  readonly connectTimeoutMs?: number
  readonly trace?: Trace
}

/** Returns true if bytes from `from` do not reach `to` now. */
export type LinkRule = (from: string, to: string) => boolean

/**
 * Simulated hosts and their ordered, reliable byte streams. A partition delays bytes until it heals, as TCP
 * retransmission would.
 */
export class SimNetwork {
  readonly clock: Clock
  readonly trace: Trace | null
  readonly connectTimeoutMs: number
  latency: (from: string, to: string, bytes: number) => number
  /** Simulates DNS for a new connection from the host `from`. */
  resolve: (name: string, from: string) => string = (name) => name
  readonly #hosts = new Map<string, SimHost>()
  #partitions = new Set<LinkRule>()
  #blockedDeliveries: { from: string; to: string; arrive: () => void }[] = []

  constructor(options: SimNetworkOptions) {
    this.clock = options.clock
    this.trace = options.trace ?? null
    this.connectTimeoutMs = options.connectTimeoutMs ?? DEFAULT_CONNECT_TIMEOUT_MS
    this.latency = options.latency ?? (() => 0)
  }

  /** The machine with that name. Created at the first call. */
  host(name: string): SimHost {
    let host = this.#hosts.get(name)
    if (host === undefined) {
      host = new SimHost(this, name)
      this.#hosts.set(name, host)
    }
    return host
  }

  find(name: string): SimHost | null {
    return this.#hosts.get(name) ?? null
  }

  /**
   * Stops all bytes for which `cut` returns true. Returns a function that heals the partition. Several partitions can
   * exist together.
   */
  partition(cut: LinkRule): () => void {
    this.#partitions.add(cut)
    return () => {
      this.#partitions.delete(cut)
      this.#release()
    }
  }

  heal(): void {
    this.#partitions = new Set()
    this.#release()
  }

  /**
   * Breaks the connections between two hosts. With `afterBytes`, they break after the first host has sent that many
   * more bytes.
   */
  reset(from: string, to: string, afterBytes: number | null = null): void {
    for (const transport of this.host(from).transports()) {
      if (transport.remote.host !== to) continue
      if (afterBytes === null) transport.reset()
      else transport.resetAfter(afterBytes)
    }
  }

  /**
   * Calls `arrive` when the bytes have arrived, never before `notBefore`. Returns the time of arrival. For SimHost and
   * SimTransport.
   */
  transmit(from: string, to: string, bytes: number, notBefore: number, arrive: () => void): number {
    const now = this.clock.monotonic()
    const delayMs = from === to ? 0 : this.latency(from, to, bytes)
    const arrivalMs = Math.max(now + delayMs, notBefore)
    const deliver = (): void => {
      if (this.#isBlocked(from, to)) this.#blockedDeliveries.push({ from, to, arrive })
      else arrive()
    }
    if (arrivalMs <= now) this.clock.defer(deliver)
    else this.clock.schedule(arrivalMs - now, deliver)
    return arrivalMs
  }

  #isBlocked(from: string, to: string): boolean {
    // Queue behind blocked bytes, to preserve the stream order.
    if (this.#blockedDeliveries.some((delivery) => delivery.from === from && delivery.to === to)) return true
    for (const cut of this.#partitions) {
      if (cut(from, to)) return true
    }
    return false
  }

  /** One event releases all waiting bytes. Bytes sent before that event still wait behind them. */
  #release(): void {
    this.clock.defer(() => {
      const waiting = this.#blockedDeliveries
      this.#blockedDeliveries = []
      for (const delivery of waiting) {
        if (this.#isBlocked(delivery.from, delivery.to)) this.#blockedDeliveries.push(delivery)
        else delivery.arrive()
      }
    })
  }
}

const DEFAULT_CONNECT_TIMEOUT_MS = 30_000
