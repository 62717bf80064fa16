/** Allows one in-flight request per node, with a backoff after a failure. Like Kafka's RequestManager. */
import { minOf } from '@ottla/base/arrays'

interface Connection {
  /** null if the last request failed at `sinceMs`. */
  readonly requestId: number | null
  readonly sinceMs: number
}

export class Peers {
  readonly #requestTimeoutMs: number
  readonly #retryBackoffMs: number
  /** By node id. A node that is not in the map is ready for a request. */
  readonly #connections = new Map<number, Connection>()
  #lastRequestId = 0

  constructor(timeouts: { readonly requestTimeoutMs: number; readonly retryBackoffMs: number }) {
    this.#requestTimeoutMs = timeouts.requestTimeoutMs
    this.#retryBackoffMs = timeouts.retryBackoffMs
  }

  /** The earliest time for the next request to the node. */
  readyAtMs(nodeId: number): number {
    const connection = this.#connections.get(nodeId)
    if (connection === undefined) return Number.NEGATIVE_INFINITY
    return connection.sinceMs + (connection.requestId === null ? this.#retryBackoffMs : this.#requestTimeoutMs)
  }

  isBackingOff(nodeId: number, nowMs: number): boolean {
    return this.#connections.get(nodeId)?.requestId === null && this.readyAtMs(nodeId) > nowMs
  }

  hasTimedOut(nodeId: number, nowMs: number): boolean {
    const connection = this.#connections.get(nodeId)
    return connection !== undefined && connection.requestId !== null && this.readyAtMs(nodeId) <= nowMs
  }

  /** The earliest deadline of an in-flight request, or null. */
  nextRequestDeadlineMs(nowMs: number): number | null {
    const awaited = [...this.#connections].filter(([, { requestId }]) => requestId !== null)
    const untilMs = minOf(awaited.map(([id]) => this.readyAtMs(id)).filter((atMs) => atMs > nowMs))
    return Number.isFinite(untilMs) ? untilMs : null
  }

  /** Records a request to the node and returns its id. */
  sent(nodeId: number, nowMs: number): number {
    this.#lastRequestId++
    this.#connections.set(nodeId, { requestId: this.#lastRequestId, sinceMs: nowMs })
    return this.#lastRequestId
  }

  /** The node that the request was sent to. null if the response is no longer needed. */
  destinationOf(requestId: number): number | null {
    for (const [nodeId, connection] of this.#connections) {
      if (connection.requestId === requestId) return nodeId
    }
    return null
  }

  completed(requestId: number, succeeded: boolean, nowMs: number): void {
    const nodeId = this.destinationOf(requestId)
    if (nodeId === null) return
    if (succeeded) this.#connections.delete(nodeId)
    else this.#connections.set(nodeId, { requestId: null, sinceMs: nowMs })
  }

  forget(nodeId: number): void {
    this.#connections.delete(nodeId)
  }

  /** Call this after a change of role. Responses to older requests are ignored. */
  forgetAll(): void {
    this.#connections.clear()
  }
}
