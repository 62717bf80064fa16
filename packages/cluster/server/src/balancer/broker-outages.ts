import type { Broker } from '@ottla/broker'
import type { BrokerReports } from '@ottla/client/moves'

/** Tracks how long brokers and log directories have been down. A restart forgets this, which only delays repairs. */
export class BrokerOutages {
  readonly #broker: Broker
  /** On the monotonic clock, by broker id. */
  readonly #downSinceMs = new Map<number, number>()
  readonly #directoryFailedSinceMs = new Map<number, number>()

  constructor(broker: Broker) {
    this.#broker = broker
  }

  /** Call this for every metadata image, so that even a brief return ends an outage. */
  update(): void {
    for (const { id, fenced } of this.#broker.metadata.newest.cluster.brokers.values()) {
      if (fenced) this.#begin(id)
      else this.#downSinceMs.delete(id)
    }
  }

  /** An unregistered broker is down for as long as it is among those that have replicas. */
  trackUnregistered(occupied: ReadonlySet<number>): void {
    for (const id of [...occupied, ...this.down()]) {
      if (this.#broker.metadata.newest.cluster.broker(id) !== undefined) continue
      if (occupied.has(id)) this.#begin(id)
      else this.#downSinceMs.delete(id)
    }
  }

  trackDirectories(reports: BrokerReports): void {
    for (const [id, { hasFailedDirectory }] of reports) {
      if (!hasFailedDirectory) {
        this.#directoryFailedSinceMs.delete(id)
      } else if (!this.#directoryFailedSinceMs.has(id)) {
        this.#directoryFailedSinceMs.set(id, this.#broker.clock.monotonic())
      }
    }
  }

  down(): number[] {
    return [...this.#downSinceMs.keys()]
  }

  /** The brokers that have been down for longer than the timeout. */
  dead(): number[] {
    return this.#timedOut(this.#downSinceMs)
  }

  /** The brokers that have reported a failed log directory for longer than the timeout. */
  withDeadDirectory(): number[] {
    return this.#timedOut(this.#directoryFailedSinceMs)
  }

  #timedOut(sinceMs: ReadonlyMap<number, number>): number[] {
    const { clock, metadata } = this.#broker
    const cutoffMs = clock.monotonic() - metadata.balancerConfig.settings.deadBrokerTimeoutMs
    return [...sinceMs.keys()].filter((id) => sinceMs.get(id)! <= cutoffMs)
  }

  #begin(id: number): void {
    if (!this.#downSinceMs.has(id)) this.#downSinceMs.set(id, this.#broker.clock.monotonic())
  }
}
