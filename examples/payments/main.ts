// Sends transfers, books them with two bookkeepers, and prints the sum of all accounts once a second. You can kill
// brokers meanwhile.
import { parseArgs } from 'node:util'
import { Kafka, type Producer, partial } from 'ottla/client'
import { entries, readBooks, type Transfer, transfers } from './bank.ts'
import { keepBooks } from './bookkeeper.ts'

const { values: options } = parseArgs({
  options: {
    brokers: { type: 'string', default: '127.0.0.1:9092' },
    transfers: { type: 'string', default: '3000' },
  },
})
const count = Number(options.transfers)
const accounts = ['Ada', 'Ben', 'Cleo', 'Dan', 'Eve']

const kafka = new Kafka({ brokers: options.brokers.split(',') })
// The topics may exist from the last run.
await partial(
  kafka.admin().topics.create([
    { name: transfers.name, partitions: 3 },
    { name: entries.name, partitions: 1 },
  ]),
)
const before = (await readBooks(kafka)).entriesOf.size

const stop = new AbortController()
const bookkeepers = ['bookkeeper-1', 'bookkeeper-2'].map((name) => keepBooks(kafka, name, stop.signal))

async function sendAll(): Promise<void> {
  const producer = kafka.producer()
  for (let n = 0; n < count; n += 20) {
    await Promise.all(Array.from({ length: Math.min(20, count - n) }, async (_, i) => await send(producer, n + i)))
  }
}

async function send(producer: Producer, n: number): Promise<void> {
  const from = accounts[n % accounts.length]!
  const to = accounts[(n + 1 + (n % 4)) % accounts.length]!
  const transfer: Transfer = { id: `${before + n}`, from, to, amount: 1 + ((n * n) % 97) }
  await producer.send(transfers, { key: from, value: transfer })
}

const sending = sendAll()
for (;;) {
  const { balances, entriesOf, total } = await readBooks(kafka)
  const booked = entriesOf.size - before
  const shown = accounts.map((account) => `${account} ${balances.get(account) ?? 0}`).join('  ')
  console.log(`${booked} of ${count} transfers   ${shown}   sum ${total}`)
  if (total !== 0 || [...entriesOf.values()].some((times) => times !== 2)) throw new Error('the books are wrong')
  if (booked >= count) break
  await new Promise((resolve) => setTimeout(resolve, 1_000))
}
await sending
stop.abort()
await Promise.all(bookkeepers)
await kafka.close()
