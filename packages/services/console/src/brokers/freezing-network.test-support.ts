import type { Address, Listener, Network, Transport } from '@ottla/base'

/**
 * A network in which one port can hang like a stopped process: it accepts connections, but gets no request until the
 * thaw.
 */
export class FreezingNetwork implements Network {
  readonly #inner: Network
  readonly #held: (() => void)[] = []
  #port: number | null = null

  constructor(inner: Network) {
    this.#inner = inner
  }

  freeze(port: number): void {
    this.#port = port
  }

  thaw(): void {
    this.#port = null
    for (const write of this.#held.splice(0)) write()
  }

  listen(address: Address, accept: (transport: Transport) => void): Promise<Listener> {
    return this.#inner.listen(address, accept)
  }

  async connect(address: Address): Promise<Transport> {
    const transport = await this.#inner.connect(address)
    const write = transport.write.bind(transport)
    transport.write = (chunks) => {
      if (address.port !== this.#port) return write(chunks)
      const copy = Buffer.concat(chunks)
      this.#held.push(() => write([copy]))
    }
    return transport
  }
}
