import type { ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import type { Clock } from '@ottla/base'
import { SAFE_HEADERS, waitForDrain } from '@ottla/http'

/** The TCP keep-alive delay, which ends the query of a client that has vanished. */
const KEEP_ALIVE_DELAY_MS = 30_000

/** Streams a response with backpressure. */
export class BodyWriter {
  readonly #outgoing: ServerResponse
  readonly #type: string
  readonly #clock: Clock
  readonly #timeoutMs: number

  constructor(outgoing: ServerResponse, type: string, clock: Clock, timeoutMs: number) {
    this.#outgoing = outgoing
    this.#type = type
    this.#clock = clock
    this.#timeoutMs = timeoutMs
  }

  get hasBegun(): boolean {
    return this.#outgoing.headersSent
  }

  /** Never rejects. If the client reads nothing for too long, it closes the connection. */
  async write(text: string): Promise<void> {
    const outgoing = this.#outgoing
    if (outgoing.destroyed || outgoing.writableEnded) return
    if (!outgoing.headersSent) {
      // A stream of HTTP/2 has no socket of its own.
      if (outgoing.socket instanceof Socket) outgoing.socket.setKeepAlive(true, KEEP_ALIVE_DELAY_MS)
      outgoing.writeHead(200, { 'content-type': this.#type, ...SAFE_HEADERS }).flushHeaders()
    }
    if (outgoing.write(text)) return
    const timer = this.#clock.schedule(this.#timeoutMs, () => outgoing.destroy())
    await waitForDrain(outgoing)
    timer.cancel()
  }

  async end(text: string): Promise<void> {
    await this.write(text)
    this.#outgoing.end()
  }
}
