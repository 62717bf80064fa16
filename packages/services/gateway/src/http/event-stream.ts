import type { ServerResponse } from 'node:http'
import type { Timer } from '@ottla/base'
import { waitForDrain } from '@ottla/http'
import type { QuotaOwner } from '@ottla/http/light'
import type { Listener, LiveEvent } from '../live/listener.ts'
import { tokenExpiredError } from '../tokens.ts'
import type { Exchange } from './exchange.ts'

/** Proxies close idle connections. */
const HEARTBEAT_MS = 15_000
/** A client that reads nothing for this many heartbeats is disconnected. */
const MAX_STALLED_HEARTBEATS = 4
/** A write copies its text, so longer events are written in slices, as fast as the client reads them. */
const SLICE_CHARS = 32 * 1024

/** Writes the events of a listener as server-sent events. It does not retain the request. */
export class EventStream {
  readonly #listener: Listener
  readonly #outgoing: ServerResponse
  readonly #shared: Exchange['shared']
  readonly #owner: QuotaOwner
  #heartbeat: Timer
  #stalledHeartbeats = 0
  /** While true, nothing else may be written. */
  #isInsideEvent = false

  constructor(listener: Listener, { outgoing, shared, grant, clock }: Exchange) {
    this.#listener = listener
    this.#outgoing = outgoing
    this.#shared = shared
    this.#owner = { principal: listener.caller.principal, tokenId: grant?.id }
    this.#heartbeat = clock.schedule(HEARTBEAT_MS, () => this.#beat())
    const expiry =
      grant && clock.schedule(Math.max(0, grant.expiresAt - clock.now()), () => listener.end(tokenExpiredError()))
    listener.onEnd = ({ json }) => {
      this.#heartbeat.cancel()
      expiry?.cancel()
      if (this.#isBlocked) outgoing.destroy()
      else outgoing.end(`event: end\ndata: ${json}\n\n`)
    }
    outgoing.on('close', () => listener.end())
    if (outgoing.destroyed) listener.end()
  }

  /** Resolves when the listener has ended. Never rejects. */
  async run(): Promise<void> {
    try {
      while (await this.#sendBatch());
    } catch (error) {
      this.#listener.end(error as Error)
    }
  }

  get #isBlocked(): boolean {
    return this.#isInsideEvent || this.#outgoing.writableNeedDrain
  }

  #beat(): void {
    this.#heartbeat = this.#shared.clock.schedule(HEARTBEAT_MS, () => this.#beat())
    // With a filter, the cursor moves on without events.
    if (!this.#isBlocked) this.#outgoing.write(`: still here\nid: ${this.#listener.cursor}\n\n`)
    else if (++this.#stalledHeartbeats >= MAX_STALLED_HEARTBEATS) this.#outgoing.destroy()
  }

  /** Resolves to false after the end. */
  async #sendBatch(): Promise<boolean> {
    const events = await this.#listener.next()
    if (events === null || this.#outgoing.writableEnded) return false
    const count = events[0]!.type === 'record' ? events.length : 0
    // A large event always ends its batch.
    const large = events.at(-1)!.json.length > SLICE_CHARS ? events.pop()! : null
    const text = events.map((event) => `${formatEventFields(event)}${event.json}\n\n`).join('')
    using _ = large && this.#shared.eventMemory.hold(this.#owner, large.source ?? large)
    this.#shared.meters.streamed.mark(count)
    await (large === null ? this.#write(text) : this.#writeSliced(text + formatEventFields(large), large.json))
    return true
  }

  async #writeSliced(prefix: string, json: string): Promise<void> {
    this.#isInsideEvent = true
    await this.#write(prefix)
    for (let at = 0; at < json.length && !this.#outgoing.destroyed;) {
      const splitsSurrogatePair = (json.codePointAt(at + SLICE_CHARS - 1) ?? 0) > 0xffff
      const slice = json.slice(at, at + SLICE_CHARS + (splitsSurrogatePair ? 1 : 0))
      await this.#listener.caller.cpu.run(() => this.#write(slice))
      at += slice.length
    }
    this.#isInsideEvent = false
    await this.#write('\n\n')
  }

  async #write(text: string): Promise<void> {
    if (!this.#outgoing.write(text)) await waitForDrain(this.#outgoing)
    this.#stalledHeartbeats = 0
  }
}

/** The text of an event up to its data. */
function formatEventFields({ type, cursor }: LiveEvent): string {
  return `${type === 'record' ? '' : `event: ${type}\n`}${cursor === null ? '' : `id: ${cursor}\n`}data: `
}
