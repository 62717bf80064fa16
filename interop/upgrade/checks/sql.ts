// Persistent queries of every shape. Their results must equal a plain computation over all input, without repetitions.
import { expect } from 'vitest'
import { type Check, type Project, WAIT } from '../project.ts'

const [MINUTE_MS, HOUR_MS] = [60_000, 3_600_000]
const CUSTOMER_COUNT = 7
const ORDERS_PER_PHASE = 40
/** Three phases of orders, and later ones in every partition, which close the windows. */
const ORDER_COUNT = 3 * ORDERS_PER_PHASE + 12
const LOADING_PHASE = 0

const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, n) => from + n)
const sum = (numbers: readonly number[]): number => numbers.reduce((total, n) => total + n, 0)

const ORDERS = range(0, ORDER_COUNT).map((n) => ({
  id: `order-${n}`,
  phase: Math.min(2, Math.floor(n / ORDERS_PER_PHASE)),
  minute: n < 3 * ORDERS_PER_PHASE ? n : 300,
  customer: `c${n % CUSTOMER_COUNT}`,
  n,
  price: n / 4,
}))
type Order = (typeof ORDERS)[number]

const cityOf = (customer: string): string => `city of ${customer}`

/** Each phase moves one account to another region, changes a balance, and deletes one. */
function accountsIn(phase: number) {
  return range(phase, 9).map((n) => ({
    id: `a${n}`,
    region: `r${(n === 8 ? phase : n) % 2}`,
    balance: n === 7 ? 10 * phase + 0.5 : n,
  }))
}
const ACCOUNTS = accountsIn(2)
const labelOf = (region: string, phase = 2): string => `${region} in phase ${phase}`

function groups<T>(rows: readonly T[], keyOf: (row: T) => unknown): T[][] {
  return [...Map.groupBy(rows, keyOf).values()]
}
const byCustomer = groups(ORDERS, ({ customer }) => customer)
const hourOf = ({ minute }: Order): number => Math.floor(minute / 60)
const byCustomerAndHour = groups(ORDERS, (order) => `${order.customer} ${hourOf(order)}`)
const total = (orders: readonly Order[]): number => sum(orders.map(({ n }) => n))

interface Query {
  readonly statement: string
  /** The values of the result's rows. */
  readonly rows: readonly (readonly unknown[])[]
}

const HOURLY = 'from orders window tumbling (size 1 hour, grace period 2 hours) group by customer'

const QUERIES: readonly Query[] = [
  {
    statement: 'stream filtered as select id, n from orders where n % 2 = 0',
    rows: ORDERS.filter(({ n }) => n % 2 === 0).map(({ n }) => [n]),
  },
  {
    statement: `table totals as select customer, sum(n) as n, avg(price) as mean, max(price) as most,
      count_distinct(n) as kinds from orders group by customer`,
    rows: byCustomer.map((all) => [total(all), total(all) / 4 / all.length, all.at(-1)!.price, all.length]),
  },
  {
    statement: 'table by_key as select customer, count(*) as n from visits group by customer',
    rows: byCustomer.map((all) => [all.length]),
  },
  {
    statement: `table hourly as select customer, sum(n) as n ${HOURLY}`,
    rows: byCustomerAndHour.map((all) => [total(all)]),
  },
  {
    statement: `table closed as select customer, sum(n) as n ${HOURLY} emit final`,
    rows: byCustomerAndHour.filter(([first]) => hourOf(first!) < 2).map((all) => [total(all)]),
  },
  {
    statement: 'table sessions as select customer, sum(n) as n from orders window session (1 hour) group by customer',
    rows: groups(ORDERS, (order) => `${order.customer} ${hourOf(order) > 2}`).map((all) => [total(all)]),
  },
  {
    statement: 'stream located as select o.customer, n, city from orders o join customers c on o.customer = c.id',
    rows: ORDERS.map(({ n, customer }) => [n, cityOf(customer)]),
  },
  {
    statement: 'stream by_both_keys as select v.customer, n, city from visits v join customers c on v.customer = c.id',
    rows: ORDERS.map(({ n, customer }) => [n, cityOf(customer)]),
  },
  {
    statement: 'stream by_column as select o.customer, n, city from orders o join customers c on o.customer = c.code',
    rows: ORDERS.map(({ n, customer }) => [n, cityOf(customer)]),
  },
  {
    statement: `stream paired as select o.n, o.price, v.n + 1 as next from orders o
      join visits v within 1 hour grace period 6 hours on o.n = v.n + 1 where v.n > 3`,
    rows: ORDERS.filter(({ n }) => n > 4 && n !== 3 * ORDERS_PER_PHASE).map(({ n, price }) => [price, n]),
  },
  {
    statement: 'table rich as select id, balance from accounts where balance > 4',
    rows: ACCOUNTS.filter(({ balance }) => balance > 4).map(({ balance }) => [balance]),
  },
  {
    statement: 'table balances as select region, count(*) as n, sum(balance) as total from accounts group by region',
    rows: groups(ACCOUNTS, ({ region }) => region).map((all) => [all.length, sum(all.map(({ balance }) => balance))]),
  },
  {
    statement: 'table labeled as select a.id, balance, label from accounts a join regions r on a.region = r.id',
    rows: ACCOUNTS.map(({ balance, region }) => [balance, labelOf(region)]),
  },
  {
    statement: 'stream undeclared_filtered as select n from order_events where n % 2 = 0',
    rows: ORDERS.filter(({ n }) => n % 2 === 0).map(({ n }) => [n]),
  },
  {
    statement: 'table undeclared_totals as select customer, sum(n) as n from order_events group by customer',
    rows: byCustomer.map((all) => [all[0]!.customer, total(all)]),
  },
]

const declare = (what: string, topic: string): string =>
  `create ${what} with (kafka_topic = '${topic}', partitions = 3, value_format = 'json');`

const DECLARE_ORDERS = declare('stream orders (id string key, customer string, n int, price double)', 'order_events')
const DECLARATIONS = [
  DECLARE_ORDERS,
  declare('stream visits (customer string key, n int)', 'visit_events'),
  declare('table customers (id string primary key, code string, city string)', 'customer_rows'),
  declare('table accounts (id string primary key, region string, balance double)', 'account_rows'),
  declare('table regions (id string primary key, label string)', 'region_rows'),
]

/** Without a server, nothing but the group of a query records that it has run. */
const SCRIPT_QUERIES: readonly Query[] = [
  { statement: 'stream script_filtered as select id, n from orders where n % 2 = 0', rows: QUERIES[0]!.rows },
  {
    statement: 'table script_totals as select customer, sum(n) as n from orders group by customer',
    rows: byCustomer.map((all) => [total(all)]),
  },
]

const statementsOf = (queries: readonly Query[]): string =>
  queries.map(({ statement }) => `create ${statement};`).join('\n')

async function sendPhase(project: Project, phase: number): Promise<void> {
  const startMs = Number(project.read('start-time'))
  await using producer = project.kafka.producer()
  const send = (topic: string, key: string, value: object | null, timestamp = project.now()) =>
    producer.send(topic, { key, value: value && JSON.stringify(value), timestamp })
  const customers = phase === LOADING_PHASE ? byCustomer.map(([first]) => first!.customer) : []
  await Promise.all(customers.map((id) => send('customer_rows', id, { code: id, city: cityOf(id) }, startMs - 1)))
  const previous = new Set(phase === LOADING_PHASE ? [] : accountsIn(phase - 1).map((row) => JSON.stringify(row)))
  await Promise.all([
    ...accountsIn(phase)
      .filter((row) => !previous.has(JSON.stringify(row)))
      .map(({ id, ...row }) => send('account_rows', id, row)),
    ...(phase === LOADING_PHASE ? [] : [send('account_rows', `a${phase - 1}`, null)]),
    ...['r0', 'r1'].map((id) => send('region_rows', id, { label: labelOf(id, phase) })),
    ...ORDERS.filter((order) => order.phase === phase).flatMap(({ id, customer, n, price, minute }) => [
      send('order_events', id, { customer, n, price }, startMs + minute * MINUTE_MS),
      send('visit_events', customer, { n }, startMs + minute * MINUTE_MS),
    ]),
  ])
}

/** Every record of a stream, or the current rows of a table. */
async function resultOf(project: Project, { statement }: Query): Promise<string[]> {
  const [kind, name = ''] = statement.split(' ')
  const records = await project.records(name.startsWith('undeclared') ? name : name.toUpperCase())
  const rows = kind === 'stream' ? records : [...new Map(records.map((record) => [record.key, record])).values()]
  return rows.flatMap(({ value }) => (value === null ? [] : Object.values(JSON.parse(value) as object).join())).sort()
}

async function expectResults(project: Project, queries: readonly Query[]): Promise<void> {
  const named = (results: readonly string[][]) =>
    Object.fromEntries(queries.map(({ statement }, index) => [statement.split(' ')[1]!, results[index]!]))
  const results = async () => named(await Promise.all(queries.map((query) => resultOf(project, query))))
  await expect.poll(results, WAIT).toEqual(named(queries.map(({ rows }) => rows.map((row) => row.join()).sort())))
}

const runScript = (project: Project): Promise<string> =>
  project.ottla('sql', '--no-server', '--exit', DECLARE_ORDERS + statementsOf(SCRIPT_QUERIES))

export const sql: Check = {
  name: 'persistent SQL queries, on a server and in a script',
  store: async (project) => {
    project.write('start-time', `${(Math.floor(project.now() / HOUR_MS) - 6) * HOUR_MS}`)
    await project.ottla('sql', DECLARATIONS.join('\n'))
    await sendPhase(project, LOADING_PHASE)
    await project.ottla('sql', statementsOf(QUERIES))
    await runScript(project)
    for (const query of QUERIES.filter(({ statement }) => !statement.endsWith('emit final'))) {
      await expect.poll(() => resultOf(project, query), WAIT).not.toEqual([])
    }
  },
  interrupt: (project) => sendPhase(project, 1),
  verify: async (project) => {
    await sendPhase(project, 2)
    await runScript(project)
    await expectResults(project, [...QUERIES, ...SCRIPT_QUERIES])
    expect(await project.ottla('sql', 'show queries')).not.toContain('ERROR')
    // The key of this lookup must lead to the partition in which the release stored the row.
    const lookup = await project.ottla('sql', "select n from by_key where customer = 'c3'")
    expect(JSON.parse(lookup)).toEqual({ N: byCustomer[3]!.length })
  },
}
