/**
 * Binds a port before the node can serve requests, because registration needs the port number. Connections that arrive
 * meanwhile are queued.
 */
import { type Address, type Listener, type Network, NetworkError, type Transport } from '@ottla/base'

/** Connections beyond this limit are closed instead of queued. */
const MAX_QUEUED_CONNECTIONS = 1000

export class BoundPort {
  /** The actual address. For port 0 it has the port that the system chose. */
  readonly address: Address
  readonly #listener: Listener
  #queued: Transport[]
  #accept: ((transport: Transport) => void) | null = null

  private constructor(listener: Listener, queued: Transport[]) {
    this.address = listener.address
    this.#listener = listener
    this.#queued = queued
  }

  /** Rejects with ListenError. */
  static async bind(network: Network, listenerName: string, address: Address): Promise<BoundPort> {
    let bound: BoundPort | null = null
    const early: Transport[] = []
    const accept = (transport: Transport): void => {
      if (bound === null) early.push(transport)
      else bound.#onConnection(transport)
    }
    try {
      const listener = await network.listen(address, accept)
      bound = new BoundPort(listener, early)
      return bound
    } catch (error) {
      if (error instanceof NetworkError) throw new ListenError(listenerName, address, error)
      throw error
    }
  }

  /** A Network whose `listen` takes over this port. */
  asNetwork(): Network {
    return {
      listen: async (_address, accept) => {
        this.#accept = accept
        for (const transport of this.#queued.splice(0)) accept(transport)
        return this.#listener
      },
      connect: () => Promise.reject(new NetworkError('this network does not support outgoing connections', 'ENOTSUP')),
    }
  }

  /** Closes the port if `asNetwork` was not used. */
  async release(): Promise<void> {
    for (const transport of this.#queued.splice(0)) transport.destroy()
    this.#accept = (transport) => transport.destroy()
    await this.#listener.close()
  }

  #onConnection(transport: Transport): void {
    if (this.#accept !== null) this.#accept(transport)
    else if (this.#queued.length < MAX_QUEUED_CONNECTIONS) this.#queued.push(transport)
    else transport.destroy()
  }
}

/** A listener could not be opened. `code` is the name of the errno. */
export class ListenError extends Error {
  override name = 'ListenError'
  readonly listener: string
  readonly address: Address
  readonly code: string

  constructor(listener: string, address: Address, cause: NetworkError) {
    const { host, port } = address
    // Without a host, the listener uses all addresses.
    const hostSuffix = host === '' ? '' : ` on ${host}`
    const reason =
      cause.code === 'EADDRINUSE'
        ? `port ${port}${hostSuffix} is in use by another process`
        : `cannot open port ${port}${hostSuffix}: ${cause.code}`
    super(`listener ${listener}: ${reason}`, { cause })
    this.listener = listener
    this.address = address
    this.code = cause.code
  }
}
