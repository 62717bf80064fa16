/**
 * Decides whether a broker may serve clients. A broker that cannot work, or that others have replaced, fences itself:
 * it closes the connections of its clients and refuses new ones. Every client knows what to do then, because a dead
 * broker looks the same. An error code would not be enough: the client would ask this broker for its old metadata
 * again.
 *
 * Without a controller, a broker cannot know whether it is cut off or whether the quorum is down. In the second case
 * nobody can replace it, and it must go on. So it asks the other brokers. docs/design.md has the reasons.
 */
import { NetworkError, settledWithin, type Timer } from '@ottla/base'
import { createMetadataRequest, MetadataRequestType } from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { PEER_CLIENT_ID_PREFIX } from './broker-peers.ts'

export interface SelfFencingOptions {
  readonly broker: Pick<Broker, 'id' | 'clusterId' | 'config' | 'clock' | 'logger' | 'metadata' | 'peers'>
  readonly lifecycle: {
    readonly fenced: boolean
    /** When the controller last accepted a heartbeat, in monotonic ms. */
    readonly contactAtMs: number
  }
  /** The reason why this broker's storage does not work, or null. */
  readonly storageFault: () => string | null
  /** True while this broker cannot store new metadata. Its metadata gets old, like without a controller. */
  readonly isMetadataDiskFull: () => boolean
  /** Closes the connections of all clients. */
  readonly disconnectClients: (reason: string) => void
}

/** What another broker says about this one. A broker whose port refuses connections is `dead`. */
type ProbeResult = 'member' | 'fenced' | 'dead' | 'silent'

export class SelfFencing {
  readonly #options: SelfFencingOptions
  readonly #intervalMs: number
  readonly #sessionTimeoutMs: number
  #fencingReason: string | null = null
  #timer: Timer | null = null
  #closed = false

  constructor(options: SelfFencingOptions) {
    const { config } = options.broker
    this.#options = options
    this.#intervalMs = config.number('broker.heartbeat.interval.ms')
    this.#sessionTimeoutMs = Math.max(config.number('broker.session.timeout.ms'), 2 * this.#intervalMs)
    this.#schedule()
  }

  /** The reason why this broker has fenced itself or may have old metadata. null if all is well. */
  get problem(): string | null {
    return this.#fencingReason ?? (this.#hasContact() ? null : this.#noContact)
  }

  /** The reason why a request is refused, or null. Other brokers can always ask for this broker's opinion. */
  refusal(clientId: string): string | null {
    return this.#fencingReason === null || clientId.startsWith(PEER_CLIENT_ID_PREFIX) ? null : this.#fencingReason
  }

  /** Idempotent. */
  close(): void {
    this.#closed = true
    this.#timer?.cancel()
  }

  get #noContact(): string {
    if (this.#options.isMetadataDiskFull()) return 'the disk of the metadata log is full'
    return `no contact to the active controller for more than ${this.#sessionTimeoutMs} ms`
  }

  #hasContact(): boolean {
    const { broker, lifecycle, isMetadataDiskFull } = this.#options
    return !isMetadataDiskFull() && broker.clock.monotonic() - lifecycle.contactAtMs <= this.#sessionTimeoutMs
  }

  #schedule(): void {
    this.#timer = this.#options.broker.clock.schedule(this.#intervalMs, () => {
      void this.#findFencingReason().then((reason) => {
        if (this.#closed) return
        this.#setFencingReason(reason)
        this.#schedule()
      })
    })
  }

  #setFencingReason(reason: string | null): void {
    const { broker, disconnectClients } = this.#options
    const wasFenced = this.#fencingReason !== null
    this.#fencingReason = reason
    if (reason === null) {
      if (wasFenced) broker.logger.log('info', 'the broker serves clients again')
    } else if (!wasFenced) {
      broker.logger.log('warn', `the broker refuses clients, so that they use other brokers: ${reason}`)
      disconnectClients(reason)
    }
  }

  /** Never rejects. */
  async #findFencingReason(): Promise<string | null> {
    const { broker, lifecycle, storageFault } = this.#options
    if (this.#fencingReason === null && storageFault() === null && this.#hasContact()) return null
    const others = broker.metadata.newest.cluster.aliveBrokers().filter(({ id }) => id !== broker.id)
    if (others.length === 0) return null
    const fault = storageFault()
    if (fault !== null) return fault
    if (!this.#hasContact()) {
      const evidence = evidenceOfTakeover(await Promise.all(others.map(({ id }) => this.#probe(id))))
      if (!this.#hasContact()) return evidence === null ? null : `${this.#noContact}, and ${evidence}`
    }
    if (this.#fencingReason === null || lifecycle.fenced) return this.#fencingReason
    // Clients must not see the leaders from before the fence.
    let isCurrent = false
    const current = broker.metadata.caughtUp().then(() => {
      isCurrent = true
    })
    await settledWithin(broker.clock, this.#sessionTimeoutMs, current)
    return isCurrent ? null : this.#fencingReason
  }

  async #probe(brokerId: number): Promise<ProbeResult> {
    const { id, clusterId, clock, peers } = this.#options.broker
    let result: ProbeResult = 'silent'
    const probe = peers.request(brokerId, MetadataRequestType, createMetadataRequest({ topics: [] }), 2).then(
      (response) => {
        if (response.clusterId !== clusterId) return
        result = response.brokers.some(({ nodeId }) => nodeId === id) ? 'member' : 'fenced'
      },
      (error: unknown) => {
        if (error instanceof NetworkError && error.code === 'ECONNREFUSED') result = 'dead'
      },
    )
    await settledWithin(clock, this.#sessionTimeoutMs / 2, probe)
    return result
  }
}

/** The reason to believe that other brokers have taken over, or null. */
function evidenceOfTakeover(results: readonly ProbeResult[]): string | null {
  const count = (wanted: ProbeResult): number => results.filter((result) => result === wanted).length
  if (count('fenced') > 0) return 'other brokers know that this one is fenced'
  // This broker counts for its own side.
  return count('silent') >= 1 + count('member') ? `${count('silent')} of the other brokers do not respond` : null
}
