import { cancelRestore, createBackup, listBackup, restoreBackup, verifyBackup } from '@ottla/backup'
import { ZERO_UUID } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { leaderOf } from '@ottla/client/internal'
import { SimRandom } from '@ottla/io-sim'
import { Mirrors } from '@ottla/platform'
import {
  BatchBuilder,
  ErrorCode,
  type FetchResponse,
  ProduceRequestType,
  RESTORE_TAG,
  writeInt64,
} from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { OPEN_ACLS, Site } from './backup.test-support.ts'

const ORDERS = { topic: 'orders', partition: 0 }
const SMALL = { chunkBytes: 100 }
const RECORDS = ['1:b', '2:c', '3:d', '4:e', '5:f']

/** The backup has one run, and the cluster has more: an open transaction after `RECORDS`. */
async function filled(): Promise<Site> {
  const site = await Site.start()
  await site.write('orders', ['a', 'b', 'c'])
  await site.write('_ottla_person_keys', ['k=1'])
  await site.backUp(SMALL)
  await site.write('orders', ['d', 'e', 'f'])
  await site.run(site.kafka.admin().topics.deleteRecords({ ...ORDERS, offset: 1 }))
  await site.run(site.kafka.admin().groups.commit('g', { ...ORDERS, offset: 4 }))
  const transaction = await site.run(
    site.kafka.producer({ transactionalId: 't', transactionTimeoutMs: 900_000 }).beginTransaction(),
  )
  await site.run(transaction.send('orders', { value: 'open' }))
  return site
}

async function expectRestored(site: Site, kafka: Kafka): Promise<void> {
  await site.write('orders', ['new'], kafka)
  expect(await site.read(kafka, 'orders')).toEqual([...RECORDS, '8:new'])
  expect(await site.read(kafka, '_ottla_person_keys')).toEqual(['0:k=1'])
  expect(await site.run(kafka.admin().groups.committed('g'))).toMatchObject([{ offset: 4 }])
}

async function expectNoWaste(site: Site): Promise<void> {
  const { runs, problems } = await site.run(verifyBackup(site.store, site.source.cluster.clock))
  expect([problems, site.keys('keys/').length]).toEqual([[], 1])
  expect(site.keys('records/')).toHaveLength(runs.reduce((sum, { objects }) => sum + objects, 0))
}

it('a backup interrupted after any store call neither loses nor duplicates records', async () => {
  const site = await filled()
  const first = new Map(site.bucket.objects)
  let steps = 0
  for (let isComplete = false; !isComplete; steps++) {
    site.bucket.objects.clear()
    for (const [key, bytes] of first) site.bucket.objects.set(key, bytes)
    let calls = 0
    site.bucket.fault = () => (++calls <= steps ? undefined : calls === steps + 1 ? 'lose-response' : 'fail')
    isComplete = await site.backUp(SMALL).then(
      () => true,
      () => false,
    )
    site.bucket.heal()
    expect((await site.run(verifyBackup(site.store, site.source.cluster.clock))).problems).toEqual([])
    await site.backUp(SMALL)
    await expectNoWaste(site)
    const target = await site.newCluster()
    await site.restore(target.kafka)
    await expectRestored(site, target.kafka)
    await site.destroy(target)
  }
  expect(steps).toBeGreaterThan(12)
})

it('a restore interrupted after any request resumes, even if the backup has gained a run', async () => {
  const site = await filled()
  await site.backUp(SMALL)
  const two = new Map(site.bucket.objects)
  await site.write('later', ['x'])
  await site.backUp(SMALL)
  const newer = [...site.bucket.objects]
  const CHANGES = /^(Produce|IncrementalAlterConfigs|CreateTopics|DeleteRecords|OffsetCommit)Request$/
  let steps = 0
  for (let isComplete = false; !isComplete; steps++) {
    site.bucket.objects.clear()
    for (const [key, bytes] of two) site.bucket.objects.set(key, bytes)
    const target = await site.newCluster()
    const dying = target.cluster.client()
    const attempt = dying.engine.attempt.bind(dying.engine)
    let changes = 0
    vi.spyOn(dying.engine, 'attempt').mockImplementation(async (type, ...rest) => {
      const response = await attempt(type, ...rest)
      if (CHANGES.test(type.name) && ++changes > steps) dying.engine.close()
      return response
    })
    isComplete = await site.restore(dying).then(
      () => true,
      () => false,
    )
    const hasBegun = (await site.run(new Mirrors(target.kafka).stored())).topicStates.size > 0
    if (hasBegun) {
      for (const [key, bytes] of newer) site.bucket.objects.set(key, bytes)
    }
    expect(await site.restore(target.kafka)).toMatchObject({ topics: 2 })
    await expectRestored(site, target.kafka)
    await site.destroy(target)
  }
  expect(steps).toBeGreaterThan(9)
})

it.for([1, 2, 3])('tolerates a slow, failing store and crashing brokers (seed %i)', async (seed) => {
  const site = await filled()
  site.bucket.misbehave(new SimRandom(seed), 0.15, 300)
  await site.backUp(SMALL)
  const { cluster, kafka, ids } = await site.newCluster(3)
  const restoring = restoreBackup(kafka, site.store, kafka.engine.world).catch(() => {})
  let end = 0
  while (end < seed) {
    await site.pass(20)
    const listed = await site.run(kafka.admin().topics.list())
    if (listed.some(({ name }) => name === 'orders')) end = (await site.range(kafka, 'orders'))[1]
  }
  for (const id of ids) cluster.kill(id)
  await cluster.startAll()
  await site.run(restoring)
  await site.restore(kafka)
  await expectRestored(site, kafka)
})

it.for([0, 40, 400])('only one of two concurrent backups commits (%i ms apart)', async (ms) => {
  const site = await filled()
  site.bucket.misbehave(new SimRandom(ms), 0, 60)
  const first = createBackup(site.source.cluster.client(), site.store, site.kafka.engine.world, SMALL).catch(
    (error: Error) => error.message,
  )
  await site.pass(ms)
  const second = createBackup(site.kafka, site.store, site.kafka.engine.world, SMALL).catch(
    (error: Error) => error.message,
  )
  const results = await site.run(Promise.all([first, second]))
  expect(results.filter((result) => typeof result === 'string')).toEqual([
    expect.stringContaining('another process committed run 2'),
  ])
  await expectNoWaste(site)
  await expectRestored(site, await site.restored())
})

it('an empty response, as above the quota for tiered storage, is not the end of a partition', async () => {
  const site = await filled()
  const attempt = site.kafka.engine.attempt.bind(site.kafka.engine)
  let fetches = 0
  vi.spyOn(site.kafka.engine, 'attempt').mockImplementation(async (type, ...rest) => {
    const response = await attempt(type, ...rest)
    const [first] = type.name === 'FetchRequest' ? (response as FetchResponse).responses : []
    if (first?.topic === 'orders' && ++fetches % 3 > 0) first.partitions[0]!.records = null
    return response
  })
  await site.backUp(SMALL)
  expect(fetches).toBeGreaterThan(3)
  await expectRestored(site, await site.restored())
})

it('each damaged or missing object is an error', async () => {
  const site = await filled()
  await site.backUp(SMALL)
  const { clock } = site.source.cluster
  const { kafka } = await site.newCluster()
  for (const [key, bytes] of new Map(site.bucket.objects)) {
    const flipped = Buffer.from(bytes)
    flipped[5]! ^= 1
    for (const damaged of [flipped, bytes.subarray(0, -1), ...(key === 'backup.json' ? [] : [null])]) {
      if (damaged === null) site.bucket.objects.delete(key)
      else site.bucket.objects.set(key, damaged)
      const found = await site.run(verifyBackup(site.store, clock)).then(
        ({ problems }) => problems,
        (error: Error) => [error.message],
      )
      expect(found).toEqual([expect.stringContaining(`${key} is ${damaged === null ? 'missing' : 'damaged'}`)])
      await expect(site.restore(kafka), key).rejects.toThrow(key)
      await site.run(cancelRestore(kafka))
    }
    site.bucket.objects.set(key, bytes)
  }
  site.bucket.objects.clear()
  await expect(site.run(listBackup(site.store, clock))).rejects.toThrow('. Check the bucket and the prefix')
})

it('a broker appends batches at their offsets only for the restore of the topic, and without a gap', async () => {
  const site = await filled()
  const { kafka } = await site.newCluster(1, OPEN_ACLS)
  site.bucket.fault = (_, key) => (key.startsWith('records/') ? 'fail' : undefined)
  await site.restore(kafka).catch(() => {})
  const { linkId } = (await site.run(new Mirrors(kafka).stored())).topicStates.get('orders')!
  const send = async (to: Kafka, id: string, requiredEnd: number, records: Buffer): Promise<number> => {
    const data = Buffer.concat([Buffer.alloc(8), Buffer.from(id)])
    writeInt64(data, 0, requiredEnd)
    const topic = {
      name: 'orders',
      topicId: ZERO_UUID,
      partitionData: [{ index: 0, records, unknownTags: null }],
      unknownTags: null,
    }
    const request = ProduceRequestType.create({
      acks: -1,
      timeoutMs: 1000,
      topicData: [topic],
      unknownTags: [{ tag: RESTORE_TAG, data }],
    })
    const { responses } = await site.run(
      to.engine.call(ProduceRequestType, request, leaderOf('orders', 0), { maxVersion: 12 }),
    )
    return responses[0]!.partitionResponses[0]!.errorCode
  }
  const at = (baseOffset: number): Buffer => new BatchBuilder({ baseOffset, lastOffsetDelta: 0 }).build()
  expect(await send(site.kafka, linkId, 0, at(50))).toBe(ErrorCode.POLICY_VIOLATION)
  expect(await send(kafka, 'other', 0, at(50))).toBe(ErrorCode.POLICY_VIOLATION)
  expect(await send(kafka, linkId, 5, at(50))).toBe(ErrorCode.OFFSET_OUT_OF_RANGE)
  expect(await send(kafka, linkId, 0, at(2 ** 52))).toBe(ErrorCode.INVALID_RECORD)
  expect(await send(kafka, linkId, 0, at(50).subarray(0, -1))).toBe(ErrorCode.INVALID_RECORD)
  await site.deny(kafka, { resource: 'cluster', name: 'kafka-cluster', operation: 'alter' })
  expect(await send(kafka, linkId, 0, at(50))).toBe(ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
  expect(await site.range(kafka, 'orders')).toEqual([0, 0])
})

it.for(['deleted', 'recreated'])('a topic that is %s before any request does not fail the run', async (change) => {
  const site = await Site.start(1, { 'auto.create.topics.enable': 'false' })
  const { topics } = site.kafka.admin()
  const doomed = { name: 'doomed', configs: { 'cleanup.policy': 'compact' } }
  await site.run(topics.create('orders'))
  await site.write('orders', ['a'])
  for (let steps = 0, requests = 1; requests > steps; steps++) {
    await site.run(topics.create(doomed))
    await site.write('doomed', ['a=old'])
    await site.backUp()
    await site.write('doomed', ['b=old'])
    const kafka = site.source.cluster.client()
    const attempt = kafka.engine.attempt.bind(kafka.engine)
    requests = 0
    vi.spyOn(kafka.engine, 'attempt').mockImplementation(async (...request) => {
      if (requests++ === steps) {
        await topics.delete('doomed')
        if (change === 'recreated') {
          await topics.create(doomed)
          await site.kafka.producer().send('doomed', { key: 'c', value: 'new' })
        }
      }
      return await attempt(...request)
    })
    const run = await site.run(createBackup(kafka, site.store, kafka.engine.world, { note: false }))
    kafka.engine.close()
    expect(run.problems).toEqual([])
    const target = await site.newCluster()
    await site.restore(target.kafka)
    expect(await site.read(target.kafka, 'orders')).toEqual(['0:a'])
    if (run.topics > 1) {
      expect(['0:a=old,1:b=old', '0:c=new']).toContain((await site.read(target.kafka, 'doomed')).join())
    }
    await site.destroy(target)
    if (change === 'recreated') await site.run(topics.delete('doomed'))
  }
})
