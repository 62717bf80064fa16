// A bad network between clients and one broker: it cuts connections, holds bytes back and changes them.
import { connect, createServer, type Socket } from 'node:net'
import { sleep } from './process.ts'

/** How often each fault happens: from 0 (never) to 1 (for each chunk of data that the proxy receives). */
export interface Faults {
  readonly cut: number
  /** Holds the chunk back for up to 200 ms. */
  readonly delay: number
  /**
   * Changes a byte of a record, or the length of a message. Clients cannot notice other changes, because Kafka's
   * protocol has no checksum for them.
   */
  readonly corrupt: number
}

/** Records whose values contain this can be corrupted. */
export const MARK = 'record-'
const MAX_DELAY_MS = 200
const NONE: Faults = { cut: 0, delay: 0, corrupt: 0 }

export class Proxy {
  faults: Faults = NONE
  /** The time in ms that bytes need in each direction. */
  latencyMs = 0
  readonly happened = { cut: 0, delay: 0, corrupt: 0 }
  /** How often a client has sent data after receiving some. */
  roundTrips = 0
  #lastSender: 'client' | 'server' = 'server'
  readonly #sockets = new Set<Socket>()
  readonly #server = createServer({ noDelay: true }, (client) => this.#join(client))
  /** The port that new connections lead to. */
  to: number

  constructor(to: number) {
    this.to = to
  }

  async listen(port: number): Promise<void> {
    await new Promise<void>((resolve) => this.#server.listen(port, '127.0.0.1', resolve))
  }

  close(): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  #join(client: Socket): void {
    const broker = connect({ port: this.to, host: '127.0.0.1', noDelay: true })
    // A late write can meet a connection that the other side has reset.
    for (const socket of [client, broker]) socket.on('error', () => {})
    void this.#pass(client, broker, 'client')
    void this.#pass(broker, client, 'server')
  }

  async #pass(from: Socket, to: Socket, sender: 'client' | 'server'): Promise<void> {
    this.#sockets.add(from)
    from.on('close', () => this.#sockets.delete(from))
    try {
      for await (const chunk of from as AsyncIterable<Buffer>) {
        if (sender === 'client' && this.#lastSender === 'server') this.roundTrips++
        this.#lastSender = sender
        if (this.#strikes('cut')) break
        if (this.#strikes('delay')) await sleep(Math.random() * MAX_DELAY_MS)
        if (this.#strikes('corrupt')) corrupt(chunk)
        if (this.latencyMs === 0) to.write(chunk)
        else setTimeout(() => to.destroyed || to.write(chunk), this.latencyMs)
      }
    } catch {
      // The other side ended the connection.
    }
    from.destroy()
    to.destroy()
  }

  #strikes(fault: keyof Faults): boolean {
    if (Math.random() >= this.faults[fault]) return false
    this.happened[fault]++
    return true
  }
}

function corrupt(chunk: Buffer): void {
  const at = chunk.indexOf(MARK)
  if (at >= 0) chunk[at] = 0
  else chunk.fill(0x7f, 0, 4)
}
