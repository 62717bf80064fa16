/** Misuse and broker errors that would silently weaken a delivery guarantee. */
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it } from 'vitest'
import { fetchCommitted } from '../consumer/group/group-offsets.ts'
import { Kafka } from '../index.ts'

const server = await startKafka({ topics: ['orders'] })
const kafka = new Kafka({ brokers: server.brokers })
afterAll(() => kafka.close().then(() => server.stop()))

const RECORD = { value: 'order' }
const INVALID = { code: 'INVALID_ARGUMENT' }

it.for([
  { idempotent: true, acks: 0 },
  { idempotent: false, transactionalId: 'id' },
] as const)('rejects the options %o', (options) => {
  expect(() => kafka.producer(options)).toThrow(expect.objectContaining(INVALID))
})

it('keeps the records of a transactional producer inside one open transaction', async () => {
  const producer = kafka.producer({ transactionalId: 'single' })
  const transaction = await producer.beginTransaction()
  await expect(producer.send('orders', RECORD)).rejects.toMatchObject(INVALID)
  await expect(producer.beginTransaction()).rejects.toMatchObject(INVALID)
  const committing = transaction.commit()
  await expect(transaction.send('orders', RECORD)).rejects.toMatchObject(INVALID)
  await committing
  await expect(transaction.sendOffsets({ groupId: 'g' }, [])).rejects.toMatchObject(INVALID)
})

it('sends nothing after an abort or a close', async () => {
  const producer = kafka.producer()
  await expect(producer.sendBatch('orders', [RECORD], { signal: AbortSignal.abort() })).rejects.toMatchObject({
    code: 'ABORTED',
  })
  await producer.close()
  await expect(producer.sendBatch('orders', [RECORD])).rejects.toMatchObject({ code: 'CLOSED' })
})

it('fails a record rather than send it without a producer id', async () => {
  server.faults.fail('InitProducerId', 'CLUSTER_AUTHORIZATION_FAILED')
  await expect(kafka.producer().send('orders', RECORD)).rejects.toMatchObject({ code: 'CLUSTER_AUTHORIZATION_FAILED' })
})

it('mistakes neither an open transaction nor an error for a group without offsets', async () => {
  const offsets = [{ topic: 'orders', partition: 0, offset: 5 }]
  const transaction = await kafka.producer({ transactionalId: 'offsets' }).beginTransaction()
  await transaction.sendOffsets({ groupId: 'g' }, offsets)
  await using impatient = new Kafka({ brokers: server.brokers, callTimeoutMs: 300 })
  await expect(fetchCommitted(impatient.engine, 'g', offsets)).rejects.toMatchObject({ name: 'KafkaError' })
  await transaction.commit()
  expect(await fetchCommitted(kafka.engine, 'g', offsets)).toMatchObject(offsets)
  server.faults.fail('OffsetFetch', 'GROUP_AUTHORIZATION_FAILED')
  await expect(fetchCommitted(kafka.engine, 'g', offsets)).rejects.toMatchObject({ code: 'GROUP_AUTHORIZATION_FAILED' })
})
