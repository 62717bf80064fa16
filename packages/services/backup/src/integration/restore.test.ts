import { cancelRestore, createBackup, listBackup } from '@ottla/backup'
import type { Kafka } from '@ottla/client'
import { readBackups } from '@ottla/platform'
import { loadOptionalParts } from '@ottla/server'
import { describe, expect, it } from 'vitest'
import { OPEN_ACLS, Site, WITH_ACLS } from './backup.test-support.ts'

const ORDERS = { topic: 'orders', partition: 0 }
const COMPACT = { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0.01' }

describe('a restore', () => {
  it('keeps topics apart whose names differ only in case, even if the store folds case', async () => {
    const site = await Site.start()
    const names = ['orders', 'ORDERS', 'Orders']
    await site.run(site.kafka.admin().topics.create(names))
    for (const name of names) await site.write(name, [name])
    await site.backUp()
    const keys = site.keys('records/')
    expect(keys).toEqual(keys.map((key) => key.toLowerCase()))
    const kafka = await site.restored()
    for (const name of names) expect(await site.read(kafka, name)).toEqual([`0:${name}`])
  })

  it('restores topics, configs, records, offsets and ACLs on three brokers', async () => {
    const site = await Site.start(3, { ...WITH_ACLS, 'log.retention.ms': '999999999' })
    const admin = site.kafka.admin()
    await site.run(
      admin.topics.create([
        { name: 'orders', partitions: 2, configs: { 'max.message.bytes': '5000' } },
        'trimmed',
        'skip',
        '__remote_log_metadata',
      ]),
    )
    await site.write('orders', ['a', 'b', 'c'])
    await site.write('trimmed', ['a', 'b'])
    await site.run(
      admin.topics.deleteRecords([
        { ...ORDERS, offset: 1 },
        { topic: 'trimmed', partition: 0, offset: 2 },
      ]),
    )
    await site.run(admin.groups.commit('billing', { ...ORDERS, offset: 2, metadata: 'm' }))
    await site.run(admin.groups.commit('gone', { ...ORDERS, offset: 2 }))
    await site.run(admin.groups.delete('gone'))
    const acls = await site.run(
      admin.acls.create({ resource: 'topic', name: 'orders', principal: 'User:a', operation: 'read' }),
    )
    await site.pass(100)
    await site.backUp({ exclude: 'sk.p' })
    await site.destroy(site.source)
    const plain = await site.newCluster()
    await expect(site.restore(plain.kafka)).rejects.toThrow('has no authorizer')
    const { kafka } = await site.newCluster(3, WITH_ACLS)
    expect(await site.restore(kafka)).toMatchObject({ topics: 2, wasComplete: false })
    const topics = await site.run(kafka.admin().topics.list())
    expect(topics.map(({ name, partitions }) => [name, partitions.length, partitions[0]!.replicas.length])).toEqual([
      ['orders', 2, 3],
      ['trimmed', 1, 3],
    ])
    const [configs] = await site.run(
      kafka
        .admin()
        .configs.describe({ type: 'topic', name: 'orders' }, { keys: ['max.message.bytes', 'retention.ms'] }),
    )
    expect(configs!.entries.map(({ value }) => value)).toEqual(['5000', '999999999'])
    expect(await site.range(kafka, 'trimmed')).toEqual([2, 2])
    await site.write('orders', ['d'], kafka)
    expect(await site.read(kafka, 'orders')).toEqual(['1:b', '2:c', '3:d'])
    expect(await site.run(kafka.admin().groups.committed('billing'))).toEqual([{ ...ORDERS, offset: 2, metadata: 'm' }])
    expect(await site.run(kafka.admin().groups.committed('gone'))).toEqual([])
    expect(await site.run(kafka.admin().acls.list())).toEqual(acls)
    expect(await site.restore(kafka)).toMatchObject({ wasComplete: true })
    expect(site.warnings).toEqual([])
  })

  it('keeps aborted records aborted, aborts open transactions, and does not mistake new batches for duplicates', async () => {
    const site = await Site.start()
    await site.write('orders', ['plain'])
    const producer = site.kafka.producer({ transactionalId: 't' })
    for (const value of ['committed', 'aborted', 'open']) {
      const transaction = await site.run(producer.beginTransaction())
      await site.run(transaction.send('orders', { value }))
      await site.run(transaction.sendOffsets({ groupId: 'g' }, [{ ...ORDERS, offset: value === 'committed' ? 1 : 2 }]))
      if (value !== 'open') await site.run(value === 'committed' ? transaction.commit() : transaction.abort())
    }
    await site.backUp()
    const kafka = await site.restored()
    await site.write('orders', ['new'], kafka)
    expect(await site.read(kafka, 'orders')).toEqual(['0:plain', '1:committed', '7:new'])
    expect(await site.run(kafka.admin().groups.committed('g'))).toMatchObject([{ offset: 1 }])
  })

  it('restores a compacted topic without keys whose tombstones expired between two runs', async () => {
    const site = await Site.start()
    await site.run(
      site.kafka.admin().topics.create({ name: 'table', configs: { ...COMPACT, 'delete.retention.ms': '1000' } }),
    )
    await site.write('table', ['a=1', 'b=1', 'c=1'])
    await site.backUp()
    for (const record of ['a=', 'b=2', 'x=1', 'x=2', 'x=3']) {
      await site.write('table', [record])
      await site.pass(40_000)
    }
    const records = await site.read(site.kafka, 'table')
    expect(records.join()).not.toContain('a=')
    await site.backUp()
    expect(await site.read(await site.restored(), 'table')).toEqual(records)
  })

  it('goes back to a point in time, before a topic was trimmed or deleted', async () => {
    const site = await Site.start()
    const admin = site.kafka.admin()
    await site.write('orders', ['a'])
    await site.write('lost', ['x'])
    await site.backUp()
    await site.write('orders', ['b'])
    await site.run(admin.groups.commit('g', { ...ORDERS, offset: 1 }))
    const atMs = await site.pass(1000)
    await site.pass(1000)
    await site.write('orders', ['c'])
    await site.run(admin.groups.commit('g', { ...ORDERS, offset: 3 }))
    await site.run(admin.topics.deleteRecords({ ...ORDERS, offset: 1 }))
    await site.run(admin.topics.delete('lost'))
    const last = await site.backUp()
    const kafka = await site.restored({ atMs })
    expect([await site.read(kafka, 'orders'), await site.read(kafka, 'lost')]).toEqual([['0:a', '1:b'], ['0:x']])
    expect(await site.run(kafka.admin().groups.committed('g'))).toMatchObject([{ offset: 1 }])
    expect(site.warnings).toEqual([expect.stringContaining('topic lost was deleted')])
    expect(await site.read(await site.restored(), 'orders')).toEqual(['1:b', '2:c'])
    await expect(site.restored({ atMs: last.atMs + 1 })).rejects.toThrow('the backup ends at')
  })

  it('needs an empty cluster without consumers, but takes over an empty topic', async () => {
    const site = await Site.start()
    await site.write('orders', ['a'])
    await site.backUp()
    const { kafka } = await site.newCluster()
    await site.write('other', ['x'], kafka)
    await expect(site.restore(kafka)).rejects.toThrow('these topics have had records: other')
    await site.run(kafka.admin().topics.delete('other'))
    await site.run(kafka.admin().topics.create('orders'))
    const consumer = kafka.consumer({ groupId: 'early', topics: ['orders'] })
    const running = consumer.run({ eachBatch: () => {} })
    await site.pass(3000)
    await expect(site.restore(kafka)).rejects.toThrow('these groups have active members: early')
    await site.run(consumer.close())
    await running
    await site.restore(kafka)
    expect(await site.read(kafka, 'orders')).toEqual(['0:a'])
  })

  it('blocks clients while incomplete, and can be cancelled', async () => {
    const site = await Site.start()
    await site.write('orders', ['a'])
    const { atMs } = await site.backUp()
    const { cluster, kafka } = await site.newCluster()
    site.bucket.fault = (_, key) => (key.startsWith('records/') ? 'fail' : undefined)
    await expect(site.restore(kafka)).rejects.toThrow('simulated error')
    site.bucket.heal()
    await expect(site.write('orders', ['x'], kafka)).rejects.toThrow('until its restore is complete')
    await expect(site.restore(kafka, { atMs: atMs - 1 })).rejects.toThrow('another restore')
    expect(await site.run(cancelRestore(kafka))).toEqual(['orders'])
    await site.write('orders', ['x'], cluster.client())
    expect(await site.read(kafka, 'orders')).toEqual(['0:x'])
  })

  it('restores share groups, and consumer groups even if the offsets topic is unreadable', async () => {
    const site = await Site.start(1, OPEN_ACLS)
    await site.write('orders', ['a', 'b'])
    await site.run(site.kafka.admin().groups.commit('g', { ...ORDERS, offset: 2 }))
    await site.run(site.kafka.admin().groups.commit('workers', [{ ...ORDERS, offset: 1 }], { isShareGroup: true }))
    await site.deny(site.kafka, { resource: 'topic', name: '__consumer_offsets', operation: 'read' })
    expect((await site.backUp()).warnings).toEqual([expect.stringContaining('without READ on topic')])
    const admin = (await site.restored({ acls: false })).admin()
    expect(await site.run(admin.groups.committed('g'))).toMatchObject([{ offset: 2 }])
    expect(await site.run(admin.groups.committed('workers'))).toMatchObject([{ offset: 1 }])
    expect(await site.run(admin.groups.list())).toMatchObject([{ groupId: 'g' }, { type: 'share' }])
  })

  it('has the tiered records of a topic, and tiers them again if the cluster can', { tags: 'long' }, async () => {
    await loadOptionalParts()
    const tiering = {
      'remote.log.storage.system.enable': 'true',
      'remote.log.manager.task.interval.ms': '500',
      'log.retention.check.interval.ms': '1000',
    }
    const site = await Site.start(3, tiering)
    const configs = { 'remote.storage.enable': 'true', 'segment.ms': '1000', 'local.retention.ms': '2000' }
    await site.run(site.kafka.admin().topics.create({ name: 'orders', configs }))
    await site.write('orders', ['a', 'b', 'c'])
    await site.run(site.kafka.admin().topics.deleteRecords({ ...ORDERS, offset: 1 }))
    const stateOf = async (kafka: Kafka) => {
      await site.pass(45_000)
      const [local] = await site.run(kafka.admin().offsets.list(ORDERS, 'local-start'))
      return [local!.offset, ...(await site.read(kafka, 'orders'))]
    }
    expect(await stateOf(site.kafka)).toEqual([3, '1:b', '2:c'])
    expect(await site.backUp()).toMatchObject({ topics: 1 })
    await site.destroy(site.source)
    const tiered = await site.newCluster(3, tiering)
    await site.restore(tiered.kafka)
    expect([await stateOf(tiered.kafka), site.warnings]).toEqual([[3, '1:b', '2:c'], []])
    await site.destroy(tiered)
    expect(await stateOf(await site.restored())).toEqual([1, '1:b', '2:c'])
    expect(site.warnings[0]).toContain('this cluster has no tiered storage')
  })

  it('refuses records that the retention will delete, unless told to keep or expire them', {
    tags: 'long',
  }, async () => {
    const site = await Site.start()
    await site.run(site.kafka.admin().topics.create({ name: 'orders', configs: { 'retention.ms': '5000' } }))
    await site.write('orders', ['a'])
    await site.backUp()
    await site.pass(6000)
    await expect(site.restored({ allowExpired: false })).rejects.toThrow('nothing was restored')
    const [plain, kept] = [await site.restored(), await site.restored({ retention: false })]
    expect(site.warnings).toEqual([expect.stringContaining('older than retention.ms in: orders')])
    await site.pass(340_000)
    expect([await site.read(plain, 'orders'), await site.read(kept, 'orders')]).toEqual([[], ['0:a']])
  })
})

describe('a later run', () => {
  it('copies only new records, and records which topics it covers', async () => {
    const site = await Site.start()
    await site.write('orders', ['a', 'b'])
    const first = await site.backUp()
    expect(await site.backUp()).toMatchObject({ run: 2, objects: 0 })
    await site.write('orders', ['c'])
    const { atMs } = await site.backUp()
    const runs = await listBackup(site.store, site.source.cluster.clock)
    expect(runs.map(({ bytes }) => bytes)).toEqual([first.bytes, 0, first.bytes / 2])
    expect(await site.read(await site.restored(), 'orders')).toEqual(['0:a', '1:b', '2:c'])
    await site.write('newer', ['a'])
    const backupsOf = await site.run(readBackups(site.kafka))
    const topics = await site.run(site.kafka.admin().topics.describe(['newer', 'orders']))
    expect(Object.fromEntries(topics.map((one) => [one.name, backupsOf(one)]))).toEqual({
      newer: [],
      orders: [{ url: site.store.url, atMs }],
    })
  })

  it('reports records that were deleted before it, and notices a topic that was recreated', async () => {
    const site = await Site.start()
    await site.write('orders', ['a'])
    await site.write('again', ['old'])
    await site.backUp()
    await site.write('orders', ['b', 'c'])
    await site.run(site.kafka.admin().topics.deleteRecords({ ...ORDERS, offset: 2 }))
    await site.run(site.kafka.admin().topics.delete('again'))
    await site.write('again', ['new', 'newer'], site.source.cluster.client())
    expect((await site.backUp()).warnings).toEqual([expect.stringContaining('offsets 1 to 1 of partition orders-0')])
    const kafka = await site.restored()
    expect([await site.read(kafka, 'orders'), await site.read(kafka, 'again')]).toEqual([['2:c'], ['0:new', '1:newer']])
  })

  it('notices an unclean election, even if the log is as long as before', async () => {
    const site = await Site.start(3)
    const { cluster } = site.source
    await site.run(
      site.kafka.admin().topics.create({
        name: 'orders',
        assignments: [[10, 11]],
        configs: { 'unclean.leader.election.enable': 'true' },
      }),
    )
    await site.write('orders', ['a'])
    cluster.kill(11)
    await site.write('orders', ['lost'])
    await site.backUp()
    cluster.kill(10)
    await site.run(cluster.start(11))
    await site.write('orders', ['b', 'c'])
    expect((await site.backUp()).warnings).toEqual([expect.stringContaining('orders-0 has lost records')])
    expect(await site.read(await site.restored(), 'orders')).toEqual(['0:a', '1:b', '2:c'])
  })

  it('refuses another cluster', async () => {
    const site = await Site.start()
    await site.backUp()
    const { kafka } = await site.newCluster()
    await expect(site.run(createBackup(kafka, site.store, kafka.engine.world))).rejects.toThrow('Use another prefix')
  })
})
