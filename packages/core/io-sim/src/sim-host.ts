import {
  type Address,
  ConnectFailedError,
  type Listener,
  type Network,
  NetworkError,
  type Transport,
} from '@ottla/base'
import type { SimNetwork } from './sim-network.ts'
import { SimTransport } from './sim-transport.ts'

/**
 * A machine in the simulated network, and the Network of the process that runs on it. The name of a host is its
 * address. `0.0.0.0`, `127.0.0.1`, `localhost` and the empty name mean the host itself.
 */
export class SimHost implements Network {
  readonly name: string
  readonly #network: SimNetwork
  readonly #listeners = new Map<number, (transport: Transport) => void>()
  readonly #transports = new Set<SimTransport>()
  #nextPort = FIRST_EPHEMERAL_PORT
  #incarnation = 0
  #reachable = true
  #paused = false
  #pausedWork: (() => void)[] = []

  constructor(network: SimNetwork, name: string) {
    this.#network = network
    this.name = name
  }

  /** The number of processes that have run here. Callbacks of earlier processes do not run any more. */
  get incarnation(): number {
    return this.#incarnation
  }

  get reachable(): boolean {
    return this.#reachable
  }

  get connections(): number {
    return this.#transports.size
  }

  async listen(address: Address, accept: (transport: Transport) => void): Promise<Listener> {
    const port = address.port === 0 ? this.#freePort() : address.port
    if (this.#listeners.has(port)) throw new NetworkError(`listen ${this.name}:${port}: EADDRINUSE`, 'EADDRINUSE')
    this.#listeners.set(port, accept)
    return {
      address: { host: this.name, port },
      close: async () => {
        if (this.#listeners.get(port) === accept) this.#listeners.delete(port)
      },
    }
  }

  connect(address: Address): Promise<Transport> {
    const name = SELF_NAMES.has(address.host) ? this.name : this.#network.resolve(address.host, this.name)
    const local = { host: this.name, port: this.#freePort() }
    const incarnation = this.#incarnation
    return new Promise((resolve, reject) => {
      const settle = (run: () => void): void => {
        if (this.#incarnation === incarnation) this.run(run)
      }
      const timer = this.#network.clock.schedule(this.#network.connectTimeoutMs, () =>
        settle(() => reject(new ConnectFailedError(`connect ${name}:${address.port}: ETIMEDOUT`, 'ETIMEDOUT'))),
      )
      // Connecting takes one round trip.
      this.#network.transmit(this.name, name, 0, 0, () => {
        const response = this.#network.find(name)?.accept(local, address.port, this) ?? null
        if (response === 'silence') return
        this.#network.transmit(name, this.name, 0, 0, () => {
          timer.cancel()
          settle(() => {
            if (response !== null) resolve(response)
            else reject(new ConnectFailedError(`connect ${name}:${address.port}: ECONNREFUSED`, 'ECONNREFUSED'))
          })
        })
      })
    })
  }

  /**
   * Kills the process, closing its listeners and connections without callbacks. `silent` simulates a host failure,
   * which sends no resets.
   */
  kill(options: { readonly silent?: boolean } = {}): void {
    this.#incarnation++
    this.#paused = false
    this.#pausedWork = []
    this.#listeners.clear()
    this.#reachable = options.silent !== true
    for (const transport of this.transports()) transport.abandon(options.silent === true)
    this.#transports.clear()
  }

  /** The process is paused (SIGSTOP). Its machine still accepts connections and bytes while the buffers have room. */
  pause(): void {
    this.#paused = true
  }

  resume(): void {
    this.#paused = false
    const pausedWork = this.#pausedWork
    this.#pausedWork = []
    const incarnation = this.#incarnation
    for (const work of pausedWork) {
      this.#network.clock.defer(() => {
        if (this.#incarnation === incarnation) this.run(work)
      })
    }
  }

  /** Runs `work` now, or on resume if the process is paused. Used by SimTransport. */
  run(work: () => void): void {
    if (this.#paused) this.#pausedWork.push(work)
    else work()
  }

  get paused(): boolean {
    return this.#paused
  }

  /** Restarts the host after a silent kill. Data on its old connections then triggers a reset. */
  boot(): void {
    this.#reachable = true
  }

  /** Creates the other end of a new connection. null means that the connection is refused. For SimNetwork. */
  accept(from: Address, port: number, peer: SimHost): SimTransport | 'silence' | null {
    if (!this.#reachable) return 'silence'
    const accept = this.#listeners.get(port)
    if (accept === undefined) return null
    const to = { host: this.name, port }
    const serverEnd = new SimTransport(this.#network, this, to, from)
    const clientEnd = new SimTransport(this.#network, peer, from, to)
    SimTransport.link(serverEnd, clientEnd)
    this.#transports.add(serverEnd)
    peer.#transports.add(clientEnd)
    this.run(() => accept(serverEnd))
    return clientEnd
  }

  forget(transport: SimTransport): void {
    this.#transports.delete(transport)
  }

  /** The connections of this host, oldest first. */
  transports(): SimTransport[] {
    return [...this.#transports]
  }

  #freePort(): number {
    while (this.#listeners.has(this.#nextPort)) this.#nextPort++
    const port = this.#nextPort++
    if (this.#nextPort > LAST_PORT) this.#nextPort = FIRST_EPHEMERAL_PORT
    return port
  }
}

const SELF_NAMES: ReadonlySet<string> = new Set(['', '0.0.0.0', '127.0.0.1', '::1', 'localhost'])
const FIRST_EPHEMERAL_PORT = 32_768
const LAST_PORT = 65_535
