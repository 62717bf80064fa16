import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { serveConsole } from '../console.test-support.ts'

it('exports all records while a quota slows the console down', async () => {
  const broker = await startKafka({ topics: ['orders'], config: { 'quota.window.num': '2' } })
  const kafka = new Kafka({ brokers: broker.brokers, logger: 'error' })
  onTestFinished(async () => {
    await kafka.close()
    await broker.stop()
  })
  await kafka.admin().quotas.set({ 'client-id': 'ottla-console' }, { consumer_byte_rate: 200_000 })
  for (let n = 0; n < 50; n++) await kafka.producer().send('orders', { value: 'x'.repeat(10_000) })
  const url = await serveConsole(broker.bootstrapServers)
  const text = await (await fetch(`${url}/api/topics/orders/export?start=oldest`)).text()
  expect(text.trimEnd().split('\n').length).toBe(50)
})
