import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'
import type { WholeRecord } from '../record-types.ts'

async function recordAt(url: string, offset: number): Promise<WholeRecord> {
  return (await (await fetch(`${url}/api/topics/orders/records/0/${offset}`)).json()) as WholeRecord
}

it('does not mistake a small int64 for a schema id', async () => {
  const { url, kafka } = await openConsole(['orders'])
  await kafka.producer().send('orders', { key: Buffer.from('000000000000002a', 'hex'), value: 'a', partition: 0 })
  expect(await recordAt(url, 0)).toMatchObject({ key: { size: 8, problem: null }, transaction: null })
})

it('says how the transaction of a record has ended', async () => {
  const { url, kafka } = await openConsole(['orders'])
  const producer = kafka.producer({ transactionalId: 'billing' })
  const write = async () => {
    const transaction = await producer.beginTransaction()
    await transaction.send('orders', { value: 'a', partition: 0 })
    return transaction
  }
  await (await write()).commit()
  await (await write()).abort()
  await (await write()).commit()
  const open = await write()
  // The end of each transaction takes one offset.
  const records = await Promise.all([0, 2, 4, 6].map((offset) => recordAt(url, offset)))
  expect(records.map(({ transaction }) => transaction)).toEqual(['committed', 'aborted', 'committed', 'open'])
  await open.abort()
})
