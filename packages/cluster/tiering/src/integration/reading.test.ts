import { fetchBatches } from '@ottla/client/internal'
import { RemoteUsage } from '@ottla/platform'
import { BatchBuilder } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { AT, TieredCluster } from './tiered.test-support.ts'

it('reads by offset and by time from the store, also after a kill', async () => {
  const t = await TieredCluster.start()
  const old = await t.write(2)
  const between = t.cluster.clock.now()
  const written = [...old, ...(await t.write(3))]
  await t.allRemote()
  written.push(...(await t.write(1)))
  for (let round = 0; round < 2; round++) {
    expect(await t.offset('start')).toBe(0)
    expect(await t.offset('local-start')).toBeGreaterThanOrEqual(15)
    expect(await t.read()).toEqual(written)
    expect(await t.read(4)).toEqual(written.slice(4))
    expect(await t.offset(between)).toBe(6)
    expect(await t.offset('max-timestamp')).toBe(17)
    await t.restart(1)
    await t.allRemote()
  }
  expect(await t.offset('last-tiered')).toBe(17)
})

it('uploads a segment before a gap of billions of offsets, as a compacted topic or its copy can have', async () => {
  const t = await TieredCluster.start()
  const written = await t.write(1)
  const far = new BatchBuilder({ baseOffset: 5e9 })
  far.append(Math.floor(t.cluster.clock.now()), null, Buffer.from('far'))
  const partition = [...t.cluster.node(1).broker.replicas.all()].find(({ topic }) => topic === AT.topic)!
  partition.leaderRole!.appendMirrored(far.build())
  written.push('5000000000:far', ...(await t.write(1)))
  await t.allRemote()
  await t.restart(1)
  expect(await t.read()).toEqual(written)
  expect(await t.read(4e9)).toEqual(written.slice(3))
})

it("writes the objects of Aiven's plug-in, beside its marker", async () => {
  const t = await TieredCluster.start({ properties: { 'rsm.config.key.prefix': 'a/b-' } })
  await t.write(1)
  await t.allRemote()
  const names = [...t.bucket.objects.keys()].map((key) => key.replace(/-[\w-]{22}(?=[/.]|$)/g, '-ID'))
  const stem = 'a/b-history-ID/0/00000000000000000000-ID'
  expect(names).toEqual(['a/b-ottla-store-ID', `${stem}.log`, `${stem}.indexes`, `${stem}.rsm-manifest`])
})

it('hides an aborted transaction whose marker is in a later or a local segment, and uploads no open one', async () => {
  const t = await TieredCluster.start()
  const producer = t.kafka.producer({ transactionalId: 't' })
  const written: string[] = []
  for (const isLast of [false, true]) {
    const transaction = await t.run(producer.beginTransaction())
    const offset = (await t.run(transaction.send(AT.topic, { partition: 0, value: 'aborted' }))).offset!
    written.push(...(await t.write(5)))
    expect(t.log().localStartOffset).toBeLessThanOrEqual(offset)
    await t.run(transaction.abort())
    await t.cluster.until(() => t.log().localStartOffset > offset)
    if (isLast) expect(t.log().localStartOffset).toBeLessThan(t.log().endOffset)
    else await t.allRemote()
    expect(await t.read()).toEqual(written)
  }
})

it('reads ranges of large segments, reads ahead, and downloads nothing twice for two readers', async () => {
  const t = await TieredCluster.start({ configs: { 'max.message.bytes': '9000000' } })
  const written = await t.write(3, 900_000)
  await t.allRemote()
  expect(await t.read()).toEqual(written)
  // Each segment has a manifest, an index and two chunks.
  expect(t.downloads).toBe(12)
  expect(await t.read()).toEqual(written)
  expect(t.downloads).toBe(12)
})

it('serves producers and new records while the store hangs, and keeps what it could not upload', async () => {
  const t = await TieredCluster.start()
  const written = await t.write(2)
  await t.allRemote()
  await t.run(t.admin.topics.create({ name: 'fresh', assignments: [[1]] }))
  t.bucket.fault = () => 'hang'
  const later = await t.write(12)
  expect(await t.read(6)).toEqual(later)
  expect(t.log().localStartOffset).toBe(6)
  expect(t.metric('RemoteCopyLagSegments')).toBeGreaterThan(9)
  expect(t.metric('RemoteCopyErrorsPerSec')).toBeGreaterThan(0)

  const usage = new RemoteUsage(t.kafka)
  const used = async () => {
    await t.run(usage.refresh())
    return usage.of(t.cluster.node(1).metadataImage.topics.topic(AT.topic)!.id, 0, 0, 42)
  }
  expect(await used()).toMatchObject({ remoteBytes: t.metric('RemoteLogSizeBytes'), uploadLag: 36 })
  expect((await used()).uploadingSinceMs).toBeLessThan(t.cluster.clock.now() - 10_000)

  // One fetch asks for both topics.
  const seen: string[] = []
  const consumer = t.kafka.consumer({ groupId: 'g', topics: [AT.topic, 'fresh'], autoOffsetReset: 'earliest' })
  void (async () => {
    for await (const { topic } of consumer) seen.push(topic)
  })()
  await t.pass(3000)
  await t.run(t.producer.send('fresh', { value: 'now' }))
  await t.pass(600)
  expect(seen).toEqual(['fresh'])

  t.bucket.heal()
  await t.allRemote()
  await t.cluster.until(() => seen.length === 1 + written.length + later.length)
  expect(t.metric('RemoteCopyLagSegments')).toBe(0)
  expect(t.metric('RemoteLogMetadataCount')).toBe(14)
  expect(await used()).toEqual({ remoteBytes: t.metric('RemoteLogSizeBytes'), uploadLag: 0, uploadingSinceMs: null })
})

it('does not mistake a slow store for the end of the partition', async () => {
  const t = await TieredCluster.start()
  await t.write(1)
  await t.allRemote()
  t.bucket.latencyMs = () => 2000
  expect((await t.run(fetchBatches(t.kafka.engine, AT, 1, 1))).bytes.toString()).toContain('v1')
})

const flip = (at: number) => (bytes: Buffer) => Buffer.from(bytes).fill(bytes[at]! ^ 1, at, at + 1)

it.for([
  ['.log', 'is missing', () => null],
  ['.log', 'is too short', (bytes: Buffer) => bytes.subarray(0, 100)],
  ['.log', 'has a changed record', flip(66)],
  ['.log', 'has a changed offset', flip(7)],
  ['.log', 'has a changed length', flip(9)],
  ['.rsm-manifest', 'is missing', () => null],
  ['.rsm-manifest', 'is compressed', (bytes: Buffer) => Buffer.from(String(bytes).replace('n":false', 'n":true'))],
] as const)('reports an error, and skips nothing, if %s %s', { tags: 'long' }, async ([suffix, , change]) => {
  const t = await TieredCluster.start()
  const written = await t.write(3)
  await t.allRemote()
  const key = t.keys(suffix)[1]!
  const changed = change(t.bucket.objects.get(key)!)
  if (changed === null) t.bucket.objects.delete(key)
  else t.bucket.objects.set(key, changed)
  await expect(t.run(fetchBatches(t.kafka.engine, AT, 3, 1 << 20))).rejects.toMatchObject({ code: 'CORRUPT_MESSAGE' })
  await expect(t.read()).rejects.toThrow()
  expect(await t.read(6)).toEqual(written.slice(6))
})

it('does not skip an indexed batch whose offset was lowered', async () => {
  const t = await TieredCluster.start({ configs: { 'index.interval.bytes': '150' } })
  await t.write(2, 50)
  await t.allRemote()
  const key = t.keys('.log')[0]!
  const object = Buffer.from(t.bucket.objects.get(key)!)
  // The third batch has the only index entry.
  object.writeBigInt64BE(1n, (object.length / 3) * 2)
  t.bucket.objects.set(key, object)
  await expect(t.run(fetchBatches(t.kafka.engine, AT, 2, 1 << 20))).rejects.toMatchObject({ code: 'CORRUPT_MESSAGE' })
})

it('honours the upload and download quotas', async () => {
  const properties = {
    'remote.log.manager.copy.max.bytes.per.second': '20000',
    'remote.log.manager.fetch.max.bytes.per.second': '10000',
  }
  const t = await TieredCluster.start({ properties })
  const written = await t.write(10, 30_000)
  expect(t.keys().length).toBeLessThan(7)
  await t.allRemote()
  const before = t.cluster.clock.monotonic()
  expect(await t.read()).toEqual(written)
  expect(t.cluster.clock.monotonic() - before).toBeGreaterThan(45_000)
})
