/**
 * A few kilobytes in Kafka can decompress or decode to gigabytes. These tests measure what the gateway retains.
 *
 * @module-tag heavy
 */
import { randomBytes } from 'node:crypto'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { Caller, ClientPool } from '@ottla/service-kit'
import { expect, it, onTestFinished, vi } from 'vitest'
import { type Answer, ask, basic, SECURED, setUp } from './gateways.test-support.ts'
import { readAt } from './records/read.ts'
import { recordJson } from './records/to-json.ts'

const MIB = 1024 * 1024
const ADMIN = basic('admin')
const LARGE = { value: Buffer.alloc(12 * MIB, 'x') }
/** A user's share of the read and prefetch quotas, and the work in progress. */
const MAX_GROWTH_MIB = 600

setFlagsFromString('--expose-gc')
setFlagsFromString('--no-concurrent-array-buffer-sweeping')
const collectGarbage = runInNewContext('gc') as () => void

function liveMib(): number {
  collectGarbage()
  const { heapUsed, external } = process.memoryUsage()
  return Math.round((heapUsed + external) / MIB)
}

async function expectBounded<T>(work: () => Promise<T>): Promise<T> {
  const before = liveMib()
  let peak = before
  const timer = setInterval(() => (peak = Math.max(peak, liveMib())), 500)
  const result = await work().finally(() => clearInterval(timer))
  expect(Math.max(peak, liveMib()) - before).toBeLessThan(MAX_GROWTH_MIB)
  return result
}

function times<T>(count: number, work: (index: number) => Promise<T>): Promise<T[]> {
  return Promise.all(Array.from({ length: count }, (_, index) => work(index)))
}

async function withBatches(partitions: number, batches: readonly { value: Buffer }[][]) {
  const setup = await setUp({ topics: [{ name: 'a', partitions }], config: SECURED })
  const producer = setup.kafka.producer({ compression: 'zstd', batchBytes: 15 * MIB })
  for (let partition = 0; partition < partitions; partition++) {
    for (const batch of batches) {
      await producer.sendBatch(
        'a',
        batch.map((record) => ({ ...record, partition })),
      )
    }
  }
  const createConsumer = async (): Promise<string> => {
    const settings = { format: 'binary', 'auto.offset.reset': 'earliest', 'auto.commit.enable': 'false' }
    const base = (await ask(`POST ${setup.url}/consumers/g`, settings, ADMIN)).json.base_uri
    const all = Array.from({ length: partitions }, (_, partition) => ({ topic: 'a', partition }))
    await ask(`POST ${base}/assignments`, { partitions: all }, ADMIN)
    return base
  }
  return { ...setup, createConsumer }
}

/** Discards the body, which would count as retained memory. */
async function statusOf(url: string): Promise<number> {
  const response = await fetch(url, { headers: ADMIN })
  await response.body!.pipeTo(new WritableStream())
  return response.status
}

it('bounds concurrent reads of REST consumers, and loses no record', async () => {
  const { createConsumer } = await withBatches(1, [[LARGE]])
  const consumers = await times(80, createConsumer)
  const statuses = await expectBounded(() => times(80, (at) => statusOf(`${consumers[at]}/records?timeout=30000`)))
  expect(new Set(statuses)).toEqual(new Set([200, 429]))
  const { json } = await ask(`GET ${consumers[statuses.indexOf(429)]}/records?timeout=30000`, undefined, ADMIN)
  expect((json as unknown as { offset: number }[]).map(({ offset }) => offset)).toEqual([0])
})

it('bounds a receive from many partitions, and delivers its records when the client retries', async () => {
  const { kafka, url } = await withBatches(80, [[LARGE]])
  await kafka.admin().configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } })
  const receive = (maxRecords: number): Promise<Answer> =>
    ask(`POST ${url}/share-groups/g/receive`, { topic: 'a', maxRecords, waitMs: 30_000 }, ADMIN)
  expect((await receive(1)).json.records.length).toBe(1)
  expect((await expectBounded(() => receive(500))).status).toBe(429)
  for (let attempt = 0; attempt < 5; attempt++) expect((await receive(500)).status).toBe(200)
})

it('does not retain a large batch for one small record', async () => {
  const small = { value: Buffer.from('1'), headers: { a: ['2', '3'] } }
  const { kafka } = await withBatches(1, [[{ value: Buffer.alloc(MIB / 2) }, small]])
  const { records } = await readAt(new Caller(null, kafka), { topic: 'a', partition: 0 }, 1, MIB)
  const parts = records.flatMap(({ value, headers }) => [value, headers['a']].flat())
  expect(parts.map(String)).toEqual(['1', '2', '3'])
  for (const part of parts) expect(part!.buffer.byteLength).toBeLessThan(MIB / 4)
})

it('bounds the JSON of keys that a schema expands', async () => {
  const { kafka, cluster, serviceOptions } = await setUp({ topics: ['a'], registry: true })
  const items = { type: 'enum', name: 'Long', symbols: ['x'.repeat(150_000)] }
  await ask(`POST ${cluster.registryUrl}/subjects/a-key/versions`, { schema: JSON.stringify({ type: 'array', items }) })
  const sixtySymbols = Buffer.concat([Buffer.of(0, 0, 0, 0, 1, 120), Buffer.alloc(61)])
  await kafka.producer().send('a', { key: sixtySymbols, value: sixtySymbols })
  const pool = new ClientPool({ ...serviceOptions, clock: kafka.engine.world.clock })
  onTestFinished(() => pool.close())
  using caller = pool.acquireAnonymous()
  const { records } = await readAt(caller, { topic: 'a', partition: 0 }, 0, MIB)
  const view = { key: 'auto', value: 'binary', decrypts: false } as const
  const render = async (): Promise<number> => (await recordJson(caller, records[0]!, view)).json.length
  expect(Math.min(...(await expectBounded(() => times(120, render))))).toBeGreaterThan(9_000_000)
})

it('bounds the evicted batches that event streams wait to render', async () => {
  const topics = Array.from({ length: 80 }, (_, at) => `topic-${at}`)
  const { kafka, url } = await setUp({ topics, config: SECURED })
  const streams = await times(80, (at) => fetch(`${url}/topics/${topics[at]}/events`, { headers: ADMIN }))
  // The commit releases the records of all topics at once.
  const transaction = await kafka.producer({ compression: 'zstd', transactionalId: 't' }).beginTransaction()
  for (const topic of topics) await transaction.send(topic, LARGE)
  await expectBounded(async () => {
    await transaction.commit()
    await times(80, async (at) => {
      for await (const chunk of streams[at]!.body!) {
        if (Buffer.from(chunk).includes('data: ')) break
      }
    })
  })
})

it.each(['none', 'zstd'] as const)(
  'bounds idle consumers of large batches with compression %s',
  async (compression) => {
    const { kafka, createConsumer } = await withBatches(1, [])
    await kafka.admin().configs.change({ type: 'topic', name: 'a' }, { set: { 'max.message.bytes': '100000000' } })
    // Brokers limit the compression ratio.
    const values = Array.from({ length: 70 }, (_, at) => ({ value: at < 5 ? randomBytes(MIB) : Buffer.alloc(MIB) }))
    await kafka
      .producer({ compression, batchBytes: 90 * MIB, bufferBytes: 300 * MIB })
      .sendBatch('a', [{ value: 'first' }, ...values])
    using pause = vi.spyOn(Object.getPrototypeOf(kafka.consumer({})), 'pause')
    const consumers: string[] = []
    await expectBounded(async () => {
      while (consumers.length < 16) {
        consumers.push(await createConsumer())
        await expect.poll(() => pause.mock.calls.length, { timeout: 30_000 }).toBeGreaterThan(0)
        pause.mockClear()
      }
    })
    const offsets: number[] = []
    while (offsets.length < 3) {
      const { json } = await ask(`GET ${consumers.at(-1)}/records?timeout=30000&max_bytes=1`, undefined, ADMIN)
      offsets.push(...(json as unknown as { offset: number }[]).map(({ offset }) => offset))
    }
    expect(offsets).toEqual([0, 1, 2])
  },
)
