/** Backups under load. The network is so uneven that a run finds transactions with only some of their markers. */
import { sleep } from '@ottla/base'
import { json, type Kafka, string, topic } from '@ottla/client'
import { SimRandom } from '@ottla/io-sim'
import { KafkaStreams, StreamsBuilder } from '@ottla/streams'
import { expect, it } from 'vitest'
import { Site } from './backup.test-support.ts'

const FORM = { key: string(), value: json<number>() }
const PARTITIONS = [0, 1, 2]

async function unevenSite(): Promise<Site> {
  const site = await Site.start(3)
  const random = new SimRandom(1)
  site.source.cluster.network.latency = () => (random.below(10) === 0 ? random.below(30) : 0.5)
  return site
}

function adder(kafka: Kafka): KafkaStreams {
  const builder = new StreamsBuilder()
  builder
    .stream(topic('numbers', FORM))
    .groupBy((_, value) => `class-${value % 5}`, { name: 'class' })
    .reduce((sum, value) => sum + value, { store: 'sums' })
    .toStream()
    .to(topic('totals', FORM))
  return new KafkaStreams(builder.build(), {
    kafka,
    applicationId: 'adder',
    processingGuarantee: 'exactly_once_v2',
    commitIntervalMs: 20,
    repartitionPurgeIntervalMs: 1500,
  })
}

async function recordsOf(site: Site, kafka: Kafka, name: string): Promise<[key: string, value: number][]> {
  const lines: string[] = []
  for (const partition of PARTITIONS) lines.push(...(await site.read(kafka, name, partition)))
  return lines.map((line) => line.split(/[:=]/)).map(([, key, value]) => [key!, Number(value)])
}

it('a Streams application resumes with exact totals after the cluster is lost', async () => {
  const site = await unevenSite()
  const { clock } = site.source.cluster
  await site.run(site.kafka.admin().topics.create(['numbers', 'totals'].map((name) => ({ name, partitions: 3 }))))
  const clients = [site.source.cluster.client(), site.source.cluster.client()]
  for (const client of clients) {
    adder(client)
      .run()
      .catch(() => {})
  }
  const load = async (): Promise<void> => {
    const producer = site.kafka.producer()
    for (let value = 1; ; value++) {
      await producer.send(topic('numbers', FORM), { key: String(value), value })
      await sleep(clock, 5)
    }
  }
  load().catch(() => {})
  await site.pass(6000)
  const times: number[] = []
  for (let run = 0; run < 5; run++) {
    times.push((await site.backUp({ chunkBytes: 2000 })).atMs)
    await site.pass(137)
  }
  await site.destroy(site.source)
  for (const client of clients) client.engine.close()

  for (const atMs of times) {
    const target = await site.newCluster(atMs === times.at(-1) ? 3 : 1)
    const { kafka } = target
    await site.restore(kafka, { atMs })
    expect(await recordsOf(site, kafka, 'totals')).not.toEqual([])
    const streams = adder(kafka)
    const running = streams.run()
    for (const value of [1, 2, 3, 4, 5]) {
      await site.run(kafka.producer().send(topic('numbers', FORM), { key: 'late', value }))
    }
    await site.pass(10_000)
    await site.run(streams.close())
    await running
    const expected: Record<string, number> = {}
    for (const [, value] of await recordsOf(site, kafka, 'numbers')) {
      expected[`class-${value % 5}`] = (expected[`class-${value % 5}`] ?? 0) + value
    }
    expect(Object.fromEntries(await recordsOf(site, kafka, 'totals'))).toEqual(expected)
    await site.destroy(target)
  }
})

it('each point in time has whole transactions, with their offsets', async () => {
  const site = await unevenSite()
  const { clock } = site.source.cluster
  await site.run(site.kafka.admin().topics.create(['accounts', 'input'].map((name) => ({ name, partitions: 3 }))))
  const input = site.kafka.producer()
  await site.run(Promise.all(Array.from({ length: 500 }, () => input.send('input', { partition: 0, value: '' }))))
  const transfer = async (id: string): Promise<void> => {
    const producer = site.kafka.producer({ transactionalId: id })
    for (let count = 1; ; count++) {
      const transaction = await producer.beginTransaction()
      await Promise.all(
        PARTITIONS.map((partition) => transaction.send('accounts', { partition, key: id, value: String(count) })),
      )
      await transaction.sendOffsets({ groupId: id }, [{ topic: 'input', partition: 0, offset: count }])
      await (count % 4 === 0 ? transaction.abort() : transaction.commit())
      await sleep(clock, 1)
    }
  }
  const ids = ['a', 'b', 'c', 'd']
  for (const id of ids) transfer(id).catch(() => {})
  await site.pass(2000)
  const times: number[] = []
  for (let run = 0; run < 4; run++) {
    const { atMs } = await site.backUp({ chunkBytes: 1500 })
    times.push(atMs, atMs - 33, atMs - 101)
  }
  await site.destroy(site.source)
  for (const atMs of times) {
    const target = await site.newCluster()
    await site.restore(target.kafka, { atMs })
    const records = await recordsOf(site, target.kafka, 'accounts')
    for (const id of ids) {
      const [committed] = await site.run(target.kafka.admin().groups.committed(id))
      const counts = Array.from({ length: committed!.offset }, (_, at) => at + 1).filter((count) => count % 4 !== 0)
      expect(records.filter(([key]) => key === id).map(([, count]) => count)).toEqual(PARTITIONS.flatMap(() => counts))
    }
    await site.destroy(target)
  }
})

it('a transaction of the old protocol is whole if its markers are close, and the restore warns', async () => {
  const site = await Site.start(3)
  await site.run(site.kafka.admin().cluster.updateFeatures({ 'transaction.version': 1 }, { downgrade: 'safe' }))
  await site.run(site.kafka.admin().topics.create({ name: 'accounts', assignments: [[10], [11], [12]] }))
  await site.pass(1000)
  const transaction = await site.run(site.source.cluster.client().producer({ transactionalId: 't' }).beginTransaction())
  for (const partition of PARTITIONS) await site.run(transaction.send('accounts', { partition, key: 't', value: '1' }))
  site.source.cluster.network.latency = (_, to) => (to === 'node10' || to === 'node11' ? 10 : 0.5)
  await site.run(transaction.commit())
  await site.pass(1000)
  const producers = await site.run(site.kafka.admin().transactions.producers('accounts'))
  const times = producers.map(({ lastTimestamp }) => lastTimestamp)
  expect(Math.min(...times)).toBeLessThan(Math.max(...times))
  await site.backUp()
  expect(await recordsOf(site, await site.restored({ atMs: Math.min(...times) - 1 }), 'accounts')).toHaveLength(0)
  expect(await recordsOf(site, await site.restored({ atMs: Math.min(...times) }), 'accounts')).toHaveLength(3)
  expect(site.warnings).toContainEqual(expect.stringContaining('the protocol from before Kafka 4.0'))
})
