/** Aggregates produced and consumed records into one event per principal, client, topic and interval. */
import { abridgedString, type Clock, type Timer } from '@ottla/base'
import { type AuditEvent, senderOf } from './event.ts'

/** Clients choose their ids, so beyond this many aggregates per sender, the rest use the client id `*`. */
const MAX_AGGREGATES_PER_SENDER = 1000
/** At this number of ranges, the interval is flushed early. Nothing is dropped. */
const MAX_RANGES = 200_000
const MAX_NAME_LENGTH = 200

/** Records that a client produced or fetched. `to` is exclusive. */
export interface Transfer {
  readonly api: 'Produce' | 'Fetch' | 'ShareFetch'
  readonly topic: string
  readonly partition: number
  readonly from: number
  readonly to: number
  readonly bytes: number
}

interface Client {
  readonly principal: string
  readonly clientHost: string
  readonly clientId: string
}

interface Aggregate {
  readonly first: Client & Pick<Transfer, 'api' | 'topic'>
  readonly firstTime: number
  readonly ranges: Map<number, { readonly partition: number; from: number; to: number }>
  lastTime: number
  bytes: number
}

export class TransferAggregator {
  readonly #clock: Clock
  readonly #intervalMs: number
  readonly #emit: (event: AuditEvent) => void
  readonly #aggregates = new Map<string, Aggregate>()
  readonly #aggregateCountBySender = new Map<string, number>()
  #rangeCount = 0
  #timer: Timer | null = null

  constructor(clock: Clock, intervalMs: number, emit: (event: AuditEvent) => void) {
    this.#clock = clock
    this.#intervalMs = intervalMs
    this.#emit = emit
  }

  add(client: Client, transfer: Transfer): void {
    const { partition, from, to, bytes } = transfer
    const aggregate = this.#aggregateFor(client, transfer, abridgedString(client.clientId, MAX_NAME_LENGTH))
    aggregate.lastTime = this.#clock.now()
    aggregate.bytes += bytes
    const range = aggregate.ranges.get(partition)
    if (range === undefined) {
      aggregate.ranges.set(partition, { partition, from, to })
      if (++this.#rangeCount >= MAX_RANGES) this.flush()
      return
    }
    range.from = Math.min(range.from, from)
    range.to = Math.max(range.to, to)
  }

  flush(): void {
    this.#timer?.cancel()
    this.#timer = null
    for (const { first, firstTime, lastTime: time, bytes, ranges } of this.#aggregates.values()) {
      const { api, topic: name, principal, clientHost: host, clientId } = first
      const details = { clientId, firstTime, bytes, partitions: [...ranges.values()] }
      const event = api === 'Produce' ? 'produced' : 'consumed'
      this.#emit({
        time,
        event,
        principal,
        host,
        api,
        resource: { type: 'TOPIC', name },
        errors: [],
        details,
        count: 1,
      })
    }
    this.#aggregates.clear()
    this.#aggregateCountBySender.clear()
    this.#rangeCount = 0
  }

  #aggregateFor(client: Client, transfer: Transfer, clientId: string): Aggregate {
    const { principal, clientHost } = client
    const { api, topic } = transfer
    const key = `${api} ${topic} ${clientHost} ${principal.length} ${principal}${clientId}`
    const known = this.#aggregates.get(key)
    if (known !== undefined) return known
    const sender = senderOf({ event: 'consumed', principal, host: clientHost })
    const count = this.#aggregateCountBySender.get(sender) ?? 0
    if (count >= MAX_AGGREGATES_PER_SENDER && clientId !== '*') return this.#aggregateFor(client, transfer, '*')
    this.#aggregateCountBySender.set(sender, count + 1)
    this.#timer ??= this.#clock.schedule(this.#intervalMs, () => this.flush())
    const firstTime = this.#clock.now()
    const first = { api, topic, principal, clientHost, clientId }
    const aggregate: Aggregate = { first, firstTime, lastTime: firstTime, bytes: 0, ranges: new Map() }
    this.#aggregates.set(key, aggregate)
    return aggregate
  }
}
