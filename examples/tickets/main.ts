// Sends tickets, sorts them with the model, and shows the latest one of each customer on a page. Ends with ctrl-c.
import { runExample } from '../live-page/run.ts'
import { embed } from './model/embed.mjs'
import { sorted, sortTickets, tickets } from './tickets.ts'

const texts = [
  'My card was declined',
  'You took the money twice',
  'The parcel never arrived',
  'The box came crushed',
  'The site rejects my username',
  'How do I sign in on a new phone?',
]
const any = (count: number): number => Math.floor(count * Math.random())

await runExample({
  applicationId: 'ticket-sorter',
  topology: await sortTickets(embed),
  input: tickets.name,
  page: { title: 'Tickets', topic: sorted.name, rowFile: new URL('row.ts', import.meta.url) },
  everyMs: 200,
  send: (producer) => producer.send(tickets, { key: `Customer ${any(10)}`, value: texts[any(texts.length)]! }),
})
