import { expect, it } from 'vitest'
import { startSource } from '../source.test-support.ts'
import { readClusterKeys } from './topics.ts'

const DATA_KEY_TOPIC = '_dek_registry_keys'

it('reads only committed keys, ignoring aborted writes, aborted tombstones and transaction markers', async () => {
  const kafka = await startSource([DATA_KEY_TOPIC])
  const producer = kafka.producer({ transactionalId: 'registry' })
  const write = async (outcome: 'commit' | 'abort', keys: Record<string, string | null>): Promise<void> => {
    const transaction = await producer.beginTransaction()
    for (const [key, value] of Object.entries(keys)) await transaction.send(DATA_KEY_TOPIC, { key, value })
    await transaction[outcome]()
  }
  await write('commit', { orders: 'orders key', payments: 'payments key' })
  await write('abort', { orders: 'aborted key', payments: null, refunds: 'aborted key' })
  await write('commit', { users: 'users key' })

  const { topics } = await readClusterKeys(kafka)
  expect(topics[0]!.partitions[0]!.records).toMatchObject([
    { key: 'orders', value: 'orders key' },
    { key: 'payments', value: 'payments key' },
    { key: 'users', value: 'users key' },
  ])
})
