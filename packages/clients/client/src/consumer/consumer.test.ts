import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { type Consumer, type ConsumerRecord, json, Kafka, string, topic } from '../index.ts'

describe('a consumer without a group', () => {
  let server: RunningKafka
  let kafka: Kafka
  beforeAll(async () => {
    server = await startKafka()
    kafka = new Kafka({ brokers: server.brokers, missingTopicTimeoutMs: 500 })
  })
  afterAll(async () => {
    await kafka.close()
    await server.stop()
  })
  const fill = async (name: string, count: number, partitions = 1, options = {}): Promise<string[]> => {
    await server.createTopics({ name, partitions })
    const producer = kafka.producer(options)
    const values = Array.from({ length: count }, (_, i) => `${i}`)
    await Promise.all(values.map((value, i) => producer.send(name, { value, partition: i % partitions })))
    return values
  }
  const read = async <R extends ConsumerRecord<unknown, unknown>>(
    consumer: Consumer<R>,
    count: number,
  ): Promise<R[]> => {
    const records: R[] = []
    for await (const record of consumer) {
      if (records.push(record) >= count) break
    }
    return records
  }
  const valuesOf = (records: readonly ConsumerRecord[]): string[] => records.map(({ value }) => String(value))

  it('identifies the log of each batch, even if the topic is recreated during the batch', async () => {
    const { topics } = kafka.admin()
    await fill('recreated', 1)
    const ids = [(await kafka.engine.topics(['recreated']))[0]!.id]
    const logs: unknown[] = []
    await using consumer = kafka.consumer({ topics: ['recreated'], autoOffsetReset: 'earliest' })
    await consumer.run({
      eachBatch: async (batch) => {
        if (logs.length === 0) {
          await topics.delete('recreated')
          await fill('recreated', 1)
          ids.push(kafka.engine.metadata.topic('recreated')!.id)
        } else {
          consumer.stop()
        }
        logs.push(batch.log)
      },
    })
    expect(ids[1]).not.toBe(ids[0])
    expect(logs).toEqual(ids.map((topicId) => ({ clusterId: server.clusterId, topicId, partition: 0 })))
  })

  it('reads all partitions of a topic, with keys, headers and types', async () => {
    interface Order {
      readonly total: number
    }
    await server.createTopics({ name: 'orders', partitions: 3 })
    const orders = topic('orders', { key: string(), value: json<Order>() })
    const producer = kafka.producer()
    const headers = { a: ['1', null], __proto__x: 'x' }
    for (let i = 0; i < 6; i++) {
      await producer.send(orders, { key: `${i}`, value: i === 5 ? null : { total: i }, partition: i % 3, headers })
    }
    await using consumer = kafka.consumer({ topics: [orders], autoOffsetReset: 'earliest' })
    const records = await read(consumer, 6)
    const totals: (number | undefined)[] = records.map((record) => record.value?.total)
    expect(new Set(totals)).toEqual(new Set([0, 1, 2, 3, 4, undefined]))
    expect(records[0]).toMatchObject({ topic: 'orders', offset: 0, leaderEpoch: 0 })
    expect(records[0]!.headers).toEqual({ a: [Buffer.from('1'), null], __proto__x: Buffer.from('x') })
  })

  it.each(['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const)(
    'reads batches with compression %s',
    async (compression) => {
      const expected = await fill(`codec-${compression}`, 3000, 1, { compression, batchBytes: 10_000 })
      await using consumer = kafka.consumer({ topics: [`codec-${compression}`], autoOffsetReset: 'earliest' })
      expect(valuesOf(await read(consumer, 3000))).toEqual(expected)
    },
  )

  it('begins at an offset, at a time or at the end, and can seek at any time', async () => {
    await server.createTopics({ name: 'places', partitions: 1 })
    const producer = kafka.producer()
    for (let i = 0; i < 10; i++) await producer.send('places', { value: `${i}`, timestamp: 1000 + i })
    const place = { topic: 'places', partition: 0 }
    await using consumer = kafka.consumer()
    consumer.assign([{ ...place, offset: 7 }])
    expect(valuesOf(await read(consumer, 2))).toEqual(['7', '8'])
    consumer.seek(place, { timestamp: 1004 })
    expect(valuesOf(await read(consumer, 1))).toEqual(['4'])
    consumer.seek(place, 'earliest')
    expect(valuesOf(await read(consumer, 3))).toEqual(['0', '1', '2'])
    expect(consumer.position(place)).toBe(3)
    // There is no record with this time or a later one. So the consumer waits for the next record.
    consumer.seek(place, { timestamp: 5000 })
    const next = read(consumer, 1)
    while (consumer.position(place) !== 10) await new Promise((resolve) => setTimeout(resolve, 5))
    await producer.send('places', { value: 'new' })
    expect(valuesOf(await next)).toEqual(['new'])
  })

  it('gives advice if an offset does not exist and `autoOffsetReset` is none', async () => {
    await fill('short', 3)
    await using consumer = kafka.consumer({ autoOffsetReset: 'none' })
    consumer.assign([{ topic: 'short', partition: 0, offset: 50 }])
    await expect(read(consumer, 1)).rejects.toMatchObject({ code: 'OFFSET_OUT_OF_RANGE', topic: 'short' })
    consumer.seek({ topic: 'short', partition: 0 }, 1)
    expect(valuesOf(await read(consumer, 2))).toEqual(['1', '2'])
  })

  it('does not lose fetched records when a partition is paused', async () => {
    await fill('paused', 2000, 2)
    await using consumer = kafka.consumer({ topics: ['paused'], autoOffsetReset: 'earliest' })
    const seen: string[][] = [[], []]
    for await (const { partition, value } of consumer) {
      seen[partition]!.push(String(value))
      if (seen[0]!.length === 10) consumer.pause([{ topic: 'paused', partition: 0 }])
      if (seen[1]!.length === 1000 && seen[0]!.length === 10) consumer.resume()
      if (seen[0]!.length + seen[1]!.length === 2000) break
    }
    const expected = [0, 1].map((partition) => Array.from({ length: 1000 }, (_, i) => `${2 * i + partition}`))
    expect(seen).toEqual(expected)
  })

  it('reads more records than its memory can hold while one partition is paused', async () => {
    const large = 'x'.repeat(1000)
    await server.createTopics({ name: 'large', partitions: 3 })
    const producer = kafka.producer()
    const sent = Array.from({ length: 3000 }, (_, i) => producer.send('large', { value: large, partition: i % 3 }))
    await Promise.all(sent)
    const memory = { bufferBytes: 200_000, maxPartitionFetchBytes: 20_000 }
    await using consumer = kafka.consumer({ topics: ['large'], autoOffsetReset: 'earliest', ...memory })
    const counts = [0, 0, 0]
    let release = (): void => {}
    const blocked = new Promise<void>((resolve) => {
      release = resolve
    })
    await consumer.run({
      concurrency: 2,
      eachRecord: async ({ partition }) => {
        if (partition === 0) await blocked
        counts[partition]!++
        if (counts[1] === 1000 && counts[2] === 1000) release()
        if (counts.every((count) => count === 1000)) consumer.stop()
      },
    })
    expect(counts).toEqual([1000, 1000, 1000])
  })

  it('keeps the order of each key while many calls run', async () => {
    await server.createTopics({ name: 'keys', partitions: 1 })
    const producer = kafka.producer()
    await Promise.all(Array.from({ length: 500 }, (_, i) => producer.send('keys', { key: `${i % 7}`, value: `${i}` })))
    await using consumer = kafka.consumer({ topics: ['keys'], autoOffsetReset: 'earliest' })
    const seen = new Map<string, number[]>()
    let running = 0
    let most = 0
    await consumer.run({
      concurrency: 5,
      orderedBy: 'key',
      eachRecord: async ({ key, value }) => {
        most = Math.max(most, ++running)
        await new Promise((resolve) => setTimeout(resolve, Number(value) % 3))
        running--
        const before = seen.get(String(key)) ?? []
        seen.set(String(key), [...before, Number(value)])
        if ([...seen.values()].reduce((sum, { length }) => sum + length, 0) === 500) consumer.stop()
      },
    })
    expect(most).toBe(5)
    for (const values of seen.values()) expect(values).toEqual([...values].sort((a, b) => a - b))
  })

  it.each(['partition', 'key'] as const)(
    'delivers a record again if its call has failed (order by %s)',
    async (orderedBy) => {
      await fill(`failing-${orderedBy}`, 20)
      await using consumer = kafka.consumer({ topics: [`failing-${orderedBy}`], autoOffsetReset: 'earliest' })
      const seen: string[] = []
      const eachRecord = async ({ value }: ConsumerRecord): Promise<void> => {
        await Promise.resolve()
        if (String(value) === '5' && !seen.includes('failed')) {
          seen.push('failed')
          throw new Error('no luck')
        }
        seen.push(String(value))
        if (String(value) === '19') consumer.stop()
      }
      await expect(consumer.run({ eachRecord, orderedBy })).rejects.toThrow('no luck')
      await consumer.run({ eachRecord, orderedBy })
      expect(seen.slice(seen.indexOf('failed') + 1)).toEqual(Array.from({ length: 15 }, (_, i) => `${i + 5}`))
    },
  )

  it('delivers whole batches, and the application can process only a part of them', async () => {
    await fill('batches', 1000)
    await using consumer = kafka.consumer({ topics: ['batches'], autoOffsetReset: 'earliest' })
    const seen: string[] = []
    await consumer.run({
      eachBatch: (batch) => {
        expect(batch.highWatermark).toBe(1000)
        const some = batch.records.slice(0, 300)
        seen.push(...valuesOf(some))
        batch.resolve(some.at(-1)!)
        if (seen.length === 1000) consumer.stop()
      },
    })
    expect(seen).toEqual(Array.from({ length: 1000 }, (_, i) => `${i}`))
  })

  // The limit is shorter than the time for which `close` waits for calls of `run`.
  it('can be closed while a loop still has a record', { timeout: 20_000 }, async () => {
    const expected = await fill('still-open', 1)
    const consumer = kafka.consumer({ topics: ['still-open'], autoOffsetReset: 'earliest' })
    const { value } = await consumer[Symbol.asyncIterator]().next()
    await consumer.close()
    expect(String(value!.value)).toBe(expected[0])
  })

  it('can be used as a stream, and stops when its signal aborts', async () => {
    await fill('stream', 10)
    const controller = new AbortController()
    const { signal } = controller
    await using consumer = kafka.consumer({ topics: ['stream'], autoOffsetReset: 'earliest', signal })
    const seen: string[] = []
    for await (const { value } of consumer.stream()) {
      if (seen.push(String(value)) === 10) controller.abort()
    }
    expect(seen.length).toBe(10)
  })

  it('delivers the records before an unreadable one, then names it in an error', async () => {
    await server.createTopics({ name: 'poison', partitions: 1 })
    const producer = kafka.producer()
    await producer.sendBatch('poison', [{ value: '1' }, { value: '{' }, { value: '3' }])
    const poison = topic('poison', { value: json<number>() })
    await using consumer = kafka.consumer({ topics: [poison], autoOffsetReset: 'earliest' })
    const seen: (number | null)[] = []
    const eachRecord = ({ value }: ConsumerRecord<Buffer, number>): void => {
      seen.push(value)
      if (value === 3) consumer.stop()
    }
    await expect(consumer.run({ eachRecord })).rejects.toThrow(/offset 1 of topic "poison".*seek to offset 2/)
    consumer.seek({ topic: 'poison', partition: 0 }, 2)
    await consumer.run({ eachRecord })
    expect(seen).toEqual([1, 3])
  })
})
