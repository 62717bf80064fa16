import { fetchBatches } from '@ottla/client/internal'
import type { RemoteLog } from '@ottla/log'
import { BatchBuilder } from '@ottla/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { TieredCluster } from './tiered.test-support.ts'

const MIB = 1024 * 1024
const properties = { 'ottla.remote.cache.bytes': String(16 * MIB), 'message.max.bytes': String(9 * MIB) }

/** Each partition of the topic `wide` gets one remote segment, with `count` batches of two records and `size` bytes. */
async function wide(partitions: number, count: number, size: number): Promise<TieredCluster> {
  const t = await TieredCluster.start({ properties })
  const assignments = Array.from({ length: partitions }, () => [1])
  await t.run(t.admin.topics.create({ name: 'wide', assignments }))
  await t.pass(100)
  const replicas = [...t.cluster.node(1).broker.replicas.all()].filter(({ topic }) => topic === 'wide')
  for (const { leaderRole } of replicas) {
    for (let at = 0; at < count; at++) {
      const batch = new BatchBuilder({ baseOffset: 2 * at })
      for (const _ of [0, 1]) batch.append(Math.floor(t.cluster.clock.now()), null, Buffer.alloc(size / 2))
      leaderRole!.appendMirrored(batch.build())
      await t.pass(5)
    }
  }
  const set = { 'remote.storage.enable': 'true', 'local.retention.ms': '2000' }
  await t.run(t.admin.configs.change({ type: 'topic', name: 'wide' }, { set }))
  await t.cluster.until(() => replicas.every(({ log }) => log!.localStartOffset === 2 * count))
  // The tests count the downloads for readers, not those that have verified the uploads.
  t.downloads = 0
  t.bucket.latencyMs = () => 20
  return t
}

/** Resolves to the partition of each record. It stops early if the broker downloads too often. */
async function consume(t: TieredCluster, count: number, mostDownloads: number): Promise<number[]> {
  const seen: number[] = []
  const consumer = t.kafka.consumer({ groupId: 'g', topics: ['wide'], autoOffsetReset: 'earliest' })
  void (async () => {
    for await (const { partition } of consumer) seen.push(partition)
  })()
  await t.cluster.until(() => seen.length === count || t.downloads > mostDownloads)
  return seen
}

it('downloads little twice for a consumer of more partitions than the cache holds', async () => {
  const t = await wide(20, 20, 200_000)
  // Each segment has a manifest, an index and two chunks.
  expect(await consume(t, 800, 100)).toHaveLength(800)
})

it('gives each partition a time slice before the first ones are fully read', async () => {
  const t = await wide(3, 30, 900_000)
  t.bucket.latencyMs = () => 300
  const seen = await consume(t, 180, 80)
  expect(seen).toHaveLength(180)
  const begins = [0, 1, 2].map((partition) => seen.indexOf(partition))
  const ends = [0, 1, 2].map((partition) => seen.lastIndexOf(partition))
  expect(Math.max(...begins)).toBeLessThan(Math.min(...ends))
})

it('reads large batches of several partitions that do not fit the cache together', async () => {
  expect(await consume(await wide(4, 3, 5 * MIB), 24, 120)).toHaveLength(24)
})

it('reports a read that needs more than the cache, and does not download it for ever', async () => {
  const t = await wide(1, 3, 8 * MIB - 1000)
  const read = fetchBatches(t.kafka.engine, { topic: 'wide', partition: 0 }, 4, MIB).then(({ bytes }) => bytes.length)
  await expect(t.run(read)).rejects.toMatchObject({ code: 'CORRUPT_MESSAGE' })
  expect(t.downloads).toBeLessThan(20)
})

it('serves other partitions after a consumer abandons the admitted ones', async () => {
  const t = await wide(6, 4, 900_000)
  const first = t.kafka.consumer({ groupId: 'first', topics: ['wide'], autoOffsetReset: 'earliest' })
  await t.run(first[Symbol.asyncIterator]().next())
  await t.run(first.close())
  expect(await consume(t, 48, 60)).toHaveLength(48)
})

it('admits a single-partition fetch immediately, because a backup pipelines several on one connection', async () => {
  const t = await wide(6, 2, 900_000)
  const tryRead = vi.spyOn(Object.getPrototypeOf(t.log(1).remote) as RemoteLog, 'tryRead')
  onTestFinished(() => tryRead.mockRestore())
  for (let partition = 0; partition < 6; partition++) {
    await t.run(fetchBatches(t.kafka.engine, { topic: 'wide', partition }, 0, 1))
  }
  // Each read that finds nothing has begun a download.
  expect(tryRead.mock.results.filter(({ value }) => value === null)).toHaveLength(t.downloads)
})
