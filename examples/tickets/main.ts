// Sends tickets, sorts them with the model, and shows the latest one of each customer on a page. Ends with ctrl-c.
import { showPage } from '../live-page/page.ts'
import { runExample } from '../live-page/run.ts'
import { embed } from './model/embed.mjs'
import { type Sorted, sorted, sortTickets, tickets } from './tickets.ts'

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
  topics: [tickets.name, sorted.name],
  page: (streams, port) =>
    showPage('Tickets', port, () =>
      Array.from(streams.store<string, Sorted>('latest').all(), ({ key, value }) => ({
        name: key,
        size: 1,
        text: `${value.team}: ${value.text}`,
      })),
    ),
  everyMs: 200,
  send: (producer) => producer.send(tickets, { key: `Customer ${any(10)}`, value: texts[any(texts.length)]! }),
})
