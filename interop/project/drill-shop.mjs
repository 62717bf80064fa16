// The shop of examples/orders for the disaster drill. It uses the cluster in OTTLA_BROKERS and OTTLA_REGISTRY.
//   serve NAME:CENTS...   places one order for each customer, and runs the services until ctrl-c
//   books                 prints the decoded contents of the shop's topics as JSON
import { once } from 'node:events'
import { readRanges } from '@ottla/client'
import { NonRetriableError } from 'ottla/client'
import { analytics } from '../../examples/orders/src/analytics.ts'
import { addresses, orders, payments, products, reservations, sales } from '../../examples/orders/src/events.ts'
import { inventory } from '../../examples/orders/src/inventory.ts'
import { connect } from '../../examples/orders/src/kafka.ts'
import { placeOrder } from '../../examples/orders/src/orders.ts'
import { payment } from '../../examples/orders/src/payment.ts'

const [command, ...customers] = process.argv.slice(2)
await using kafka = connect()
await (command === 'serve' ? serve() : printBooks())

async function serve() {
  await using streams = analytics(kafka)
  const producer = kafka.producer()
  await producer.send(products, { key: 'lamp', value: { id: 'lamp', name: 'Lamp' } })
  const blocked = new Set()
  for (const [name, cents] of customers.map((text) => text.split(':'))) {
    const customer = `${name}@example.com`
    await producer.send(addresses, { key: customer, value: { customer, country: 'NL', street: `${name} street` } })
    const id = await placeOrder(producer, { customer, product: 'lamp', cents: Number(cents) })
    // The first order becomes a dead letter, and succeeds when it is redriven.
    if (blocked.size === 0) blocked.add(id)
  }
  void payment(kafka, async (id) => {
    if (blocked.delete(id)) throw new NonRetriableError('the card is blocked')
  })
  void inventory(kafka)
  void streams.run()
  await once(process, 'SIGINT')
}

async function printBooks() {
  const amounts = async (topic) =>
    (await valuesOf(topic))
      .map(({ customer, cents }) => `${customer.split('@')[0]}:${cents}`)
      .sort((a, b) => a.localeCompare(b))
  const books = {
    orders: await amounts(orders),
    payments: await amounts(payments),
    streets: (await valuesOf(addresses)).map(({ street }) => street).sort((a, b) => a.localeCompare(b)),
    reservations: (await valuesOf(reservations)).length,
    sales: (await valuesOf(sales)).at(-1),
  }
  console.log(JSON.stringify(books))
}

async function valuesOf(topic) {
  const ends = await kafka.admin().offsets.list(topic.name, 'end', { isolation: 'committed' })
  let count = 0
  const ranges = ends.map((end) => ({ ...end, from: 0, to: end.offset })).filter(({ to }) => to > 0)
  const countRecords = async (records) => {
    count += records.length
    return null
  }
  await readRanges(kafka, ranges, countRecords, { isolationLevel: 'read_committed' })
  if (count === 0) return []
  await using consumer = kafka.consumer({
    topics: [topic],
    autoOffsetReset: 'earliest',
    isolationLevel: 'read_committed',
  })
  const values = []
  for await (const { value } of consumer) {
    if (values.push(value) === count) break
  }
  return values
}
