// The topics of one life cycle, with a ledger of every record that was acknowledged.
import type { Random } from '@ottla/base'
import { json, type Kafka, readRanges, string, type Topic, topic } from '@ottla/client'

export interface Order {
  readonly customer: string
  readonly product: string
  readonly amount: number
}

export interface Customer {
  readonly region: string
}

export interface Sale extends Order, Customer {
  readonly input: 'orders' | 'refunds'
  readonly timestamp: number
}

export const INPUTS = ['orders', 'refunds', 'customers'] as const

const CUSTOMERS = 24
const PRODUCTS = 7
const REGIONS = 5
const SALES_PER_BATCH = 150
const SALE_INTERVAL_MS = 1300
const HOUR_MS = 3_600_000

export function pick<T>(random: Random, choices: readonly T[]): T {
  return choices[random.below(choices.length)]!
}

export class Shop {
  readonly sales: Sale[] = []
  /** Later than each customer's first row, and earlier than all sales. */
  readonly openedAt: number = Date.now() - 3 * HOUR_MS
  readonly prefix: string
  readonly #kafka: Kafka
  readonly #random: Random
  readonly #producer: ReturnType<Kafka['producer']>
  /** The current region of each customer. */
  readonly #regions = Array.from({ length: CUSTOMERS }, (_, customer) => `r${customer % REGIONS}`)

  constructor(kafka: Kafka, prefix: string, random: Random) {
    this.prefix = prefix
    this.#kafka = kafka
    this.#random = random
    this.#producer = kafka.producer()
  }

  topic<V>(name: string): Topic<string, V> {
    return topic(`${this.prefix}.${name}`, { key: string(), value: json<V>() })
  }

  /** Resolves to the partition counts. */
  async open(): Promise<string> {
    const topics = INPUTS.map((input) => ({
      name: this.topic(input).name,
      partitions: 1 + this.#random.below(4),
      configs: { 'cleanup.policy': input === 'customers' ? 'compact' : 'delete' },
    }))
    await this.#kafka.admin().topics.create(topics)
    const customers = Array.from({ length: CUSTOMERS }, (_, n) => ({
      key: `c${n}`,
      value: { region: this.#regions[n]! },
      timestamp: this.openedAt - HOUR_MS,
    }))
    await this.#producer.sendBatch(this.topic<Customer>('customers'), customers)
    return topics.map(({ partitions }) => partitions).join('/')
  }

  /** Sales are keyed by customer, and are in time order within each partition. */
  async sell(): Promise<void> {
    const random = this.#random
    await this.#moveCustomer()
    const batch = Array.from({ length: SALES_PER_BATCH }, (_, index): Sale => {
      const customer = random.below(CUSTOMERS)
      return {
        input: random.below(4) === 0 ? 'refunds' : 'orders',
        customer: `c${customer}`,
        region: this.#regions[customer]!,
        product: `p${random.below(PRODUCTS)}`,
        amount: 1 + random.below(99),
        timestamp: this.openedAt + (this.sales.length + index + 1) * SALE_INTERVAL_MS,
      }
    })
    this.sales.push(...batch)
    const inputs = ['orders', 'refunds'] as const
    // Otherwise the producer would not know of added partitions for minutes.
    await this.#kafka.engine.refresh(inputs.map((input) => this.topic(input).name))
    const sends = inputs.map((input) =>
      this.#producer.sendBatch(
        this.topic<Order>(input),
        batch
          .filter((sale) => sale.input === input)
          .map(({ customer, product, amount, timestamp }) => ({
            key: customer,
            value: { customer, product, amount },
            timestamp,
          })),
      ),
    )
    await Promise.all(sends)
  }

  /** The move happens after all sales so far, which must keep the old region even if they are processed later. */
  async #moveCustomer(): Promise<void> {
    const [customer, region] = [this.#random.below(CUSTOMERS), `r${this.#random.below(REGIONS)}`]
    this.#regions[customer] = region
    const table = this.topic<Customer>('customers')
    const timestamp = this.openedAt + this.sales.length * SALE_INTERVAL_MS + 1
    await this.#kafka.engine.refresh([table.name])
    await this.#producer.send(table, { key: `c${customer}`, value: { region }, timestamp })
  }

  /** All committed records of a topic, in the order of each partition. */
  async read(name: string): Promise<{ readonly key: Buffer | null; readonly value: Buffer | null }[]> {
    const found: { key: Buffer | null; value: Buffer | null }[] = []
    const copy = (bytes: Buffer | null): Buffer | null => bytes && Buffer.from(bytes)
    await readRanges(
      this.#kafka,
      await this.#kafka.admin().offsets.ranges(name),
      async (records) => {
        for (const { key, value } of records) found.push({ key: copy(key), value: copy(value) })
        return null
      },
      { isolationLevel: 'read_committed' },
    )
    return found
  }

  close(): Promise<void> {
    return this.#producer.close()
  }
}

/** Describes the first few keys whose results differ. Empty if none does. */
export function differences(expected: ReadonlyMap<string, number>, found: ReadonlyMap<string, number>): string {
  return [...new Set([...expected.keys(), ...found.keys()])]
    .filter((key) => expected.get(key) !== found.get(key))
    .slice(0, 3)
    .map((key) => `${key} is ${found.get(key)} instead of ${expected.get(key)}`)
    .join(', ')
}
