/** Network partitions. As with TCP, nothing is lost: the bytes wait until the partition heals. */
import { type Clock, scheduleAt, type Timer } from '@ottla/base'
import type { SimNetwork } from '@ottla/io-sim'
import { CONTROLLER, hostOf } from '../properties.ts'
import { checkBroker } from './faults.ts'

/** A broker by its id, the controller, all brokers and the controller, all clients, or the clients with one id. */
export type Endpoint = number | 'controller' | 'nodes' | 'clients' | { readonly clientId: string }

export interface Cut {
  /** Ends the partition and delivers the buffered traffic. Idempotent. */
  heal(): void
}

export interface TestNetwork {
  /**
   * Stops all traffic between `left` and `right`, in both directions. Without `right`, cuts `left` off from everything.
   * Throws RangeError if the cluster has no such link.
   */
  cut(left: Endpoint, right?: Endpoint): Cut
  /** Heals all cuts. */
  heal(): void
}

/** One side of a connection. The clients of this package are not among `'clients'`. */
type Party = number | 'controller' | { readonly clientId: string; readonly isInternal: boolean }

export interface NetworkPartitionsOptions {
  readonly brokers: number
  readonly network: SimNetwork
  readonly clock: Clock
  /** Called when a broker has been cut off from the controller for a full session timeout. */
  readonly fence: (brokerId: number) => Promise<void>
}

/** Kafka's default of `broker.session.timeout.ms`. */
const BROKER_SESSION_TIMEOUT_MS = 9000

export class NetworkPartitions implements TestNetwork {
  /** Called after a cut has healed. */
  onHealed: () => void = () => {}
  readonly #options: NetworkPartitionsOptions
  readonly #nodes: ReadonlyMap<string, Party>
  readonly #cuts = new Map<Cut, (a: Party, b: Party) => boolean>()
  /** The brokers that cannot reach the controller. */
  readonly #sessions = new Map<number, { readonly endMs: number; readonly timer: Timer; fenced?: Promise<void> }>()

  constructor(options: NetworkPartitionsOptions) {
    this.#options = options
    const ids = Array.from({ length: options.brokers }, (_, index) => index + 1)
    const nodes = ids.map((id): [string, Party] => [hostOf(id), id])
    this.#nodes = new Map(ids.length > 1 ? [...nodes, [CONTROLLER.host, 'controller']] : nodes)
  }

  get hasCutNodes(): boolean {
    const nodes = [...this.#nodes.values()]
    return nodes.some((a) => nodes.some((b) => this.isCut(a, b)))
  }

  cut(left: Endpoint, right?: Endpoint): Cut {
    this.#check(left, right)
    const isOther = (party: Party): boolean => (right === undefined ? !covers(left, party) : covers(right, party))
    const separates = (a: Party, b: Party): boolean =>
      a !== b && ((covers(left, a) && isOther(b)) || (covers(left, b) && isOther(a)))
    const healNodes = this.#options.network.partition((from, to) => {
      const [a, b] = [this.#nodes.get(from), this.#nodes.get(to)]
      return a !== undefined && b !== undefined && separates(a, b)
    })
    const cut: Cut = {
      heal: () => {
        if (!this.#cuts.delete(cut)) return
        healNodes()
        this.#watchSessions()
        this.onHealed()
      },
    }
    this.#cuts.set(cut, separates)
    this.#watchSessions()
    return cut
  }

  heal(): void {
    for (const cut of this.#cuts.keys()) cut.heal()
  }

  isCut(a: Party, b: Party): boolean {
    if (b === 'controller' && this.#options.brokers === 1) return false
    for (const separates of this.#cuts.values()) {
      if (separates(a, b)) return true
    }
    return false
  }

  /** Resolves when the brokers whose sessions have ended are fenced. */
  async fenceOverdue(): Promise<void> {
    for (const [id, { endMs }] of this.#sessions) {
      if (endMs <= this.#options.clock.now()) await this.#fence(id)
    }
  }

  async #fence(id: number): Promise<void> {
    const session = this.#sessions.get(id)!
    await (session.fenced ??= this.#options.fence(id))
  }

  #watchSessions(): void {
    const { clock, brokers } = this.#options
    for (let id = 1; id <= brokers; id++) {
      const session = this.#sessions.get(id)
      if (!this.isCut(id, 'controller')) {
        session?.timer.cancel()
        this.#sessions.delete(id)
      } else if (session === undefined) {
        const endMs = clock.now() + BROKER_SESSION_TIMEOUT_MS
        // The request fails only if the cluster stops meanwhile.
        this.#sessions.set(id, { endMs, timer: scheduleAt(clock, endMs, () => void this.#fence(id).catch(() => {})) })
      }
    }
  }

  #check(left: Endpoint, right: Endpoint | undefined): void {
    const { brokers } = this.#options
    const given = right === undefined ? [left] : [left, right]
    const isClient = (endpoint: Endpoint): boolean =>
      endpoint === 'clients' || (typeof endpoint === 'object' && typeof endpoint.clientId === 'string')
    for (const endpoint of given) {
      if (typeof endpoint === 'number') {
        checkBroker(endpoint, brokers)
      } else if (endpoint !== 'controller' && endpoint !== 'nodes' && !isClient(endpoint)) {
        const advice = "Use the id of a broker, 'controller', 'nodes', 'clients' or { clientId }"
        throw new RangeError(`unknown network endpoint ${JSON.stringify(endpoint)}. ${advice}`)
      }
    }
    const clients = given.filter(isClient).length
    if (brokers === 1 && (given.includes('controller') || (given.length === 2 && clients === 0))) {
      throw new RangeError('this cluster has one node. Start it with `brokers: 3` to cut the network between nodes')
    }
    if (clients === 2 || (clients === 1 && given.includes('controller')) || (left === right && left !== 'nodes')) {
      throw new RangeError(
        `cannot cut the network between ${JSON.stringify(left)} and ${JSON.stringify(right)}: they never connect to each other`,
      )
    }
  }
}

function covers(endpoint: Endpoint, party: Party): boolean {
  if (typeof party !== 'object') return endpoint === party || endpoint === 'nodes'
  return typeof endpoint === 'object'
    ? endpoint.clientId === party.clientId
    : endpoint === 'clients' && !party.isInternal
}
