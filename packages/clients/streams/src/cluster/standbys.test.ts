import { json, Kafka, readRanges, string, topic } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, test, vi } from 'vitest'
import { KafkaStreams, StreamsBuilder } from '../index.ts'

const numbers = topic('numbers', { key: string(), value: json<number>() })
const waitOptions = { timeout: 30_000 }

function start(kafka: Kafka, type: string) {
  const builder = new StreamsBuilder()
  builder.stream(numbers).groupByKey().count({ store: 'counts' })
  const streams = new KafkaStreams(builder.build(), {
    kafka,
    applicationId: 'app',
    numStandbyReplicas: type === 'classic' ? 1 : 0,
  })
  const running = streams.run()
  const close = async (): Promise<void> => {
    await streams.close()
    await running
  }
  return { streams, close, [Symbol.asyncDispose]: close }
}

/** Returns the number of records with the count 100, and that of all records. */
async function readChangelog(kafka: Kafka): Promise<[last: number, all: number]> {
  const ends = await kafka.admin().offsets.list('app-counts-changelog', 'end')
  const counts: number[] = []
  const ranges = ends.map(({ topic, partition, offset }) => ({ topic, partition, from: 0, to: offset }))
  await readRanges(kafka, ranges, (records) => {
    for (const { value } of records) counts.push(value!.readInt32BE(4))
    return Promise.resolve(null)
  })
  return [counts.filter((count) => count === 100).length, counts.length]
}

test.each(['classic', 'streams'])(
  'a process of a %s group continues the tasks of another from its replicas',
  async (type) => {
    const config = { 'group.streams.num.standby.replicas': '1' }
    await using cluster = await startKafka({ topics: [{ name: 'numbers', partitions: 2 }], config })
    await using kafka = new Kafka({ brokers: cluster.brokers })
    await using one = start(kafka, type)
    await using other = start(kafka, type)
    await vi.waitFor(async () => {
      const [group] = await kafka.admin().groups.describe('app')
      expect(group).toMatchObject({ type, state: 'Stable', members: [{ assignment: [{}] }, { assignment: [{}] }] })
    }, waitOptions)
    const send = (count: number) =>
      kafka.producer().sendBatch(
        numbers,
        Array.from({ length: count }, (_, n) => ({ key: `${n % 10}`, value: n })),
      )
    await send(1000)
    const restored = () => [one, other].map(({ streams }) => streams.metrics().restoredRecords)
    await vi.waitFor(async () => {
      const counts = [one, other].flatMap(({ streams }) => [...streams.store<string, number>('counts').all()])
      expect(counts.map(({ value }) => value)).toEqual(Array.from({ length: 10 }, () => 100))
      // The cache combines the changes. The replicas are complete when they have read the last one of each key.
      const [last, all] = await readChangelog(kafka)
      expect([last, restored()[0]! + restored()[1]!]).toEqual([10, all])
    }, waitOptions)
    const [, before] = restored()
    expect(before).toBeGreaterThan(0)

    await one.close()
    await send(10)
    const counts = other.streams.store<string, number>('counts')
    await vi.waitFor(() => {
      expect(Array.from(counts.all(), ({ value }) => value)).toEqual(Array.from({ length: 10 }, () => 101))
    }, waitOptions)
    expect(restored()[1]).toBe(before)
  },
  60_000,
)
