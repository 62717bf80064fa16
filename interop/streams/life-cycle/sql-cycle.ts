// The life cycle of generated SQL queries: an aggregate of the orders, directly or behind a query that enriches them.
import type { SqlClient } from '@ottla/sql/client'
import type { Cycle } from './cycle.ts'
import { differences, pick } from './shop.ts'

/** A SQL server that all life cycles share. */
export interface SharedServer {
  /** Retries while the server restarts. */
  use<T>(work: (client: SqlClient) => Promise<T>): Promise<T>
  crash(): Promise<void>
}

export class SqlCycle {
  readonly #cycle: Cycle
  readonly #server: SharedServer
  readonly #groupBy: 'customer' | 'product' | 'region'
  readonly #windowMs: number | null
  readonly #isChained: boolean
  #filter = 0

  constructor(cycle: Cycle, server: SharedServer) {
    const { random } = cycle
    this.#cycle = cycle
    this.#server = server
    this.#groupBy = pick(random, ['customer', 'product', 'region'] as const)
    this.#windowMs = pick(random, [null, null, 60_000])
    this.#isChained = random.below(2) === 0
  }

  async run(steps: number): Promise<void> {
    const cycle = this.#cycle
    const { shop, random } = cycle
    const counts = await shop.open()
    await shop.sell()
    const settings = (input: string): string =>
      `with (kafka_topic = '${shop.topic(input).name}', value_format = 'json')`
    const statements = [
      `create stream if not exists ${this.#name('orders')} (id string key, product string, amount bigint) ${settings('orders')};`,
      `create table if not exists ${this.#name('customers')} (id string primary key, region string) ${settings('customers')};`,
      ...this.#queries(),
    ]
    cycle.note('SQL', `${counts} ${this.#queries().join(' ')}`)
    for (const statement of statements) await this.#execute(statement)
    const actions = [
      ...Array.from({ length: 3 }, () => () => cycle.addPartitions(() => true)),
      () => this.#replace(),
      () => this.#restart(),
      () => this.#rebuild(),
      () => this.#rebuild(),
      () => (random.below(4) === 0 ? this.#crash() : this.#restart()),
    ]
    await this.#settle()
    for (let step = 0; step < steps; step++) {
      await shop.sell()
      await pick(random, actions)()
      await shop.sell()
      await this.#settle()
    }
    for (const { id } of await this.#running()) await this.#execute(`terminate ${id};`)
  }

  #name(name: string): string {
    return `${this.#cycle.shop.prefix}_${name}`.toUpperCase()
  }

  #queries(): string[] {
    const [orders, customers, sales, totals] = ['orders', 'customers', 'sales', 'totals'].map((n) => this.#name(n))
    const isJoined = this.#groupBy === 'region'
    const from = isJoined ? `${orders} o join ${customers} c on o.id = c.id` : `${orders} o`
    const key = { customer: 'o.id', product: 'o.product', region: 'c.region' }[this.#groupBy]
    const window = this.#windowMs === null ? '' : `window tumbling (size ${this.#windowMs} milliseconds)`
    const aggregate = (source: string, by: string): string =>
      `create or replace table ${totals} as select ${by} as k, sum(o.amount) as total from ${source} ${window} where o.amount > ${this.#filter} group by ${by};`
    if (!this.#isChained) return [aggregate(from, key)]
    return [
      `create or replace stream ${sales} as select o.id, as_value(${key}) as k, o.amount from ${from};`,
      aggregate(`${sales} o`, 'o.k'),
    ]
  }

  async #execute(statement: string): Promise<void> {
    await this.#server.use((client) => client.execute(statement))
  }

  /** The queries of this life cycle, each after the one that it reads. */
  async #running(): Promise<{ readonly id: string; readonly applicationId: string }[]> {
    const [shown] = await this.#server.use((client) => client.execute('show queries;'))
    const { queries } = shown as { queries: readonly { id: string; sinks: readonly string[] }[] }
    const groups = await this.#cycle.site.kafka.admin().groups.list()
    return ['sales', 'totals'].flatMap((sink) => {
      const id = queries.find(({ sinks }) => sinks.includes(this.#name(sink)))?.id
      const applicationId = groups.find(({ groupId }) => groupId.startsWith(`sql-${this.#name(sink)}-`))?.groupId
      return id === undefined || applicationId === undefined ? [] : [{ id, applicationId }]
    })
  }

  async #settle(): Promise<void> {
    const { shop } = this.#cycle
    const windowMs = this.#windowMs
    const expected = new Map<string, number>()
    for (const sale of shop.sales.filter(({ input }) => input === 'orders')) {
      const key = `${sale[this.#groupBy]}@${windowMs === null ? 0 : sale.timestamp - (sale.timestamp % windowMs)}`
      expected.set(key, (expected.get(key) ?? 0) + sale.amount)
    }
    await this.#cycle.settle(
      async () => (await this.#running()).map(({ applicationId }) => applicationId),
      async () => {
        const found = new Map<string, number>()
        for (const { key, value } of await shop.read(this.#name('totals'))) {
          const id = windowMs === null ? `${String(key)}@0` : `${String(key!.subarray(0, -8))}@${windowStart(key!)}`
          if (value === null) found.delete(id)
          else found.set(id, (JSON.parse(String(value)) as { TOTAL: number }).TOTAL)
        }
        return differences(expected, found)
      },
    )
  }

  async #replace(): Promise<void> {
    this.#cycle.note('replace')
    this.#filter--
    await this.#execute(this.#queries().at(-1)!)
  }

  async #restart(): Promise<void> {
    this.#cycle.note('pause and resume')
    const { id } = pick(this.#cycle.random, await this.#running())
    await this.#execute(`pause ${id};`)
    await this.#execute(`resume ${id};`)
  }

  async #crash(): Promise<void> {
    this.#cycle.note('crash of the SQL server')
    await this.#server.crash()
  }

  async #rebuild(): Promise<void> {
    const cycle = this.#cycle
    const command = ['streams', 'rebuild', pick(cycle.random, await this.#running()).applicationId, '--yes']
    const refusal = await cycle.ottla(...command)
    cycle.note(refusal === null ? 'rebuild' : 'rebuild: refused', command[2])
    if (refusal === null) return
    if (!refusal.includes('--clear-outputs')) throw new Error(refusal)
    await cycle.mustRun(...command, '--clear-outputs')
  }
}

function windowStart(key: Buffer): bigint {
  return key.readBigInt64BE(key.length - 8)
}
