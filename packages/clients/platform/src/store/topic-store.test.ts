import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { TopicLog } from './topic-log.ts'
import { TopicStore } from './topic-store.ts'

const topic = 'state'
const WAIT = { timeout: 20_000 }

function parse(json: unknown): string {
  if (typeof json !== 'string') throw new Error('not a string')
  return json
}

async function open(options: { partitions?: number; maxEntryBytes?: number } = {}) {
  const cluster = await startKafka()
  const kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  onTestFinished(async () => {
    await kafka.close()
    await cluster.stop()
  })
  const store = new TopicStore(kafka, { topic, prefix: 'p/', parse, ...options })
  return { kafka, store, read: async () => Object.fromEntries(await store.read()) }
}

it('reads all partitions, applies tombstones, and skips invalid, oversized and foreign records', async () => {
  const { kafka, store, read } = await open({ partitions: 5, maxEntryBytes: 10 })
  expect(await read()).toEqual({})
  expect(await kafka.admin().topics.list()).toEqual([])
  for (const name of 'abcd') await store.write(name, name)
  expect(await read()).toEqual({ a: 'a', b: 'b', c: 'c', d: 'd' })
  await store.write('b', null)
  const invalid = ['{', '1', '"far too long"'].map((value) => ({ key: 'p/a', value }))
  await kafka.producer().sendBatch(topic, [...invalid, { key: 'q/a', value: '"x"' }])
  expect(await read()).toEqual({ a: 'a', c: 'c', d: 'd' })
  await expect(store.write('a', 'far too long')).rejects.toMatchObject({ code: 'INVALID_REQUEST' })
})

it('ignores open and aborted transactions', async () => {
  const { kafka, store, read } = await open()
  await store.write('a', 'kept')
  const aborted = kafka.producer({ transactionalId: 't' }).transact(async (transaction) => {
    await transaction.send(topic, { key: 'p/a', value: null })
    expect(await read()).toEqual({ a: 'kept' })
    throw new Error('abort')
  })
  await expect(aborted).rejects.toThrow('abort')
  await store.write('b', 'later')
  await expect.poll(read, WAIT).toEqual({ a: 'kept', b: 'later' })
})

it('starts again in a recreated topic, even one that is already longer', async () => {
  const { kafka, store, read } = await open()
  await store.write('old', '1')
  await read()
  await kafka.admin().topics.delete(topic)
  await expect.poll(read, WAIT).toEqual({})
  for (const name of 'ab') await store.write(name, '2')
  expect(await read()).toEqual({ a: '2', b: '2' })
})

it('fails at a wrong checksum, and resumes when the batch is intact', async () => {
  const { kafka, store, read } = await open()
  await store.write('a', 'intact')
  const call = kafka.engine.call.bind(kafka.engine)
  const corrupting = vi.spyOn(kafka.engine, 'call').mockImplementation(async (...request) => {
    const response = (await call(...request)) as { responses?: { partitions: { records: Buffer }[] }[] }
    const records = response.responses?.[0]?.partitions[0]?.records
    records?.write('X', records.indexOf('intact'))
    return response
  })
  await expect(read()).rejects.toMatchObject({ code: 'CORRUPT_MESSAGE' })
  corrupting.mockRestore()
  expect(await read()).toEqual({ a: 'intact' })
})

it('limits the size of the live entries, but not of their history', async () => {
  const { kafka, store } = await open()
  await store.write('a', '')
  const producer = kafka.producer({ compression: 'lz4' })
  const value = JSON.stringify('x'.repeat(900_000))
  for (let n = 0; n < 80; n++) await producer.send(topic, { key: 'p/a', value })
  expect((await store.read()).size).toBe(1)
  for (let n = 0; n < 80; n++) await producer.send(topic, { key: `p/${n}`, value })
  await expect(store.read()).rejects.toMatchObject({ code: 'RECORD_LIST_TOO_LARGE' })
})

it('a follower refuses to mix its state with a recreated topic, unless it can reset', async () => {
  const { kafka, store } = await open()
  await store.write('old', '1')
  const fixedKeys = new Set<string>()
  const keys = new Set<string>()
  const fixed = await TopicLog.open(kafka, { topic, apply: (key) => fixedKeys.add(key) })
  await TopicLog.open(kafka, { topic, apply: (key) => keys.add(key), reset: () => keys.clear() })
  await kafka.admin().topics.delete(topic)
  await store.write('new', '2')
  await expect.poll(() => [...keys], WAIT).toEqual(['p/new'])
  await expect(fixed.catchUp()).rejects.toMatchObject({ code: 'INCONSISTENT_TOPIC_ID' })
  await expect(fixed.append([['p/stale', '"3"']])).rejects.toMatchObject({ code: 'INCONSISTENT_TOPIC_ID' })
  expect([...fixedKeys]).toEqual(['p/old'])
  expect([...(await store.read()).keys()]).toEqual(['new'])
})
