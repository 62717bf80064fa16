import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { output, run } from '../commands.test-support.ts'

const config = { 'ottla.audit.topic': 'audit', 'ottla.audit.interval.ms': '200' }

it('shows who has produced and consumed, on all brokers and also without a group', async () => {
  await using cluster = await startKafka({ brokers: 3, config, topics: [{ name: 'payments', partitions: 2 }, 'other'] })
  const audit = (...args: string[]) => output('audit', '-b', cluster.bootstrapServers, '--since', '7d', ...args)
  await using shop = new Kafka({ brokers: cluster.brokers, clientId: 'shop' })
  await using spy = new Kafka({ brokers: cluster.brokers, clientId: 'spy' })
  const producer = shop.producer()
  for (const partition of [0, 0, 0, 1]) await producer.send('payments', { partition, value: 'x' })
  await producer.send('other', { value: 'x' })
  const consumer = spy.consumer()
  consumer.assign([{ topic: 'payments', partition: 0, offset: 1 }])
  for await (const { offset } of consumer) {
    if (offset === 2) break
  }

  const uses = async () =>
    (JSON.parse(await audit('--topic', 'payments', '-o', 'json')) as { action: string }[]).toSorted((a, b) =>
      a.action.localeCompare(b.action),
    )
  const written = [
    { partition: 0, from: 0, to: 3 },
    { partition: 1, from: 0, to: 1 },
  ]
  // The followers are not among them.
  await expect.poll(uses, { timeout: 60_000 }).toMatchObject([
    { action: 'consumed', clientId: 'spy', bytes: 138, partitions: [{ partition: 0, from: 1, to: 3 }] },
    { action: 'produced', clientId: 'shop', bytes: 276, partitions: written },
  ])
  expect(await audit('--topic', 'payments')).toMatch(/payments +produced +ANONYMOUS +shop +\S+ +276 +0:0-2 1:0-0/)
  expect(await audit('--topic', 'payments', '--user', 'bob', '--events')).toBe('')
  expect(await audit('--topic', 'payments', '--until', '1d', '--events')).toBe('')
  // The brokers do not report their own writes to the audit topic, or they would never stop.
  expect(await audit('--topic', 'audit')).not.toContain('produced')

  await producer.send('audit', { value: JSON.stringify({ event: 'consumed', time: Date.now() }) })
  const { code, err } = await run('audit', '-b', cluster.bootstrapServers)
  expect([code, err]).toEqual([1, expect.stringContaining('not audit events')])
  expect(await audit('--allow-incomplete')).toContain('payments')
})

it('counts the records that a member of a share group gets', async () => {
  await using cluster = await startKafka({ config, topics: ['jobs'] })
  await using kafka = new Kafka({ brokers: cluster.brokers, clientId: 'worker' })
  await kafka.admin().configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  await kafka.producer().send('jobs', { value: 'x' })
  const worker = kafka.shareConsumer({ groupId: 'g', topics: ['jobs'] })
  await worker.run({ eachRecord: () => worker.stop() })
  const events = () => output('audit', '-b', cluster.bootstrapServers, '--topic', 'jobs', '--events')
  await expect.poll(events, { timeout: 60_000 }).toContain('"api":"ShareFetch"')
})

it('includes the totals of a broker that stopped mid-interval', async () => {
  await using cluster = await startKafka({ config: { 'ottla.audit.topic': 'audit' }, topics: ['payments'] })
  await using kafka = new Kafka({ brokers: cluster.brokers })
  await kafka.producer().send('payments', { value: 'x' })
  await cluster.broker(1).stop()
  await cluster.broker(1).start()
  expect(await output('audit', '-b', cluster.bootstrapServers, '--topic', 'payments')).toContain('produced')
})

it('explains how to enable the audit topic', async () => {
  await using cluster = await startKafka()
  expect((await run('audit', '-b', cluster.bootstrapServers)).err).toContain('Set ottla.audit.topic')
})
