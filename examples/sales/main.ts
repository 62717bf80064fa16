// Sends orders, adds them up, and shows the sums on a page. Ends with ctrl-c.
import { runExample } from '../live-page/run.ts'
import { orders, sales, salesByRegion } from './sales.ts'

const regions = ['Africa', 'America', 'Asia', 'Europe', 'Oceania']

await runExample({
  applicationId: 'sales-by-region',
  topology: salesByRegion(),
  input: orders.name,
  page: { title: 'Sales by region', topic: sales.name, rowFile: new URL('row.ts', import.meta.url) },
  everyMs: 50,
  send: (producer) => {
    const region = regions[Math.floor(regions.length * Math.random() ** 1.5)]!
    const order = { region, total: Math.round(5 + 95 * Math.random()) }
    return producer.send(orders, { key: crypto.randomUUID(), value: order })
  },
})
