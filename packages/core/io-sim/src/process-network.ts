import type { Address, Listener, Network, Transport, TransportOwner } from '@ottla/base'

/**
 * The network of one process, on top of a shared one. After a kill its ports are free, its connections are closed, and
 * none of its callbacks run.
 */
export class ProcessNetwork implements Network {
  readonly #network: Network
  readonly #listeners = new Set<Listener>()
  readonly #transports = new Set<Transport>()
  #alive = true

  constructor(network: Network) {
    this.#network = network
  }

  get alive(): boolean {
    return this.#alive
  }

  async listen(address: Address, accept: (transport: Transport) => void): Promise<Listener> {
    const listener = await this.#network.listen(address, (transport) => {
      if (this.#alive) accept(this.#track(transport))
      else transport.destroy()
    })
    this.#listeners.add(listener)
    if (!this.#alive) await listener.close()
    return await this.#whileAlive(listener)
  }

  async connect(address: Address): Promise<Transport> {
    await this.#whileAlive(null)
    const transport = await this.#network.connect(address)
    if (!this.#alive) transport.destroy()
    return await this.#whileAlive(this.#track(transport))
  }

  kill(): void {
    this.#alive = false
    for (const listener of this.#listeners) void listener.close()
    for (const transport of this.#transports) transport.destroy()
    this.#transports.clear()
  }

  /** Never resolves after the process has died. */
  #whileAlive<T>(value: T): Promise<T> {
    return this.#alive ? Promise.resolve(value) : new Promise(() => {})
  }

  #track(transport: Transport): Transport {
    this.#transports.add(transport)
    return new ProcessTransport(transport, {
      isAlive: () => this.#alive,
      closed: () => this.#transports.delete(transport),
      own: (secure) => this.#track(secure),
    })
  }
}

interface ProcessLifecycle {
  isAlive(): boolean
  closed(): void
  own(transport: Transport): Transport
}

class ProcessTransport implements Transport {
  readonly local: Address
  readonly remote: Address
  readonly peerSubject: string | null
  readonly handshake?: () => Promise<Transport | null>
  readonly #transport: Transport
  readonly #lifecycle: ProcessLifecycle

  constructor(transport: Transport, lifecycle: ProcessLifecycle) {
    this.local = transport.local
    this.remote = transport.remote
    this.#transport = transport
    this.#lifecycle = lifecycle
    this.peerSubject = transport.peerSubject ?? null
    const { handshake } = transport
    if (handshake === undefined) return
    this.handshake = async () => {
      const secure = await handshake()
      lifecycle.closed()
      return secure === null ? null : lifecycle.own(secure)
    }
  }

  get queuedBytes(): number {
    return this.#transport.queuedBytes
  }

  start(owner: TransportOwner): void {
    const lifecycle = this.#lifecycle
    this.#transport.start({
      readTarget: () => owner.readTarget(),
      onRead: (length) => {
        if (lifecycle.isAlive()) owner.onRead(length)
      },
      onDrain: () => {
        if (lifecycle.isAlive()) owner.onDrain()
      },
      onClose: (error) => {
        lifecycle.closed()
        if (lifecycle.isAlive()) owner.onClose(error)
      },
    })
  }

  write(chunks: readonly Uint8Array[]): void {
    this.#transport.write(chunks)
  }

  pause(): void {
    this.#transport.pause()
  }

  resume(): void {
    this.#transport.resume()
  }

  end(): void {
    this.#transport.end()
  }

  destroy(): void {
    this.#transport.destroy()
  }
}
