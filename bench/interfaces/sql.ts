/** One-time queries of `ottla sql` on a topic, compared with DuckDB on a file with the same JSON. */
import { strictEqual } from 'node:assert'
import { join } from 'node:path'
import { cacheDir } from '../../interop/harness/cache.ts'
import type { Case, Stage, Timing } from './case.ts'
import { digestOf, linesOf, type Order } from './orders.ts'

type Row = readonly (string | number)[]

const DUCKDB = join(cacheDir, 'duckdb', 'duckdb_cli', 'duckdb')

function query(name: string, sql: string, expected: (orders: readonly Order[]) => readonly Row[]): Case {
  const check = ({ input, output }: Stage, timing: Timing): Timing => {
    const rows = linesOf(output).map((line) => Object.values(JSON.parse(line) as object).join())
    strictEqual(digestOf(rows), digestOf(expected(input.orders).map((row) => row.join())))
    return timing
  }
  return {
    name: `SQL: ${name}`,
    peer: 'DuckDB',
    goal: 4,
    ottla: async (stage) => check(stage, await stage.ottla(['sql', sql.replace('ORDERS', stage.topic)])),
    async theirs(stage) {
      const statement = sql.replace('ORDERS', `'${stage.input.files.jsonl}'`)
      return check(stage, await stage.time([DUCKDB, '-jsonlines', '-c', statement]))
    },
  }
}

function itemsBy(orders: readonly Order[], column: 'region' | 'customer'): [string, number, number][] {
  return Array.from(
    Map.groupBy(orders, (order) => order[column]),
    ([key, group]) => [key, group.length, group.reduce((sum, { items }) => sum + items, 0)],
  )
}

export const SQL_CASES: readonly Case[] = [
  query('`count(*)`', 'select count(*) from ORDERS', (orders) => [[orders.length]]),
  query('a filter that keeps a tenth', 'select id, customer from ORDERS where total > 900', (orders) =>
    orders.filter(({ total }) => total > 900).map(({ id, customer }) => [id, customer]),
  ),
  query('5 groups', 'select region, count(*), sum(items) from ORDERS group by region', (orders) =>
    itemsBy(orders, 'region'),
  ),
  query(
    'the top three of a group per 20 records',
    'select customer, count(*) as n, sum(items) as s from ORDERS group by customer order by s desc, customer limit 3',
    (orders) =>
      itemsBy(orders, 'customer')
        .sort((a, b) => b[2] - a[2] || (a[0] < b[0] ? -1 : 1))
        .slice(0, 3),
  ),
]
