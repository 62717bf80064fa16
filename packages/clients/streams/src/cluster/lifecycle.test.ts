import { Kafka } from '@ottla/client'
import { expect, it } from 'vitest'
import { orders, prices, setUp, WAIT } from './cluster.test-support.ts'

it.for(['at_least_once', 'exactly_once_v2'] as const)(
  'with %s, kafka.close() commits and ends the application',
  async (processingGuarantee) => {
    const { kafka, brokers, producer, builder, start } = await setUp(1)
    const seen = Promise.withResolvers<void>()
    builder
      .stream(orders)
      .peek(() => seen.resolve())
      .to(prices)
    const own = new Kafka({ brokers })
    const { streams, error } = start({ kafka: own, processingGuarantee, commitIntervalMs: 30_000 })
    await producer.send(orders, { key: 'a', value: 1 })
    await seen.promise
    await expect.poll(() => own.health()).toMatchObject({ status: 'up', streams: [{ state: 'running' }] })
    await own.close()
    expect([await error, streams.health().state]).toEqual([undefined, 'stopped'])
    expect(await kafka.admin().groups.committed('app')).toMatchObject([{ offset: 1 }])
  },
)

it.for([0, 30_000])(
  'closes despite a call that never returns, with a commit interval of %i',
  async (commitIntervalMs) => {
    const { kafka, brokers, producer, builder, start } = await setUp(1)
    const seen = Promise.withResolvers<void>()
    builder.stream(orders).forEach(() => new Promise(() => seen.resolve()))
    const own = new Kafka({ brokers, logger: 'error' })
    const { error } = start({ kafka: own, commitIntervalMs })
    await producer.send(orders, { key: 'a', value: 1 })
    await seen.promise
    await own.close({ timeoutMs: 200 })
    expect(await error).toBeUndefined()
    expect((await kafka.admin().groups.committed('app')).filter(({ offset }) => offset > 0)).toEqual([])
  },
)

it('reports a failed application until it is closed', async () => {
  const { kafka, producer, builder, start } = await setUp(1)
  builder.stream(orders).forEach(() => Promise.reject(new Error('no database')))
  const { streams } = start()
  await producer.send(orders, { key: 'a', value: 1 })
  await expect.poll(() => streams.health().state, WAIT).toBe('failed')
  expect(await kafka.health()).toMatchObject({
    status: 'down',
    reason: expect.stringMatching(/^application "app" failed: .*no database/) as string,
  })
  await streams.close()
  expect(await kafka.health()).toMatchObject({ status: 'up', streams: [] })
})
