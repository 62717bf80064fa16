/** Runs all queries of docs/sql.md over records like those of the demo. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ask } from './ask.test-support.ts'

const page = readFileSync(join(import.meta.dirname, '..', '..', '..', '..', 'docs', 'sql.md'), 'utf8')
const blocks = [...page.matchAll(/```sql\n(.*?)```/gs)].map(([, query]) => query!)
const commands = [...page.matchAll(/^npx ottla sql "(.*)"/gm)].map(([, query]) => query!)

const ORDER = {
  id: 'A-10000',
  customer: 'customer-17',
  items: [{ product: 'mug', count: 2 }],
  total: 150.5,
  currency: 'EUR',
}

it.each([...blocks, ...commands])('the query of docs/sql.md works: %s', async (query) => {
  const payments = [{ order: ORDER.id, amount: 150.5, method: 'card' }]
  const orders = [ORDER, { ...ORDER, total: 450 }]
  // `create` needs a broker, but its query does not.
  const select = query.replace(/^create \w+ \S+ as\s+/, '')
  expect(await ask(select, { 'demo-orders': orders, 'demo-payments': payments })).not.toEqual([])
})
