import {
  type Address,
  type Listener,
  type Network,
  NetworkError,
  type Random,
  type Transport,
  type TransportOwner,
} from '@ottla/base'

/**
 * A network that breaks connections at random: when they are opened, during a request, and before a response arrives.
 * In the last case, the broker has already stored the records. If the client sends them again, they must not be stored
 * twice.
 */
export class ShakyNetwork implements Network {
  /** The probability that a read or write breaks the connection, from 0 to 1. */
  failures = 0
  broken = 0
  readonly #inner: Network
  readonly #random: Random

  constructor(inner: Network, random: Random) {
    this.#inner = inner
    this.#random = random
  }

  listen(address: Address, accept: (transport: Transport) => void): Promise<Listener> {
    return this.#inner.listen(address, accept)
  }

  async connect(address: Address): Promise<Transport> {
    if (this.strikes()) throw new NetworkError('broken by the test', 'ECONNREFUSED')
    return new ShakyTransport(await this.#inner.connect(address), this)
  }

  strikes(): boolean {
    if (this.#random.float() >= this.failures) return false
    this.broken++
    return true
  }
}

class ShakyTransport implements Transport {
  readonly local: Address
  readonly remote: Address
  readonly #inner: Transport
  readonly #network: ShakyNetwork

  constructor(inner: Transport, network: ShakyNetwork) {
    this.#inner = inner
    this.#network = network
    this.local = inner.local
    this.remote = inner.remote
  }

  get queuedBytes(): number {
    return this.#inner.queuedBytes
  }

  start(owner: TransportOwner): void {
    this.#inner.start({
      readTarget: () => owner.readTarget(),
      onRead: (length) => {
        if (this.#network.strikes()) this.#inner.destroy()
        else owner.onRead(length)
      },
      onDrain: () => owner.onDrain(),
      onClose: (error) => owner.onClose(error),
    })
  }

  write(chunks: readonly Uint8Array[]): void {
    if (!this.#network.strikes()) return this.#inner.write(chunks)
    const all = Buffer.concat(chunks)
    this.#inner.write([all.subarray(0, all.length >> 1)])
    this.#inner.end()
  }

  pause(): void {
    this.#inner.pause()
  }

  resume(): void {
    this.#inner.resume()
  }

  end(): void {
    this.#inner.end()
  }

  destroy(): void {
    this.#inner.destroy()
  }
}
