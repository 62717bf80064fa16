/** Buffers replication messages until the connector consumes them. */

/** Beyond this backlog, the connection is paused. */
const MAX_BUFFERED_EVENTS = 2000
/** An idle queue yields an empty batch at this interval, so that the connector can send heartbeats. */
const IDLE_INTERVAL_MS = 200

export interface FlowControl {
  pause(): void
  resume(): void
}

export class EventQueue<T> {
  #buffered: T[] = []
  #wake: () => void = () => {}
  #error: Error | null = null
  #isPaused = false

  push(message: T, flow: FlowControl): void {
    // A message after an undecodable one would move the offset past it.
    if (this.#error !== null) return
    this.#buffered.push(message)
    if (this.#buffered.length > MAX_BUFFERED_EVENTS && !this.#isPaused) {
      this.#isPaused = true
      flow.pause()
    }
    this.#wake()
  }

  /** Ends the stream with an error. */
  fail(error: Error): void {
    this.#error ??= error
    this.#wake()
  }

  /** Ends when `signal` aborts. Throws a connection error only after yielding all buffered messages. */
  async *batches(flow: FlowControl, signal: AbortSignal): AsyncIterable<readonly T[]> {
    const stop = (): void => this.#wake()
    signal.addEventListener('abort', stop)
    try {
      while (!signal.aborted) {
        const messages = this.#buffered
        this.#buffered = []
        if (this.#isPaused) {
          this.#isPaused = false
          flow.resume()
        }
        if (messages.length > 0) {
          yield messages
        } else if (this.#error !== null) {
          throw this.#error
        } else if (!(await this.#waitForMessage())) {
          yield []
        }
      }
    } finally {
      signal.removeEventListener('abort', stop)
    }
  }

  #waitForMessage(): Promise<boolean> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, IDLE_INTERVAL_MS, false)
      this.#wake = () => {
        clearTimeout(timer)
        resolve(true)
      }
    })
  }
}
