// Sends payments, finds suspicious cards, and shows them on a page. Ends with ctrl-c.
import { runExample } from '../live-page/run.ts'
import { findFraud, payments, suspicions } from './fraud.ts'

const countries = ['France', 'Germany', 'Japan', 'Spain']

await runExample({
  applicationId: 'fraud-detection',
  topology: findFraud(),
  input: payments.name,
  page: { title: 'Suspicious cards', topic: suspicions.name, rowFile: new URL('row.ts', import.meta.url) },
  everyMs: 50,
  send: (producer) => {
    const card = Math.floor(1000 * Math.random())
    // Each card has a home. One payment of a hundred comes from somewhere else.
    const country = countries[(card + (Math.random() < 0.01 ? 1 : 0)) % countries.length]!
    return producer.send(payments, { key: `${card}`, value: { country, amount: Math.ceil(200 * Math.random()) } })
  },
})
