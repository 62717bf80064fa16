import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Kafka } from 'ottla/client'
import { startKafka } from 'ottla/testing'
import { orders, payments, reservations } from '../src/events.ts'
import { inventory } from '../src/inventory.ts'
import { placeOrder } from '../src/orders.ts'
import { payment } from '../src/payment.ts'

const order = { customer: 'anna@example.com', product: 'lamp', cents: 2500 }
const timeout = '1m'

test('payment tries again after a second and after a minute', async () => {
  await using cluster = await startKafka({ registry: true, topics: [orders, payments] })
  await using kafka = new Kafka({ brokers: cluster.brokers, registry: cluster.registryUrl })
  let calls = 0
  void payment(kafka, async () => {
    if (++calls < 3) throw new Error('the bank does not respond')
  })

  const id = await placeOrder(kafka.producer(), order)
  await cluster.waitForRecords('payment.retry.1000', { timeout })
  await cluster.clock.advance('1s')
  await cluster.waitForRecords('payment.retry.60000', { timeout })
  await cluster.clock.advance('1m')

  const [paid] = await cluster.waitForRecords(payments, { timeout: '30s' })
  assert.equal(paid?.key, id)
  assert.equal(calls, 3)
})

test('inventory reserves once, although the response to its commit is lost', async () => {
  await using cluster = await startKafka({ registry: true, topics: [orders, reservations] })
  await using kafka = new Kafka({ brokers: cluster.brokers, registry: cluster.registryUrl })
  const fault = cluster.faults.loseResponse('EndTxn')
  void inventory(kafka)

  const producer = kafka.producer()
  const ids = [await placeOrder(producer, order), await placeOrder(producer, order)]

  await cluster.waitForRecords(reservations, { where: ({ key }) => key === ids[1], timeout })
  const reserved = (await cluster.waitForRecords(reservations)).map(({ key }) => key)
  assert.deepEqual(reserved, ids)
  assert.equal(fault.hits, 1)
})
