import { batchCodec, CompressionCodec, RecordCursor } from '@ottla/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { openConsole } from '../console.test-support.ts'
import type { Failures, RecordRow } from '../record-types.ts'

const FROM_ORDERS = { '__dlq.errors.topic': 'orders' }

async function setUp() {
  const { url, kafka } = await openConsole(['orders', 'orders.dlq'])
  const lines = async (path: string, init?: RequestInit): Promise<unknown[]> => {
    const text = await (await fetch(`${url}/api/topics/${path}`, init)).text()
    return text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line) as unknown]))
  }
  const headers = { 'content-type': 'application/json' }
  return {
    kafka,
    failures: async () => (await lines('orders.dlq/failures'))[0] as Failures,
    redrive: async (body: object) =>
      (await lines('orders.dlq/redrive', { method: 'POST', headers, body: JSON.stringify(body) })).at(-1),
    resend: async (body: object) => {
      const failed = { topic: 'orders.dlq', partition: 0, offset: 0 }
      return (await lines('orders/records', { method: 'POST', headers, body: JSON.stringify({ failed, ...body }) }))[0]
    },
    valuesOf: async (topic: string) =>
      ((await lines(`${topic}/export?start=oldest`)) as RecordRow[]).map(({ value }) => value),
  }
}

it('keeps the records if `delete` is false', async () => {
  const { kafka, redrive, valuesOf } = await setUp()
  await kafka.producer().send('orders.dlq', { value: 'a', headers: FROM_ORDERS })
  expect(await redrive({ delete: 'no' })).toMatchObject({ error: { message: '`delete` must be true or false' } })
  expect(await redrive({ delete: false, toOriginal: 'orders' })).toMatchObject({ redriven: 1, deleted: false })
  expect(await valuesOf('orders.dlq')).toEqual(['a'])
})

it('resends a dead letter that has already been redriven only on request', async () => {
  const { kafka, redrive, resend, valuesOf } = await setUp()
  await kafka.producer().send('orders.dlq', { partition: 0, value: 'a', headers: FROM_ORDERS })
  await redrive({ toOriginal: 'orders' })
  expect(await resend({ value: 'by accident' })).toMatchObject({ error: { code: 'ALREADY_REDRIVEN' } })
  expect(await resend({ value: 'on purpose', allowDuplicate: true })).toMatchObject({ records: 1 })
  expect(new Set(await valuesOf('orders'))).toEqual(new Set(['a', 'on purpose']))
})

it('creates no topic for a wrong target or an origin that is gone, and keeps these records', async () => {
  const { kafka, redrive, valuesOf } = await setUp()
  await kafka.producer().send('orders.dlq', { value: 'a', headers: { '__dlq.errors.topic': 'gone' } })
  await kafka.producer().send('orders.dlq', { value: 'b', headers: FROM_ORDERS })
  expect(await redrive({ delete: true, toOriginal: 'odrers' })).toMatchObject({
    error: { code: 'UNKNOWN_TOPIC_OR_PARTITION' },
  })
  expect(await redrive({ delete: true, toOriginal: 'orders' })).toMatchObject({
    redriven: 1,
    skipped: [{ records: 1 }],
    deleted: false,
    isDone: true,
  })
  expect((await kafka.admin().topics.list()).map(({ name }) => name)).toEqual([
    'orders',
    'orders.dlq',
    'orders.dlq.redriven',
  ])
  expect(await valuesOf('orders.dlq')).toEqual(['a', 'b'])
})

it('never redrives to a control topic that a forged header names as the origin', async () => {
  const { kafka, redrive, valuesOf } = await setUp()
  const name = 'connect-configs'
  await kafka.admin().topics.create([{ name, partitions: 1 }])
  await kafka
    .producer()
    .send('orders.dlq', { key: 'connector-x', value: '{}', headers: { '__dlq.errors.topic': name } })
  expect(await redrive({ delete: false, toOriginal: name })).toMatchObject({ error: { code: 'INVALID_ARGUMENT' } })
  expect(await valuesOf(name)).toEqual([])
})

it('leaves out aborted transactions, and does not wait for an open one', async () => {
  const { kafka, failures, redrive, valuesOf } = await setUp()
  const producer = kafka.producer({ transactionalId: 'billing' })
  const write = async (value: string) => {
    const transaction = await producer.beginTransaction()
    await transaction.send('orders.dlq', { value, headers: FROM_ORDERS })
    return transaction
  }
  await (await write('aborted')).abort()
  await (await write('committed')).commit()
  const open = await write('open')
  expect(await failures()).toMatchObject({ reasons: [{ waiting: 1 }] })
  expect(await redrive({ delete: true, toOriginal: 'orders' })).toMatchObject({ redriven: 1, deleted: true })
  await open.commit()
  expect(await valuesOf('orders')).toEqual(['committed'])
  expect(await valuesOf('orders.dlq')).toEqual(['open'])
})

it('decodes no failed record in the thread of the broker, and reads batches that are too large for one job', {
  tags: 'long',
}, async () => {
  const { kafka, failures, redrive, valuesOf } = await setUp()
  const values = Array.from({ length: 40 }, (_, n) => String(n).padEnd(300_000, 'x'))
  const records = values.map((value) => ({ value, headers: FROM_ORDERS }))
  await kafka.producer({ compression: 'zstd', batchBytes: 20_000_000 }).sendBatch('orders.dlq', records)
  const open = vi.spyOn(RecordCursor.prototype, 'open')
  onTestFinished(() => open.mockRestore())
  expect(await failures()).toMatchObject({ reasons: [{ origin: 'orders', waiting: 40 }] })
  // The broker also reads batches of its own, which are not compressed.
  expect(open.mock.calls.filter(([bytes, at]) => batchCodec(bytes, at) === CompressionCodec.ZSTD).length).toBe(0)
  open.mockRestore()
  expect(await redrive({ toOriginal: 'orders' })).toMatchObject({ redriven: 40 })
  expect((await valuesOf('orders')).map((value) => Number.parseInt(value!, 10))).toEqual(values.map((_, n) => n))
})

it('keeps a record with too many headers, and sends the others', async () => {
  const { kafka, redrive, valuesOf } = await setUp()
  const headers = Object.fromEntries(Array.from({ length: 1001 }, (_, n) => [`h${n}`, '']))
  await kafka.producer().send('orders.dlq', { value: 'a', headers })
  await kafka.producer().send('orders.dlq', { value: 'b' })
  expect(await redrive({ delete: true, toOriginal: 'orders' })).toMatchObject({
    redriven: 1,
    skipped: [{ records: 1 }],
    deleted: false,
  })
  expect(await valuesOf('orders')).toEqual(['b'])
})

it('writes to an internal topic only if the user names it as the target', async () => {
  const { kafka, redrive, valuesOf } = await setUp()
  await kafka.admin().topics.create([{ name: '_internal', partitions: 1 }])
  await kafka.producer().send('orders.dlq', { value: 'forged', headers: { '__dlq.errors.topic': '_internal' } })
  expect(await redrive({ delete: true })).toMatchObject({ redriven: 0, skipped: [{ records: 1 }], deleted: false })
  expect(await valuesOf('_internal')).toEqual([])
  expect(await redrive({ toOriginal: '_internal' })).toMatchObject({ redriven: 1 })
})
