import { randomBytes } from 'node:crypto'
import { sleep } from '@ottla/base'
import { type ConsumerOptions, json, type Kafka, NonRetriableError, topic } from '@ottla/client'
import { ApiKey } from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import { Scene } from './scene.test-support.ts'

async function setUp(values: readonly string[], options: ConsumerOptions = {}) {
  const scene = await Scene.start()
  await scene.create('orders', values)
  await scene.create('bills')
  const kafka = scene.client()
  const settings = { groupId: 'g', autoOffsetReset: 'earliest', exactlyOnce: true, ...options } as const
  const consumer = kafka.consumer({ ...settings, topics: ['orders'] })
  const valuesOf = async (name: string, isolationLevel?: 'read_uncommitted') =>
    (await scene.read(name, isolationLevel)).map(({ value }) => String(value))
  return { scene, clock: scene.clock, kafka, settings, consumer, valuesOf }
}

/** Fails the matching requests until the returned function is called. With `isCarriedOut`, they lose the response. */
function failRequests({ engine }: Kafka, apiKey: number, isCarriedOut: boolean): () => void {
  const call = engine.call.bind(engine)
  const spy = vi.spyOn(engine, 'call').mockImplementation(async (type, ...rest) => {
    if (type.key !== apiKey) return await call(type, ...rest)
    if (isCarriedOut) await call(type, ...rest).catch(() => {})
    return await engine.deadline(100).within(new Promise<never>(() => {}))
  })
  return () => spy.mockRestore()
}

it('writes only the output of successful attempts, and dead letters that can be redriven', async () => {
  const retry = { attempts: 2, delaysMs: [1000], deadLetterTopic: 'dead' }
  const { scene, clock, kafka, settings, valuesOf } = await setUp(['1', '{', '2', '3', '4'], { retry })
  const consumer = kafka.consumer({ ...settings, topics: [topic('orders', { value: json<number>() })] })
  void consumer.run({
    transform: async ({ value, attempt }, output) => {
      await output.send('bills', { value: `${value} at attempt ${attempt}` })
      if (value === 2 && attempt < 3) throw new Error('the provider is down')
      if (value === 3 && attempt === 1) throw new NonRetriableError('declined')
    },
  })
  await clock.runFor(5000)
  expect(await valuesOf('bills', 'read_uncommitted')).toEqual(['1 at attempt 1', '4 at attempt 1', '2 at attempt 3'])
  expect(await valuesOf('dead')).toEqual(['{', '3'])
  const { deadLetters } = scene.outside.admin()
  const filter = ({ value }: { value: unknown }): boolean => String(value) === '3'
  expect(await clock.drive(deadLetters.redrive('dead', { filter }))).toMatchObject({ redriven: 1 })
  await clock.runFor(2000)
  expect((await valuesOf('bills')).slice(3)).toEqual(['3 at attempt 2'])
  expect(consumer.lag().map(({ records }) => records)).toEqual([0, 0, 0])
})

it('commits many records per transaction, and lets a handler outlast the transaction timeout', async () => {
  const { scene, clock, consumer, valuesOf } = await setUp(Array<string>(2000).fill('a'))
  void consumer.run({
    transform: async ({ offset }, output) => {
      void output.send('bills', { value: String(offset) })
      if (offset === 1000) await sleep(clock, 30_000)
    },
  })
  await clock.runFor(35_000)
  expect(await valuesOf('bills')).toEqual(Array.from({ length: 2000 }, (_, offset) => String(offset)))
  expect([await scene.committed('g'), consumer.metrics()['commit-total'], scene.warnings]).toEqual([2000, 2, []])
})

it('holds back the output of a key that has overtaken an unfinished one', async () => {
  const { clock, consumer, valuesOf } = await setUp(['slow', 'fast'])
  void consumer.run({
    orderedBy: 'key',
    concurrency: 2,
    transform: async ({ value, offset }, output) => {
      if (offset === 0) await sleep(clock, 20_000)
      await output.send('bills', { value })
    },
  })
  await clock.runFor(5000)
  expect(await valuesOf('bills')).toEqual([])
  await clock.runFor(20_000)
  expect(await valuesOf('bills')).toEqual(['slow', 'fast'])
})

it.for([
  ['a lost EndTxn', ApiKey.EndTxn, false],
  ['a lost response to EndTxn', ApiKey.EndTxn, true],
  ['a lost response to TxnOffsetCommit', ApiKey.TxnOffsetCommit, true],
] as const)('stays exact after %s, without calling the handler again', async ([, apiKey, isCarriedOut]) => {
  const { scene, clock, kafka, consumer, valuesOf } = await setUp(['a', 'b'], { retry: { deadLetterTopic: 'dead' } })
  const repair = failRequests(kafka, apiKey, isCarriedOut)
  let calls = 0
  void consumer.run({
    transform: ({ value, offset }, output) => {
      calls++
      return offset === 0 ? output.send('bills', { value }) : Promise.reject(new Error('declined'))
    },
  })
  await clock.runFor(5000)
  repair()
  await clock.runFor(5000)
  expect([await valuesOf('bills'), await valuesOf('dead'), calls]).toEqual([['a'], ['b'], 2])
  const { deadLetters } = scene.outside.admin()
  expect(await clock.drive(deadLetters.summarize('dead'))).toMatchObject([{ waiting: 1 }])
  expect(await clock.drive(deadLetters.redrive('dead'))).toMatchObject({ redriven: 1 })
})

it('stops processing, and reports a stall, while it cannot commit', async () => {
  const { clock, kafka, consumer } = await setUp(Array<string>(40).fill('a'))
  const repair = failRequests(kafka, ApiKey.InitProducerId, false)
  const value = Buffer.alloc(500_000)
  let calls = 0
  void consumer.run({ transform: (_, output) => output.send('bills', { value }).then(() => calls++) })
  await clock.runFor(5000)
  expect([calls, consumer.health().state]).toEqual([17, 'stalled'])
  repair()
  await clock.runFor(5000)
  expect([calls, consumer.health().state]).toEqual([40, 'running'])
})

describe('output that the broker rejects', () => {
  const values = ['a', 'b', 'huge', 'c', 'd']
  const bill = (value: unknown) => ({ value: String(value) === 'huge' ? Buffer.alloc(2_000_000) : String(value) })

  it('parks only its own input', async () => {
    const { scene, clock, consumer, valuesOf } = await setUp(values, { retry: { deadLetterTopic: 'dead' } })
    void consumer.run({ transform: ({ value }, output) => output.sendBatch('bills', [{ value: '-' }, bill(value)]) })
    await clock.runFor(10_000)
    expect([(await valuesOf('bills')).join(''), await valuesOf('dead')]).toEqual(['-a-b-c-d', ['huge']])
    expect(scene.warnings).toEqual([expect.stringContaining('MESSAGE_TOO_LARGE')])
  })

  it('fails a run without a dead letter topic at that input', async () => {
    const { scene, clock, consumer, valuesOf } = await setUp(values)
    const run = consumer.run({ transform: ({ value }, output) => output.send('bills', bill(value)) })
    await expect(clock.drive(run)).rejects.toThrow('the output for offset 2')
    expect(await scene.committed('g')).toBe(2)
    void consumer.run({ transform: ({ value }, output) => output.send('bills', { value }) })
    await clock.runFor(5000)
    expect(await valuesOf('bills')).toEqual(values)
  })

  it('fails the run, instead of draining the input, if its topic is missing', async () => {
    const { scene, clock, consumer } = await setUp(values, { retry: { deadLetterTopic: 'dead' } })
    const run = consumer.run({ transform: ({ value }, output) => output.send('misspelled', { value }) })
    await expect(clock.drive(run)).rejects.toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    expect(await scene.committed('g')).toBeUndefined()
  })
})

it('fails an attempt whose output cannot be serialized, even if it is not awaited', async () => {
  const { clock, consumer, valuesOf } = await setUp(['a'], { retry: { deadLetterTopic: 'dead' } })
  void consumer.run({
    transform: (_, output) => {
      void output.send('bills', { value: 'first' })
      void output.send('bills', { value: 12 as never })
    },
  })
  await clock.runFor(2000)
  expect([await valuesOf('bills'), await valuesOf('dead')]).toEqual([[], ['a']])
})

it('refuses every way to commit an offset without its output', async () => {
  const { clock, kafka, settings, consumer } = await setUp(['a'])
  const offsets = [{ topic: 'orders', partition: 0, offset: 1 }]
  const producer = kafka.producer({ transactionalId: 't' })
  for (const misuse of [
    () => consumer.run(() => {}),
    () => consumer.run({ eachBatch: () => {} }),
    () => consumer.stream(),
    () => consumer[Symbol.asyncIterator](),
    () => consumer.commit(offsets),
    () => consumer.assign(offsets),
    () => producer.transact((transaction) => transaction.sendOffsets(consumer.groupMetadata, offsets)),
    () => kafka.consumer({ ...settings, autoCommit: false }),
    () => kafka.consumer({ ...settings, isolationLevel: 'read_uncommitted' }),
    () => kafka.consumer({ exactlyOnce: true }),
    () => kafka.consumer({ groupId: 'g' }).run({ transform: () => {} }),
  ]) {
    await expect(clock.drive(Promise.resolve().then<unknown>(misuse))).rejects.toThrow('exactlyOnce')
  }
})

describe.for([false, true])('a record at the size limit, with exactlyOnce %s', (exactlyOnce) => {
  async function failLargeRecord(existing: readonly string[], properties: Record<string, string> = {}) {
    const scene = await Scene.start(1, properties)
    const admin = scene.outside.admin()
    await scene.clock.drive(admin.topics.create({ name: 'scans', configs: { 'max.message.bytes': '2000100' } }))
    for (const name of existing) await scene.create(name)
    await scene.clock.drive(scene.outside.producer().send('scans', { value: randomBytes(2_000_000) }))
    const kafka = scene.client()
    const retry = { delaysMs: [100], deadLetterTopic: 'dead' }
    const consumer = kafka.consumer({
      groupId: 'g',
      topics: ['scans'],
      autoOffsetReset: 'earliest',
      retry,
      exactlyOnce,
    })
    const handler = (): Promise<never> => Promise.reject(new Error('€'.repeat(10_000)))
    const run = () => consumer.run(exactlyOnce ? { transform: handler } : handler)
    return { scene, clock: scene.clock, admin, kafka, run }
  }

  it.for(['new', 'existing'])('is parked in %s topics, and redriven', async (kind) => {
    const existing = kind === 'new' ? [] : ['dead', 'g.retry.0', 'g.retry.100']
    const { scene, clock, admin, run } = await failLargeRecord(existing, { 'auto.create.topics.enable': 'true' })
    void run()
    await clock.runFor(10_000)
    expect(await clock.drive(admin.deadLetters.redrive('dead'))).toMatchObject({ redriven: 1 })
    await clock.runFor(10_000)
    expect((await scene.read('dead')).map(({ value }) => value!.length)).toEqual([2_000_000, 2_000_000])
    expect(scene.warnings.filter((warning) => warning.startsWith('raised'))).toHaveLength(existing.length > 0 ? 2 : 0)
  })

  it('names the command if the limit cannot be raised, and commits nothing', async () => {
    const { scene, clock, kafka, run } = await failLargeRecord(['g.retry.100'])
    const call = kafka.engine.call.bind(kafka.engine)
    vi.spyOn(kafka.engine, 'call').mockImplementation((type, ...rest) =>
      type.key === ApiKey.IncrementalAlterConfigs ? Promise.reject(new Error('denied')) : call(type, ...rest),
    )
    await expect(clock.drive(run())).rejects.toThrow(/ottla topic config g.retry.100 max.message.bytes=20\d{5}/)
    await clock.drive(kafka.close())
    expect((await scene.committed('g')) ?? 0).toBe(0)
  })
})
