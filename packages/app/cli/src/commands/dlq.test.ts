import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { output, run } from '../commands.test-support.ts'

it('ottla dlq lists, shows and redrives dead letters', async () => {
  const topics = ['orders', 'shipping.dead', 'shipping.retry.0'].map((name) => ({ name, partitions: 1 }))
  await using server = await startKafka({ topics })
  vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
  await using kafka = new Kafka({ brokers: server.brokers })
  await kafka.admin().groups.commit('billing', { topic: 'orders', partition: 0, offset: 0 })
  const own = { '__dlq.errors.topic': 'orders', '__dlq.errors.group': 'shipping', '__dlq.errors.message': 'no address' }
  await kafka.producer().sendBatch('shipping.dead', [
    { key: 'o1', value: 'one', headers: own },
    { key: 'o2', value: 'two', headers: { '__streams.errors.topic': 'orders' } },
  ])

  expect(await output('dlq', 'ls')).toMatch(/^TOPIC +WAITING +REDRIVEN +GROUPS +NEWEST\nshipping.dead +2 +0 +shipping /)
  expect(await output('dlq', 'show', 'shipping.dead')).toMatch(/\n0:0 .* shipping +orders +no address +o1 +one\n0:1 /)
  expect(await run('dlq', 'redrive', 'shipping.dead')).toMatchObject({ code: 2 })
  expect(await run('dlq', 'redrive', 'shipping.dead', '--yes')).toMatchObject({
    code: 1,
    out: 'redrove 1 record to group shipping\n',
    err: expect.stringMatching(/1 record cannot be redriven\. They name no group.*--to-original/s) as string,
  })
  expect(await output('dlq', 'redrive', 'shipping.dead', '--to-original', 'orders', '--yes')).toBe(
    'All groups of orders get the records again: billing\nredrove 1 record to topic orders\n',
  )
  expect(await output('dlq', 'redrive', 'shipping.dead', '--yes')).toContain('no records are pending')
  expect(await output('dlq', 'show', 'shipping.dead', '-o', 'json')).toBe('[]\n')
  expect(await run('dlq', 'show', 'shiping.dead')).toMatchObject({ code: 3 })
})

it('ottla dlq redrive leaves the records that fail after its preview', async () => {
  await using server = await startKafka({ topics: [{ name: 'shipping.dead', partitions: 2 }, 'shipping.retry.0'] })
  vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
  await using kafka = new Kafka({ brokers: server.brokers })
  const headers = { '__dlq.errors.group': 'shipping' }
  const fail = (partition: number) => kafka.producer().send('shipping.dead', { partition, value: 'one', headers })
  await fail(0)
  const deadLetters = kafka.admin().deadLetters
  const prototype = Object.getPrototypeOf(deadLetters) as typeof deadLetters
  const redrive = deadLetters.redrive.bind(deadLetters)
  const spy = vi.spyOn(prototype, 'redrive').mockImplementationOnce(async (...args) => {
    const preview = await redrive(...args)
    await Promise.all([fail(0), fail(1)])
    return preview
  })
  onTestFinished(() => spy.mockRestore())
  expect(await output('dlq', 'redrive', 'shipping.dead', '--yes')).toBe('redrove 1 record to group shipping\n')
  expect(await deadLetters.summarize('shipping.dead')).toMatchObject([{ waiting: 2, redriven: 1 }])
})
