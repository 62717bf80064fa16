import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, vi } from 'vitest'
import { output, run } from '../commands.test-support.ts'

it('ottla txn shows transactions and ends a live one only as a whole', async () => {
  await using server = await startKafka({ topics: [{ name: 'orders', partitions: 1 }] })
  vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
  await using kafka = new Kafka({ brokers: server.brokers })
  const producer = kafka.producer({ transactionalId: 'billing-1', transactionTimeoutMs: 60_000 })
  await producer.transact((tx) => tx.send('orders', { value: 'a' }))
  const open = await producer.beginTransaction()
  await open.send('orders', { value: 'b' })

  expect(await output('txn', 'ls')).toMatch(/^TRANSACTIONAL ID +PRODUCER +STATE\nbilling-1 +\d+ +Ongoing\n$/)
  expect(await output('txn', 'describe', 'billing-1')).toMatch(/Ongoing.* 1m .*orders-0/s)
  expect(await run('txn', 'describe', 'biling-1')).toMatchObject({
    code: 3,
    err: 'ottla: transactional id "biling-1" does not exist. Did you mean billing-1?\n',
  })
  const producers = async (): Promise<{ producerId: number }[]> =>
    JSON.parse(await output('txn', 'producers', 'orders', '-o', 'json')) as { producerId: number }[]
  const [writing] = await producers()
  // The first record has offset 0, and its marker offset 1.
  expect(writing).toMatchObject({ openSince: 2 })

  const abort = ['txn', 'abort', 'orders', '-p', '0', '--producer', String(writing!.producerId), '--yes']
  expect((await run(...abort)).err).toMatch(/is not hanging.*"billing-1".*ottla txn terminate/s)
  expect(await producers()).toMatchObject([{ openSince: 2 }])
  expect(JSON.parse(await output('txn', 'find-hanging', '-o', 'json'))).toEqual([])

  await output('txn', 'terminate', 'billing-1', '--yes')
  expect(await producers()).toMatchObject([{ openSince: null }])
  await expect(open.commit()).rejects.toThrow(/fenced|epoch/i)
  await expect(open.abort()).rejects.toThrow('PRODUCER_FENCED')
  expect(await run(...abort)).toMatchObject({ code: 3 })
  vi.unstubAllEnvs()
})
