import assert from 'node:assert/strict'
import { test } from 'node:test'
import { TopologyTestDriver } from 'ottla/streams/testing'
import { salesByProduct } from '../src/analytics.ts'
import { orders, payments, products, sales } from '../src/events.ts'

test('only paid orders count as sales', async () => {
  const driver = new TopologyTestDriver(salesByProduct())
  const customer = 'anna@example.com'
  await driver.createInputTopic(products).pipeInput('lamp', { id: 'lamp', name: 'Lamp' })
  await driver.createInputTopic(orders).pipeInput('unpaid', { customer, product: 'lamp', cents: 2500 })
  await driver.createInputTopic(orders).pipeInput('paid', { customer, product: 'lamp', quantity: 2, cents: 5000 })
  await driver.createInputTopic(payments).pipeInput('paid', { customer, cents: 5000, paidAt: new Date() })

  const results = await driver.createOutputTopic(sales).readValuesToList()
  assert.deepEqual(results, [{ name: 'Lamp', quantity: 2, cents: 5000 }])
})
