import { silentLogger } from '@ottla/base'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { Kafka } from '../index.ts'

it('a transactional producer finds the next coordinator while the old one is dead', async () => {
  await using server = await startKafka({ brokers: 3, topics: ['payments'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: silentLogger })
  const producer = kafka.producer({ transactionalId: 'billing' })
  const send = async (value: string): Promise<void> =>
    await producer.transact(async (transaction) => {
      await transaction.send('payments', { value })
    })
  await send('before')
  const [state] = await kafka.admin().topics.describe('__transaction_state')
  await server.broker(state!.partitions[0]!.leader).kill()
  await send('after')
  const values: string[] = []
  await using consumer = kafka.consumer({
    topics: ['payments'],
    autoOffsetReset: 'earliest',
    isolationLevel: 'read_committed',
  })
  for await (const { value } of consumer) {
    if (values.push(String(value)) === 2) break
  }
  expect(values).toEqual(['before', 'after'])
  await producer.close()
}, 30_000)
