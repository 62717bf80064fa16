// Generated Streams programs, their changes, and the results of running each once over all input.
import type { Random } from '@ottla/base'
import {
  JoinWindows,
  type KGroupedStream,
  type KStream,
  StreamsBuilder,
  TimeWindows,
  type Topology,
} from '@ottla/streams'
import { type Customer, type Order, pick, type Sale, type Shop } from './shop.ts'

/** One aggregation, with an output topic of its own. */
export interface Branch {
  readonly id: number
  readonly hasRefunds: boolean
  /** The number of filters, which let every sale through. */
  readonly filters: number
  /**
   * `customer` is the key of the input, so it needs no repartition topic. `region` joins the customers. `pair` joins
   * the refunds of the same product at about the same time, and groups by product.
   */
  readonly groupBy: 'customer' | 'product' | 'region' | 'pair'
  readonly windowMs: number | null
  readonly aggregate: 'count' | 'sum'
  readonly isNamed: boolean
}

export type Program = readonly Branch[]

const MAX_BRANCHES = 3
const WINDOWS = [null, null, 60_000, 300_000]
const KEYS = ['customer', 'product', 'product', 'region', 'pair'] as const
const PAIR_MS = 10_000

function generateBranch(random: Random, id: number): Branch {
  return {
    id,
    hasRefunds: random.below(3) === 0,
    filters: random.below(2),
    groupBy: pick(random, KEYS),
    windowMs: pick(random, WINDOWS),
    aggregate: pick(random, ['count', 'sum'] as const),
    isNamed: random.below(2) === 0,
  }
}

export function generateProgram(random: Random): Program {
  return Array.from({ length: 1 + random.below(2) }, (_, id) => generateBranch(random, id))
}

export interface Change {
  readonly name: string
  readonly program: Program
  /** True if the state stays valid, so that a refusal is a fault too. */
  readonly isCompatible: boolean
}

export function generateChange(random: Random, program: Program): Change {
  const chosen = pick(random, program)
  const edit = (name: string, isCompatible: boolean, fields: Partial<Branch>): Change => ({
    name: `${name} in branch ${chosen.id}`,
    isCompatible,
    program: program.map((branch) => (branch === chosen ? { ...branch, ...fields } : branch)),
  })
  const other = <T>(choices: readonly T[], current: T): T =>
    pick(
      random,
      choices.filter((choice) => choice !== current),
    )
  const changes = [
    edit('add a filter', true, { filters: chosen.filters + 1 }),
    edit('add a filter', true, { filters: chosen.filters + 1 }),
    edit('remove the filters', true, { filters: 0 }),
    edit('name the store', true, { isNamed: true }),
    edit('change the window', false, { windowMs: other(WINDOWS, chosen.windowMs) }),
    edit('change the key', false, { groupBy: other(KEYS, chosen.groupBy) }),
    edit('change the aggregate', false, { aggregate: chosen.aggregate === 'count' ? 'sum' : 'count' }),
    edit('change the inputs', false, { hasRefunds: !chosen.hasRefunds }),
  ]
  if (program.length > 1) {
    const rest = program.filter((branch) => branch !== chosen)
    changes.push(
      { name: 'reorder the branches', isCompatible: true, program: program.toReversed() },
      { name: `remove branch ${chosen.id}`, isCompatible: true, program: rest },
    )
  }
  const freeId = Array.from({ length: MAX_BRANCHES }, (_, id) => id).find((id) => !program.some((b) => b.id === id))
  if (freeId !== undefined) {
    changes.push({
      name: `add branch ${freeId}`,
      isCompatible: false,
      program: [generateBranch(random, freeId), ...program],
    })
  }
  return pick(random, changes)
}

export const OUTPUTS: readonly string[] = Array.from({ length: MAX_BRANCHES }, (_, id) => `out-${id}`)

export function topologyOf(program: Program, shop: Shop): Topology {
  const builder = new StreamsBuilder()
  const customers = program.some(({ groupBy }) => groupBy === 'region')
    ? builder.table(shop.topic<Customer>('customers'))
    : null
  const group = (sales: KStream<string, Order>, { id, groupBy, isNamed }: Branch): KGroupedStream<string, Order> => {
    const options = isNamed ? { name: `by-${groupBy}-${id}` } : {}
    if (groupBy === 'customer') return sales.groupByKey()
    if (groupBy === 'product') return sales.groupBy((_key, { product }) => product, options)
    if (groupBy === 'pair') {
      const byProduct = (stream: KStream<string, Order>) => stream.selectKey((_key, { product }) => product)
      const refunds = byProduct(builder.stream(shop.topic<Order>('refunds')) as KStream<string, Order>)
      const windows = new JoinWindows({ beforeMs: PAIR_MS, afterMs: PAIR_MS })
      return byProduct(sales)
        .join(refunds, (sale) => sale, windows)
        .groupByKey() as KGroupedStream<string, Order>
    }
    return sales
      .selectKey((_key, { customer }) => customer)
      .join(customers!, (order, { region }) => ({ ...order, region }))
      .groupBy((_key, { region }) => region, options) as KGroupedStream<string, Order>
  }
  for (const branch of program) {
    const { id, hasRefunds, filters, windowMs, aggregate, isNamed } = branch
    let sales = builder.stream(shop.topic<Order>('orders')) as KStream<string, Order>
    if (hasRefunds) sales = sales.merge(builder.stream(shop.topic<Order>('refunds')) as KStream<string, Order>)
    for (let left = filters; left > 0; left--) sales = sales.filter((_key, { amount }) => amount > 0)
    const grouped = group(sales, branch)
    const options = isNamed ? { store: `totals-${id}` } : {}
    const add = (_key: string, { amount }: Order, sum: number): number => sum + amount
    const output = shop.topic<number>(OUTPUTS[id]!)
    if (windowMs === null) {
      const table = aggregate === 'count' ? grouped.count(options) : grouped.aggregate(() => 0, add, options)
      table
        .toStream()
        .selectKey((key) => resultKey(branch, key, 0))
        .to(output)
    } else {
      const windowed = grouped.windowedBy(new TimeWindows({ sizeMs: windowMs }))
      const table = aggregate === 'count' ? windowed.count(options) : windowed.aggregate(() => 0, add, options)
      table
        .toStream()
        .selectKey(({ key, window }) => resultKey(branch, key, window.start))
        .to(output)
    }
  }
  return builder.build()
}

/** Begins the keys of a branch's results. An output that a rebuild has kept also holds those of earlier versions. */
export function keyPrefix({ groupBy, windowMs, hasRefunds }: Branch): string {
  return `${groupBy}/${windowMs}/${hasRefunds}/`
}

function resultKey(branch: Branch, key: string, windowStart: number): string {
  return `${keyPrefix(branch)}${key}@${windowStart}`
}

/** A pair has the time of its later record. */
function pairs(selected: readonly Sale[], sales: readonly Sale[]): Sale[] {
  const refunds = sales.filter(({ input }) => input === 'refunds')
  return selected.flatMap((sale) =>
    refunds
      .filter(({ product, timestamp }) => product === sale.product && Math.abs(timestamp - sale.timestamp) <= PAIR_MS)
      .map(({ timestamp }) => ({ ...sale, timestamp: Math.max(timestamp, sale.timestamp) })),
  )
}

export function expectedResults(branch: Branch, sales: readonly Sale[]): Map<string, number> {
  const { hasRefunds, groupBy, windowMs, aggregate } = branch
  const results = new Map<string, number>()
  const selected = sales.filter(({ input }) => hasRefunds || input === 'orders')
  for (const sale of groupBy === 'pair' ? pairs(selected, sales) : selected) {
    const group = sale[groupBy === 'pair' ? 'product' : groupBy]
    const key = resultKey(branch, group, windowMs === null ? 0 : sale.timestamp - (sale.timestamp % windowMs))
    results.set(key, (results.get(key) ?? 0) + (aggregate === 'count' ? 1 : sale.amount))
  }
  return results
}
