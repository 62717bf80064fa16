import { BatchReader } from '@ottla/client/internal'
import { startCluster } from '@ottla/host/test-support'
import { Quota } from '@ottla/http/light'
import { Caller, ClientPool } from '@ottla/service-kit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Instance } from './instance.ts'

const TIMEOUT_MS = 15_000

/** A lower header limit makes any record with two headers an oversized batch. */
async function setUp(minBytes: number, capacity = Infinity) {
  const { kafka } = await startCluster({ topics: ['a'] })
  const createConsumer = kafka.consumer.bind(kafka)
  const consumers = vi
    .spyOn(kafka, 'consumer')
    .mockImplementation((options) => createConsumer({ ...options, maxHeaders: 1 }))
  const settings = { format: 'string', autoOffsetReset: 'earliest', autoCommit: false, minBytes, timeoutMs: 0 } as const
  const quota = new Quota({ resource: 'bytes', capacity })
  const instance = new Instance(new Caller(null, kafka), 'g', settings, quota)
  onTestFinished(() => instance.stop())
  await instance.assign([{ topic: 'a', partition: 0 }])
  // The instance pauses a partition when it has prefetched records.
  const pause = vi.spyOn(consumers.mock.results[0]!.value, 'pause')
  const producer = kafka.producer()
  return {
    isFree: () => quota.violation({ principal: '' }, capacity) === null,
    prefetched: () => vi.waitUntil(() => pause.mock.calls.length > 0, TIMEOUT_MS),
    send: (value: string) => producer.send('a', { value }),
    sendOversized: () => producer.send('a', { value: '', headers: { a: '1', b: '2' } }),
    /** Resolves to the offsets, or to the error. */
    read: (isDisconnected = (): boolean => false) =>
      instance
        .take(TIMEOUT_MS, Infinity, isDisconnected, () => {})
        .then(
          (records) => records.map(({ offset }) => offset),
          (error: unknown) => error,
        ),
  }
}

it('does not report a skipped batch to a client that has disconnected', async () => {
  const { send, sendOversized, prefetched, read } = await setUp(1)
  await sendOversized()
  await send('last')
  await prefetched()
  expect(await read(() => true)).toEqual([])
  expect(await read()).toMatchObject({ status: 422 })
  expect(await read()).toEqual([1])
})

it('reports a skipped batch before later records, also while a read waits for more bytes', async () => {
  const { send, sendOversized, prefetched, read } = await setUp(4)
  await send('1')
  await prefetched()
  const first = read()
  await sendOversized()
  await send('last')
  expect(await first).toEqual([0])
  expect(await read()).toMatchObject({ status: 422 })
  expect(await read()).toEqual([2])
})

it.each([
  { capacity: 10_000, isKept: true },
  { capacity: 10, isKept: false },
])('prefetches only within a quota of $capacity bytes, and loses no record', async ({ capacity, isKept }) => {
  const { send, prefetched, read, isFree } = await setUp(1, capacity)
  await send('first')
  await prefetched()
  expect(isFree()).toBe(!isKept)
  expect(await read()).toEqual([0])
  expect(isFree()).toBe(true)
})

it('charges the decoding of batches to the CPU quota of a pooled caller', async () => {
  const { kafka, serviceOptions } = await startCluster({ topics: ['a'] })
  await kafka.producer().send('a', { value: 'x' })
  const pool = new ClientPool({ cluster: serviceOptions.cluster, clock: kafka.engine.world.clock })
  onTestFinished(() => pool.close())
  using caller = pool.acquireAnonymous()
  const decode = vi.spyOn(BatchReader.prototype, 'read')
  onTestFinished(() => decode.mockRestore())
  let charged = 0
  vi.spyOn(caller.cpu, 'measure').mockImplementation((step) => {
    const before = decode.mock.calls.length
    const result = step()
    charged += decode.mock.calls.length - before
    return result
  })
  const consumer = caller.kafka.consumer({ topics: ['a'], autoOffsetReset: 'earliest' })
  await consumer.run({ eachRecord: () => consumer.stop() })
  expect(charged).toBeGreaterThan(0)
})

it.for(['subscribe', 'assign'])('commits the `latest` start offset of a new group after %s', async (method) => {
  const { kafka } = await startCluster({ topics: ['a'] })
  await kafka.producer().send('a', { partition: 0, value: 'old' })
  const settings = { format: 'string', autoOffsetReset: 'latest', autoCommit: true, minBytes: 1, timeoutMs: 0 } as const
  const quota = new Quota({ resource: 'bytes', capacity: Infinity })
  const instance = new Instance(new Caller(null, kafka), 'g', settings, quota)
  onTestFinished(() => instance.stop())
  await (method === 'subscribe'
    ? instance.subscribe({ topics: ['a'] })
    : instance.assign([{ topic: 'a', partition: 0 }]))
  await expect.poll(() => kafka.admin().groups.committed('g'), { timeout: TIMEOUT_MS }).toMatchObject([{ offset: 1 }])
})
