import { Duplex, Readable, Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { Consumer, ConsumerOptions, StreamRecord } from '@ottla/client'
import { describe, expect, it } from 'vitest'
import { Scene } from './scene.test-support.ts'

const INVALID = { code: 'INVALID_ARGUMENT' }

async function setUp(options: ConsumerOptions = {}, values = ['a', 'b', 'c']) {
  const scene = await Scene.start()
  await scene.create('orders', values)
  const kafka = scene.client()
  const member = (): Consumer =>
    kafka.consumer({ groupId: 'g', topics: ['orders'], autoOffsetReset: 'earliest', ...options })
  return { scene, clock: scene.clock, kafka, member, consumer: member() }
}

async function firstOffset(consumer: Consumer): Promise<number | null> {
  for await (const { offset } of consumer) return offset
  return null
}

describe('an iterator', () => {
  async function* mapped(consumer: Consumer): AsyncGenerator<unknown> {
    for await (const { value } of consumer) yield value
  }
  const sink = () => new Writable({ objectMode: true, write: (_record, _, done) => done(new Error('was read')) })

  it.for<[string, (consumer: Consumer) => Promise<unknown>]>([
    ['Readable.from', async (consumer) => await pipeline(Readable.from(consumer), sink())],
    [
      'an operator of Readable.from',
      async (consumer) => await Readable.from(consumer).forEach(() => Promise.reject(new Error('was read'))),
    ],
    ['Duplex.from', async (consumer) => await pipeline(Duplex.from(consumer), sink())],
    ['pipeline', async (consumer) => await pipeline(consumer, sink())],
    ['pipeline with a generator', async (consumer) => await pipeline(consumer, mapped, sink())],
    [
      'ReadableStream.from',
      async (consumer) => await ReadableStream.from<unknown>(consumer).pipeTo(Writable.toWeb(sink())),
    ],
  ])('is refused to %s, which reads ahead, only in a group', async ([, pipe]) => {
    // With few records, `pipeline` would wait for the next one before it reports the error of the sink.
    const { clock, kafka, consumer } = await setUp({}, Array<string>(100).fill('a'))
    await expect(clock.drive(pipe(consumer))).rejects.toThrow('consumer.stream()')
    expect(await clock.drive(firstOffset(consumer))).toBe(0)
    await expect(
      clock.drive(pipe(kafka.consumer({ topics: ['orders'], autoOffsetReset: 'earliest' }))),
    ).rejects.toThrow('was read')
  })

  it('is refused through the observable protocol, only in a group', async () => {
    const { kafka, consumer } = await setUp()
    expect(Reflect.get(consumer, '@@observable')).toThrow('consumer.stream()')
    expect('@@observable' in kafka.consumer()).toBe(false)
  })

  const firstOf = async (source: AsyncIterable<unknown>): Promise<unknown> => {
    for await (const item of source) return item
    return null
  }

  it.for<[string, (consumer: Consumer) => Promise<unknown>]>([
    [
      'after a feature test',
      async (consumer) => typeof consumer[Symbol.asyncIterator] === 'function' && firstOf(consumer),
    ],
    ['in a generator', (consumer) => firstOf(mapped(consumer))],
    [
      'that a stream has started',
      async (consumer) => {
        async function* started(): AsyncGenerator<unknown> {
          yield await firstOf(consumer)
        }
        return (await Readable.from(started()).toArray())[0] as unknown
      },
    ],
    [
      'that is written by hand, and starts late',
      async (consumer) => {
        const iterator = consumer[Symbol.asyncIterator]()
        await consumer.committed()
        const { value, done } = await iterator.next()
        return done === true ? null : value
      },
    ],
  ])('accepts a loop %s', async ([, loop]) => {
    const { clock, consumer } = await setUp()
    expect(await clock.drive(loop(consumer))).toBeInstanceOf(Object)
  })

  it('refuses overlapping requests, and takes no record after it has returned', async () => {
    const { clock, consumer } = await setUp()
    const iterator = consumer[Symbol.asyncIterator]()
    const pending = iterator.next()
    await expect(clock.drive(iterator.next())).rejects.toMatchObject(INVALID)
    await iterator.return!()
    expect([(await clock.drive(pending)).done, await clock.drive(firstOffset(consumer))]).toEqual([true, 0])
  })

  it.for(['commit', 'transaction'])('repeats the last record of a loop until a %s confirms it', async (means) => {
    const { clock, kafka, consumer } = await setUp({ autoCommit: means === 'commit' })
    expect([await clock.drive(firstOffset(consumer)), await clock.drive(firstOffset(consumer))]).toEqual([0, 0])
    const offsets = [{ topic: 'orders', partition: 0, offset: 1 }]
    await clock.drive(
      means === 'commit'
        ? consumer.commit(offsets)
        : kafka
            .producer({ transactionalId: 't' })
            .transact((transaction) => transaction.sendOffsets(consumer.groupMetadata, offsets)),
    )
    expect(await clock.drive(firstOffset(consumer))).toBe(1)
  })

  it('does not undo the explicit commit of its last record when the consumer closes', async () => {
    const { scene, clock, consumer } = await setUp()
    await clock.drive(firstOffset(consumer))
    await clock.drive(consumer.commit([{ topic: 'orders', partition: 0, offset: 1 }]))
    await clock.drive(consumer.close())
    expect(await scene.committed('g')).toBe(1)
  })
})

describe('a stream', () => {
  it('stops at its limit behind an unacknowledged record, and names that record', async () => {
    const { scene, clock, consumer } = await setUp()
    const reader = consumer.stream({ maxUnacknowledged: 2 }).getReader()
    const [first, second] = await clock.drive(Promise.all([reader.read(), reader.read()]))
    second.value!.acknowledge()
    const third = reader.read()
    expect(await Promise.race([third, clock.runFor(70_000)])).toBeUndefined()
    expect(scene.warnings).toEqual([expect.stringMatching(/acknowledge.*"offset":0/)])
    first.value!.acknowledge()
    expect((await clock.drive(third)).value!.offset).toBe(2)
  })

  it('fails instead of stalling if its reader never acknowledges', async () => {
    const { clock, consumer } = await setUp()
    const reading = consumer.stream({ maxUnacknowledged: 2 }).pipeTo(new WritableStream())
    const failure = reading.catch((error: Error) => error.message)
    await clock.runFor(70_000)
    expect(await Promise.race([failure, Promise.resolve('still waiting')])).toContain('Call `acknowledge()`')
  })

  it('fails after `maxPollIntervalMs` without any acknowledgement, also far below its limit', async () => {
    const { clock, consumer } = await setUp({ maxPollIntervalMs: 100_000 })
    const failure = consumer.stream().pipeTo(new WritableStream()).catch(String)
    expect(await Promise.race([failure, clock.runFor(95_000)])).toBeUndefined()
    expect(await Promise.race([failure, clock.runFor(35_000)])).toContain('no record for 100000 ms')
  })

  it('fails once a forgotten record has stopped it for `maxPollIntervalMs`', async () => {
    const { clock, consumer } = await setUp({ maxPollIntervalMs: 20_000 })
    const sink = new WritableStream<StreamRecord>({
      write: (record) => {
        if (record.offset > 0) record.acknowledge()
      },
    })
    const failure = consumer.stream({ maxUnacknowledged: 2 }).pipeTo(sink).catch(String)
    expect(await Promise.race([failure, clock.runFor(60_000)])).toContain('offset 0 of topic "orders"')
  })

  it('commits the acknowledgements that arrive while the consumer closes', async () => {
    const { scene, clock, consumer } = await setUp()
    const write = ({ acknowledge }: { acknowledge: () => void }): void => void clock.schedule(2000, acknowledge)
    void consumer.stream().pipeTo(new WritableStream({ write }))
    await clock.runFor(1000)
    await clock.drive(consumer.close())
    expect(await scene.committed('g')).toBe(3)
  })

  it('hands its unacknowledged records to the next reader', async () => {
    const { clock, consumer } = await setUp()
    const reader = consumer.stream().getReader()
    await clock.drive(Promise.all([reader.read(), reader.read(), reader.read()]))
    expect(await clock.drive(firstOffset(consumer))).toBe(0)
    await expect(reader.read()).rejects.toMatchObject(INVALID)
  })
})

it.for(['partition', 'key'] as const)(
  'a pause does not dead-letter a record with attempts left, ordered by %s',
  async (orderedBy) => {
    const { scene, clock, consumer } = await setUp({ retry: { attempts: 100, deadLetterTopic: 'dead' } })
    await scene.create('dead')
    const offsets: number[] = []
    let isDown = true
    void consumer.run({
      orderedBy,
      eachRecord: ({ offset }) => (isDown ? Promise.reject(new Error('down')) : offsets.push(offset)),
    })
    await clock.runFor(2000)
    consumer.pause()
    await clock.runFor(10_000)
    isDown = false
    consumer.resume()
    await clock.runFor(2000)
    expect(offsets).toEqual([0, 1, 2])
  },
)

it('concurrent commits share requests, keep their order, and precede the close', async () => {
  const { scene, clock, consumer } = await setUp({ autoCommit: false }, Array<string>(200).fill('a'))
  const commits: Promise<void>[] = []
  const run = consumer.run(async (record) => {
    commits.push(consumer.commit(record))
    if (record.offset === 199) void consumer.close()
  })
  await clock.drive(run.then(() => Promise.all([consumer.close(), ...commits])))
  expect(await scene.committed('g')).toBe(200)
  expect(consumer.metrics()['commit-total']).toBeLessThan(10)
})

it('a batch neither moves back nor resolves a record that it does not contain', async () => {
  const { scene, clock, consumer } = await setUp()
  const run = consumer.run({
    maxBatchRecords: 2,
    eachBatch: (batch) => {
      for (const record of batch.records.toReversed()) batch.resolve(record)
      batch.resolve({ ...batch.records[0]!, offset: 2 })
    },
  })
  await expect(clock.drive(run)).rejects.toMatchObject(INVALID)
  await clock.drive(consumer.close())
  expect(await scene.committed('g')).toBe(2)
})

it('a run that is ordered by key shares its consumer with no other reader', async () => {
  const { clock, consumer } = await setUp()
  void consumer.run({ orderedBy: 'key', eachRecord: () => {} })
  await expect(Promise.race([consumer.run(() => {}), clock.runFor(1000)])).rejects.toMatchObject(INVALID)
})

describe.for<ConsumerOptions>([{ groupProtocol: 'consumer' }, { partitionAssignors: ['range'] }])(
  'with %o',
  (options) => {
    it.for(['all', 'named'])('a pause of %s partitions holds across rebalances', async (scope) => {
      const { scene, clock, member, consumer } = await setUp(options, [])
      const partitions = scope === 'all' ? undefined : [{ topic: 'orders', partition: 0 }]
      const offsets: number[] = []
      const other = member()
      void other.run(() => {})
      await clock.runFor(5000)
      consumer.resume(partitions)
      consumer.pause(partitions)
      void consumer.run(({ offset }) => offsets.push(offset))
      await clock.runFor(10_000)
      await clock.drive(other.close())
      await scene.write('orders', ['a'])
      await clock.runFor(10_000)
      expect([offsets, consumer.paused.length]).toEqual([[], 1])
      consumer.resume(partitions)
      await clock.runFor(1000)
      expect(offsets).toEqual([0])
      expect(() => consumer.pause([{ topic: 'misspelled', partition: 0 }])).toThrow('misspelled')
    })

    it('a consumer explains that it waits for the session of a killed predecessor', async () => {
      const { scene, clock, consumer } = await setUp(options)
      const killed = scene.client({ world: scene.worldOf('killed') })
      void killed.consumer({ groupId: 'g', topics: ['orders'], ...options }).run(() => {})
      await clock.drive(
        scene.outside
          .admin()
          .configs.change({ type: 'group', name: 'g' }, { set: { 'consumer.session.timeout.ms': '45000' } }),
      )
      await clock.runFor(15_000)
      expect(scene.warnings).toEqual([])
      scene.cutOff('killed')
      void consumer.run(() => {})
      await clock.runFor(12_000)
      expect(scene.warnings).toContainEqual(expect.stringMatching(/waiting.*session/))
    })
  },
)

it.for([true, false])('a quiet offset is committed again, unchanged, with autoCommit %s', async (autoCommit) => {
  const { scene, clock, consumer } = await setUp({ autoCommit, fetchMaxWaitMs: 20_000 })
  const offset = { topic: 'orders', partition: 0, offset: 3, metadata: 'note' }
  await clock.drive(scene.outside.admin().groups.commit('g', offset))
  void consumer.run(() => {})
  await clock.runFor(21 * 60_000)
  const commits = consumer.metrics()['commit-total']
  expect(commits).toBeGreaterThan(0)
  expect(await clock.drive(consumer.committed())).toMatchObject([offset])
  await clock.drive(consumer.close())
  expect(consumer.metrics()['commit-total']).toBe(commits + 1)
})
