/**
 * Decides whether a broker may serve clients. A broker that cannot work, or that others have replaced, steps aside: it
 * closes the connections of its clients and refuses new ones. Every client knows what to do then, because a dead broker
 * looks the same. An error code would not be enough: the client would ask this broker for its old metadata again.
 *
 * Without a controller, a broker cannot know whether it is cut off or whether the quorum is down. In the second case
 * nobody can replace it, and it must go on. So it asks the other brokers. docs/design.md has the reasons.
 */
import { NetworkError, settledWithin, type Timer } from '@ottla/base'
import { createMetadataRequest, MetadataRequestType } from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { STANDING_CLIENT_ID } from './broker-peers.ts'

export interface StandingOptions {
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
type Opinion = 'member' | 'fenced' | 'dead' | 'silent'

export class Standing {
  readonly #options: StandingOptions
  readonly #intervalMs: number
  readonly #sessionMs: number
  #aside: string | null = null
  #timer: Timer | null = null
  #closed = false

  constructor(options: StandingOptions) {
    const { config } = options.broker
    this.#options = options
    this.#intervalMs = config.number('broker.heartbeat.interval.ms')
    this.#sessionMs = Math.max(config.number('broker.session.timeout.ms'), 2 * this.#intervalMs)
    this.#schedule()
  }

  /** The reason why this broker has stepped aside or may have old metadata. null if all is well. */
  get problem(): string | null {
    return this.#aside ?? (this.#hasContact() ? null : this.#noContact)
  }

  /** The reason why a request is refused, or null. Other brokers can always ask for this broker's opinion. */
  refusal(clientId: string): string | null {
    return this.#aside === null || clientId.startsWith(STANDING_CLIENT_ID) ? null : this.#aside
  }

  /** Idempotent. */
  close(): void {
    this.#closed = true
    this.#timer?.cancel()
  }

  get #noContact(): string {
    if (this.#options.isMetadataDiskFull()) return 'the disk of the metadata log is full'
    return `no contact to the active controller for more than ${this.#sessionMs} ms`
  }

  #hasContact(): boolean {
    const { broker, lifecycle, isMetadataDiskFull } = this.#options
    return !isMetadataDiskFull() && broker.clock.monotonic() - lifecycle.contactAtMs <= this.#sessionMs
  }

  #schedule(): void {
    this.#timer = this.#options.broker.clock.schedule(this.#intervalMs, () => {
      void this.#reasonToStepAside().then((reason) => {
        if (this.#closed) return
        this.#become(reason)
        this.#schedule()
      })
    })
  }

  #become(reason: string | null): void {
    const { broker, disconnectClients } = this.#options
    const wasAside = this.#aside !== null
    this.#aside = reason
    if (reason === null) {
      if (wasAside) broker.logger.log('info', 'the broker serves clients again')
    } else if (!wasAside) {
      broker.logger.log('warn', `the broker refuses clients, so that they use other brokers: ${reason}`)
      disconnectClients(reason)
    }
  }

  /** Never rejects. */
  async #reasonToStepAside(): Promise<string | null> {
    const { broker, lifecycle, storageFault } = this.#options
    if (this.#aside === null && storageFault() === null && this.#hasContact()) return null
    const others = broker.metadata.newest.cluster.aliveBrokers().filter(({ id }) => id !== broker.id)
    if (others.length === 0) return null
    const fault = storageFault()
    if (fault !== null) return fault
    if (!this.#hasContact()) {
      const verdict = verdictOf(await Promise.all(others.map(({ id }) => this.#opinionOf(id))))
      if (!this.#hasContact()) return verdict === null ? null : `${this.#noContact}, and ${verdict}`
    }
    if (this.#aside === null || lifecycle.fenced) return this.#aside
    // Clients must not see the leaders from before the fence.
    let isCurrent = false
    const current = broker.metadata.caughtUp().then(() => {
      isCurrent = true
    })
    await settledWithin(broker.clock, this.#sessionMs, current)
    return isCurrent ? null : this.#aside
  }

  async #opinionOf(brokerId: number): Promise<Opinion> {
    const { id, clusterId, clock, peers } = this.#options.broker
    let opinion: Opinion = 'silent'
    const asked = peers.request(brokerId, MetadataRequestType, createMetadataRequest({ topics: [] }), 2).then(
      (response) => {
        if (response.clusterId !== clusterId) return
        opinion = response.brokers.some(({ nodeId }) => nodeId === id) ? 'member' : 'fenced'
      },
      (error: unknown) => {
        if (error instanceof NetworkError && error.code === 'ECONNREFUSED') opinion = 'dead'
      },
    )
    await settledWithin(clock, this.#sessionMs / 2, asked)
    return opinion
  }
}

/** The reason to believe that other brokers have taken over, or null. */
function verdictOf(opinions: readonly Opinion[]): string | null {
  const count = (wanted: Opinion): number => opinions.filter((opinion) => opinion === wanted).length
  if (count('fenced') > 0) return 'other brokers know that this one is fenced'
  // This broker counts for its own side.
  return count('silent') >= 1 + count('member') ? `${count('silent')} of the other brokers do not respond` : null
}
