import { Kafka, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, vi } from 'vitest'
import { type BatchMapper, type BatchOptions, KafkaStreams, StreamsBuilder, type Topology } from '../index.ts'
import { TopologyTestDriver } from '../testing.ts'

const input = topic('in', { key: string(), value: string() })
const output = topic('out', { key: string(), value: string() })
const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

/** Each word of a value becomes a record. Its key is its first letter, and `-` is no key. */
function words(mapper: BatchMapper<string, string, string>, options: BatchOptions<string> = {}): Topology {
  const builder = new StreamsBuilder({ key: string(), value: string() })
  builder
    .stream(input)
    .skipTombstones()
    .flatMap((_key, line) => line.split(' ').map((word) => [word[0] === '-' ? null! : word[0]!, word] as const))
    .mapValuesInBatches(mapper, options)
    .to(output)
  return builder.build()
}

async function run(topology: Topology, line: string, options = {}): Promise<(string | null)[]> {
  const driver = new TopologyTestDriver(topology, options)
  await driver.createInputTopic(input).pipeInput(null, line)
  return await driver.createOutputTopic(output).readValuesToList()
}

it('never runs a key in two calls, and preserves result order when calls finish out of order', async () => {
  const events: string[] = []
  const mapper = async (values: string[]): Promise<string[]> => {
    events.push(values.join())
    await (values.includes('a1') ? vi.waitFor(() => expect(events).toContain('-4,-5')) : pause(0))
    if (values.includes('a1')) events.push('first ends')
    return values.map((value) => value.toUpperCase())
  }
  const line = 'a1 a2 a3 b1 -1 -2 -3 -4 -5'
  expect(await run(words(mapper, { maxBatchSize: 2, concurrency: 2 }), line)).toEqual(line.toUpperCase().split(' '))
  expect(events).toEqual(['a1,a2', 'b1,-1', '-2,-3', '-4,-5', 'first ends', 'a3'])
})

it('an Error as a result fails only its record', async () => {
  const topology = words((values) => values.map((value) => (value === 'bad' ? new Error('too long') : value)))
  expect(await run(topology, 'a bad c', { processingExceptionHandler: 'continue' })).toEqual(['a', 'c'])
  await expect(run(topology, 'a bad c')).rejects.toThrow('offset 0: too long')
})

it('aborts a call after its deadline, and continues', async () => {
  const signals: AbortSignal[] = []
  const topology = words(
    (values, { signal }) => (signals.push(signal) && values[0] === 'hangs' ? new Promise(() => {}) : values),
    { maxBatchSize: 1, timeoutMs: 5 },
  )
  expect(await run(topology, 'hangs h2', { processingExceptionHandler: 'continue' })).toEqual(['h2'])
  expect(signals.map(({ aborted }) => aborted)).toEqual([true, false])
  await expect(run(topology, 'hangs')).rejects.toThrow('timed out after 5 ms')
})

it('refuses wrong limits and a wrong number of results', async () => {
  expect(() => words((values) => values, { concurrency: 0 })).toThrow('concurrency must be a whole number')
  await expect(
    run(
      words(() => ['x']),
      'a b',
    ),
  ).rejects.toThrow('each of 2 values, but returned 1 results')
})

it('with exactly-once, a failure in the middle loses and repeats nothing, and commits do not wait for the backlog', async () => {
  await using server = await startKafka({ topics: [{ name: 'in', partitions: 3 }, 'out'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const records = Array.from({ length: 600 }, (_, n) => ({ key: `k${n % 30}`, value: `${n}` }))
  await kafka.producer().sendBatch(input, records)
  const seen: { key: string | null; value: string | null }[] = []
  const reader = kafka.consumer({ topics: [output], autoOffsetReset: 'earliest', isolationLevel: 'read_committed' })
  const reading = reader.run({ eachRecord: ({ key, value }) => void seen.push({ key, value }) })
  const most = { calls: 0, size: 0, ahead: 0 }
  let [calls, ahead, hasFailed] = [0, 0, false]
  const start = (): KafkaStreams => {
    const builder = new StreamsBuilder({ value: string() })
    const mapper = async (values: string[]): Promise<string[]> => {
      most.calls = Math.max(most.calls, ++calls)
      most.size = Math.max(most.size, values.length)
      most.ahead = Math.max(most.ahead, ahead)
      await pause(20)
      calls--
      ahead -= values.length
      if (!hasFailed && values.includes('400')) throw new Error('the model is away')
      return values
    }
    builder
      .stream(input)
      .skipTombstones()
      .peek(() => ahead++)
      .mapValuesInBatches(mapper, { maxBatchSize: 8, concurrency: 2 })
      .to(output)
    return new KafkaStreams(builder.build(), { kafka, applicationId: 'model', processingGuarantee: 'exactly_once_v2' })
  }
  await using first = start()
  await expect(first.run()).rejects.toThrow('the model is away')
  await vi.waitFor(() => expect(calls).toBe(0), { timeout: 30_000 })
  ;[ahead, hasFailed] = [0, true]
  await using second = start()
  const running = second.run()
  await vi.waitFor(() => expect(seen.length).toBeGreaterThanOrEqual(records.length), { timeout: 120_000 })
  await second.close()
  await reader.close()
  await Promise.all([running, reading])
  const byKey = (one: { key: string | null }, other: { key: string | null }): number =>
    one.key!.localeCompare(other.key!)
  expect(seen.toSorted(byKey)).toEqual(records.toSorted(byKey))
  expect(most).toMatchObject({ calls: 2, size: 8 })
  expect(most.ahead).toBeLessThanOrEqual(64)
})
