import { connect, type Socket } from 'node:net'
import { ApiKey } from '@ottla/protocol'

export const CONSUMER_TIMING = { maxWaitTimeInMs: 20, heartbeatInterval: 150 } as const

/** One fetch may predate the last step, one may be out of range, and one delivers records. */
const IDLE_FETCHES = 4

/** Tells when a consumer has nothing left to do, from its events and its sockets instead of the clock. */
export class Activity {
  readonly #pending = new Set<unknown>()
  readonly #fetching = new Set<Socket>()
  #idleFetches = 0
  #onChange = (): void => {}

  /** The consumer is busy until the returned function is called. */
  begin(): () => void {
    const end = (): void => {
      if (this.#pending.delete(end)) this.changed()
    }
    this.#pending.add(end)
    return end
  }

  changed(): void {
    this.#idleFetches = 0
    this.#onChange()
  }

  fetched(): void {
    // The replacement fetches a repositioned partition on a second connection, which may be slower.
    if (this.#fetching.size === 0) this.#idleFetches++
    this.#onChange()
  }

  async until(condition: () => boolean): Promise<void> {
    while (!condition()) await new Promise<void>((resolve) => (this.#onChange = resolve))
  }

  async settle(isRunning: () => boolean): Promise<void> {
    this.#idleFetches = 0
    await this.until(() => this.#pending.size === 0 && (!isRunning() || this.#idleFetches >= IDLE_FETCHES))
  }

  /** Counts connection attempts, and all requests except the periodic ones, as work. */
  readonly socketFactory = ({
    host,
    port,
    onConnect,
  }: {
    host: string
    port: number
    onConnect: () => void
  }): Socket => {
    const connected = this.begin()
    const socket = connect({ host, port, noDelay: true }, onConnect).once('connect', connected)
    const requests = new Map<number, () => void>()
    const onSent = frameReader((frame) => {
      const apiKey = frame.readInt16BE(0)
      const correlationId = frame.readInt32BE(4)
      if (apiKey === ApiKey.Fetch) {
        this.#fetching.add(socket)
        requests.set(correlationId, () => this.#fetching.delete(socket))
      } else if (apiKey !== ApiKey.Heartbeat) {
        requests.set(correlationId, this.begin())
      }
    })
    const write = socket.write.bind(socket)
    socket.write = (chunk: Buffer, ...rest: unknown[]) => {
      onSent(chunk)
      return write(chunk, ...(rest as []))
    }
    socket.on(
      'data',
      frameReader((frame) => requests.get(frame.readInt32BE(0))?.()),
    )
    return socket.once('close', () => {
      for (const end of [connected, ...requests.values()]) end()
    })
  }
}

function frameReader(onFrame: (frame: Buffer) => void): (chunk: Buffer) => void {
  let buffered = Buffer.alloc(0)
  return (chunk) => {
    buffered = Buffer.concat([buffered, chunk])
    while (buffered.length >= 4 && buffered.length >= 4 + buffered.readInt32BE(0)) {
      onFrame(buffered.subarray(4))
      buffered = buffered.subarray(4 + buffered.readInt32BE(0))
    }
  }
}
