// Tests the whole shop against the cluster in OTTLA_BROKERS, or against one started from the project file.
import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { type Kafka, NonRetriableError, type Topic } from 'ottla/client'
import { startKafka } from 'ottla/testing'
import { analytics } from '../src/analytics.ts'
import { openDatabase, sql } from '../src/database.ts'
import { reservations, sales } from '../src/events.ts'
import { inventory } from '../src/inventory.ts'
import { connect } from '../src/kafka.ts'
import { notification } from '../src/notification.ts'
import { placeOrder } from '../src/orders.ts'
import { payment } from '../src/payment.ts'

const database = await openDatabase()
const cluster = process.env.OTTLA_BROKERS ? null : await startKafka({ project: './ottla.yaml' })
if (cluster) {
  Object.assign(process.env, { OTTLA_BROKERS: cluster.bootstrapServers, OTTLA_REGISTRY: cluster.registryUrl })
}
after(async () => {
  await cluster?.stop()
  await database.stop()
})

/** Reads the committed values of a topic from its start, up to the first one for which `isLast` is true. */
async function readUntil<V>(kafka: Kafka, topic: Topic<string, V>, isLast: (value: V) => boolean): Promise<V[]> {
  const values: V[] = []
  await using consumer = kafka.consumer({
    topics: [topic],
    autoOffsetReset: 'earliest',
    isolationLevel: 'read_committed',
  })
  for await (const { value } of consumer) {
    if (value === null) continue
    values.push(value)
    if (isLast(value)) break
  }
  return values
}

test('a redriven order is billed once, and counts for a product from the database', { timeout: 180_000 }, async () => {
  await using kafka = connect()
  await using streams = analytics(kafka)
  const product = crypto.randomUUID()
  const customer = `${product}@example.com`
  const mail = Promise.withResolvers<string>()
  let isBlocked = true
  const billed: string[] = []
  void payment(kafka, async (id) => {
    if (isBlocked) throw new NonRetriableError('the card is blocked')
    billed.push(id)
  })
  void inventory(kafka)
  void notification(kafka, (to, text) => (to === customer ? mail.resolve(text) : undefined))
  void streams.run()

  await sql(`INSERT INTO products VALUES ('${product}', 'Clock')`)
  const id = await placeOrder(kafka.producer(), { customer, product, cents: 900 })
  for await (const { key } of kafka.consumer({ topics: ['payment.dead'], autoOffsetReset: 'earliest' })) {
    if (String(key) === id) break
  }
  isBlocked = false
  const { deadLetters } = kafka.admin()
  assert.equal((await deadLetters.redrive('payment.dead')).redriven, 1)
  assert.equal((await deadLetters.redrive('payment.dead')).redriven, 0)

  assert.match(await mail.promise, /is paid/)
  await sql(`UPDATE products SET name = '${product}' WHERE id = '${product}'`)
  const sold = await readUntil(kafka, sales, ({ name }) => name === product)
  assert.deepEqual(sold.at(-1), { name: product, quantity: 1, cents: 900 })
  await readUntil(kafka, reservations, (reserved) => reserved.product === product)
  assert.deepEqual(billed, [id])
})
