// Sends purchases, finds out what people buy together, and shows it on a page. Ends with ctrl-c.
import { runExample } from '../live-page/run.ts'
import { findRecommendations, purchases, together } from './recommendations.ts'

/** The first customers like to travel, the next ones to cook, and the last ones to read. */
const tastes = [
  ['Tent', 'Lamp', 'Map'],
  ['Knife', 'Pan', 'Salt'],
  ['Book', 'Tea', 'Blanket'],
]

await runExample({
  applicationId: 'recommendations',
  topology: findRecommendations(),
  input: purchases.name,
  page: { title: 'Bought together', topic: together.name, rowFile: new URL('row.ts', import.meta.url) },
  everyMs: 50,
  send: (producer) => {
    const customer = Math.floor(300 * Math.random())
    // One purchase of ten is a gift for somebody with another taste.
    const products = tastes[(customer + (Math.random() < 0.1 ? 1 : 0)) % tastes.length]!
    const value = products[Math.floor(products.length * Math.random())]!
    return producer.send(purchases, { key: `${customer}`, value })
  },
})
