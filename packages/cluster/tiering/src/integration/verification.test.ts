import { SimBucket } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { AT, TieredCluster } from './tiered.test-support.ts'

it('a follower keeps the segments that its leader has uploaded to a store that is not shared', async () => {
  const t = await TieredCluster.start({ replicas: [1, 2] })
  t.cluster.privateBuckets.set(2, new SimBucket('sim://unmounted'))
  await t.restart(2)
  await t.cluster.until(() => t.cluster.isInSync(AT.topic))
  const written = await t.write(3)
  await t.allRemote()
  await t.pass(10_000)
  expect(t.log(2).localStartOffset).toBe(0)
  expect(await t.problems()).toMatchObject([
    {
      subject: 'history-0',
      problem: 'tiered storage',
      details: expect.stringMatching(/broker 2.*unmounted/) as string,
    },
  ])
  await t.cluster.stop(1)
  expect(await t.read()).toEqual(written)
})

async function uploadedButStillLocal() {
  const t = await TieredCluster.start({ configs: { 'local.retention.ms': '20000' } })
  const written = await t.write(3)
  await t.cluster.until(() => t.keys('.rsm-manifest').length >= 2)
  return { t, written }
}

it.for([
  ['missing', '.log'],
  ['missing', '.indexes'],
  ['missing', '.rsm-manifest'],
  ['truncated', '.log'],
  ['bit-flipped', '.log'],
  ['garbled', '.indexes'],
] as const)('a %s %s is uploaded again, and the segment stays local until then', async ([damage, suffix]) => {
  const { t, written } = await uploadedButStillLocal()
  const key = t.keys(suffix)[1]!
  const object = t.bucket.objects.get(key)!
  if (damage === 'missing') t.bucket.objects.delete(key)
  else if (damage === 'bit-flipped') t.bucket.objects.set(key, Buffer.from(object.with(-2, object.at(-2)! ^ 1)))
  else t.bucket.objects.set(key, damage === 'truncated' ? object.subarray(0, -1) : Buffer.alloc(object.length, 1))
  t.bucket.fault = (operation) => (operation === 'put' ? 'fail' : undefined)
  await t.pass(30_000)
  expect(t.log().localStartOffset).toBe(3)
  expect(await t.problems()).toHaveLength(1)
  t.bucket.heal()
  await t.allRemote()
  expect(t.bucket.objects.get(key)).toEqual(object)
  expect(await t.read()).toEqual(written)
  expect(await t.problems()).toEqual([])
})

it('nothing is uploaded again to a store that lacks the other segments too', async () => {
  const { t } = await uploadedButStillLocal()
  t.bucket.objects.clear()
  await t.pass(60_000)
  expect([t.log().localStartOffset, t.bucket.objects.size]).toEqual([0, 0])
  expect(await t.problems()).toHaveLength(1)
})

it('a flipped bit in a transaction index fails the read and the health check until it is repaired', async () => {
  const t = await TieredCluster.start()
  const transaction = await t.run(t.kafka.producer({ transactionalId: 't' }).beginTransaction())
  await t.run(transaction.send(AT.topic, { partition: 0, value: 'aborted' }))
  await t.run(transaction.abort())
  const written = await t.write(1)
  await t.allRemote()
  const manifest = JSON.parse(String(t.bucket.objects.get(t.keys('.rsm-manifest')[0]!))) as {
    segmentIndexes: { transaction: { position: number } }
  }
  const indexes = t.bucket.objects.get(t.keys('.indexes')[0]!)!
  const producerIdByte = manifest.segmentIndexes.transaction.position + 9
  indexes[producerIdByte]! ^= 64
  await expect(t.read()).rejects.toMatchObject({ code: 'CORRUPT_MESSAGE' })
  expect(await t.problems()).toMatchObject([{ details: expect.stringContaining('checksum') as string }])
  indexes[producerIdByte]! ^= 64
  await t.pass(90_000)
  expect(await t.read()).toEqual(written)
  expect(await t.problems()).toEqual([])
})

it('failing uploads make the cluster unhealthy', async () => {
  const t = await TieredCluster.start()
  t.bucket.fault = () => 'fail'
  await t.write(3)
  await t.pass(3000)
  expect(await t.problems()).toMatchObject([{ details: expect.stringContaining('uploaded') as string }])
  t.bucket.heal()
  await t.allRemote()
  expect(await t.problems()).toEqual([])
})

it('a timestamp in the future does not keep an uploaded segment on the disk', async () => {
  const t = await TieredCluster.start()
  await t.run(t.producer.send(AT.topic, { value: 'early', timestamp: t.cluster.clock.now() + 3_000_000 }))
  await t.pass(20_000)
  expect(t.log().localStartOffset).toBe(1)
  expect(await t.read()).toEqual(['0:early'])
})

it('the only replica loses just its unuploaded records with its directory, and serves the rest again', async () => {
  const t = await TieredCluster.start()
  const uploaded = await t.write(2)
  await t.allRemote()
  await t.run(t.producer.send(AT.topic, { value: 'local' }))
  await t.cluster.stop(1)
  await t.run(t.cluster.disk(1).removeDir('/kafka/history-0'))
  await t.run(t.cluster.start(1))
  await t.pass(10_000)
  const [dir] = await t.run(t.admin.cluster.logDirectories())
  const [loss] = dir!.replicas.flatMap(({ dataLosses = [] }) => dataLosses)
  expect(loss!.ranges).toEqual([{ from: 6, to: 7 }])
  await t.run(t.admin.cluster.acceptDataLoss(1, loss!.id))
  const later = await t.write(1)
  await t.allRemote()
  expect([await t.read(), await t.problems()]).toEqual([[...uploaded, ...later], []])
})

it('a share consumer reports a missing remote segment', async () => {
  const t = await TieredCluster.start({ properties: { 'share.coordinator.state.topic.num.partitions': '1' } })
  await t.write(1)
  await t.allRemote()
  for (const key of t.keys('')) t.bucket.objects.delete(key)
  await t.run(t.admin.configs.change({ type: 'group', name: 'g' }, { set: { 'share.auto.offset.reset': 'earliest' } }))
  const running = t.kafka.shareConsumer({ groupId: 'g', topics: [AT.topic] }).run(() => {})
  await expect(t.run(running)).rejects.toMatchObject({ code: 'CORRUPT_MESSAGE' })
})

it('names the metadata partition if an upload fails because of it', async () => {
  const t = await TieredCluster.start()
  await t.pass(2000)
  const set = { 'max.message.bytes': '1' }
  await t.run(t.admin.configs.change({ type: 'topic', name: '__remote_log_metadata' }, { set }))
  await t.write(3)
  const details = expect.stringMatching(/a write to __remote_log_metadata-\d on broker \d failed/) as string
  expect(await t.problems()).toMatchObject([{ subject: 'history-0', details }])
})
