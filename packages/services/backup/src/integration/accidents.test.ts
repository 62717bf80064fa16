import { expect, it, vi } from 'vitest'
import { OPEN_ACLS, Site } from './backup.test-support.ts'

const ORDERS = { topic: 'orders', partition: 0 }
const COMPACT = { 'cleanup.policy': 'compact', 'segment.ms': '100', 'min.cleanable.dirty.ratio': '0' }

it('restores the earlier topic and its group offsets, even if its successor has older timestamps', async () => {
  const site = await Site.start()
  const admin = site.kafka.admin()
  await site.write('orders', ['a', 'b'])
  await site.run(admin.groups.commit('g', { ...ORDERS, offset: 1 }))
  await site.backUp()
  await site.run(admin.topics.delete('orders'))
  const importer = site.source.cluster.client().producer()
  for (const value of 'xy') await site.run(importer.send('orders', { value, timestamp: 1000 }))
  await site.run(admin.groups.commit('g', { ...ORDERS, offset: 2 }))
  const atMs = await site.pass(100)
  await site.backUp()
  const kafka = await site.restored({ atMs })
  expect(await site.read(kafka, 'orders')).toEqual(['0:a', '1:b'])
  expect(await site.run(kafka.admin().groups.committed('g'))).toMatchObject([{ offset: 1 }])
  expect(site.warnings).toEqual([expect.stringContaining('topic orders was recreated')])
})

it('keeps the earlier run across a purge, and names the offsets that no run has copied', async () => {
  const site = await Site.start()
  await site.write('orders', ['a'])
  await site.backUp()
  await site.write('orders', ['lost'])
  const beforePurge = await site.pass(100)
  await site.run(site.kafka.admin().topics.deleteRecords({ ...ORDERS, offset: 2 }))
  await site.write('orders', ['c'])
  const afterPurge = await site.pass(100)
  await site.backUp()
  expect(await site.read(await site.restored({ atMs: beforePurge }), 'orders')).toEqual(['0:a'])
  const { kafka } = await site.newCluster()
  await expect(site.restore(kafka, { atMs: beforePurge, exact: true })).rejects.toThrow('offsets 1 to 1')
  for (const wasComplete of [false, true]) {
    expect(await site.restore(kafka, { atMs: afterPurge })).toMatchObject({
      wasComplete,
      problems: [expect.stringContaining('offsets 1 to 1')],
    })
  }
  expect(await site.read(kafka, 'orders')).toEqual(['0:a', '2:c'])
})

it('refuses a time before all records, and reports one before the first run', async () => {
  const site = await Site.start()
  await site.write('orders', ['a'])
  const { atMs } = await site.backUp()
  const { kafka } = await site.newCluster()
  await expect(site.restore(kafka, { atMs: 1000 })).rejects.toThrow('before its oldest record')
  expect((await site.restore(kafka, { atMs: atMs - 1 })).problems).toEqual([
    expect.stringContaining('before the first run'),
  ])
})

it('does not bring back a key whose tombstone expired under a temporary config', async () => {
  const site = await Site.start(1, { 'log.cleaner.backoff.ms': '500' })
  const { configs } = site.kafka.admin()
  const resource = { type: 'topic', name: 'users' } as const
  await site.write('users', ['ada=secret'])
  await site.backUp()
  await site.run(configs.change(resource, { set: { ...COMPACT, 'delete.retention.ms': '1' } }))
  for (const record of ['ada=', 'x=1', 'x=2', 'x=3']) {
    await site.write('users', [record])
    await site.pass(2000)
  }
  await site.run(configs.change(resource, { reset: ['cleanup.policy', 'delete.retention.ms'] }))
  await site.backUp()
  expect((await site.read(await site.restored(), 'users')).join()).not.toContain('ada')
})

it('detects a rewritten log by its leader epochs after compaction has removed the batch to compare', async () => {
  const site = await Site.start(3, { 'log.cleaner.backoff.ms': '500' })
  const { cluster } = site.source
  const configs = { ...COMPACT, 'unclean.leader.election.enable': 'true' }
  await site.run(site.kafka.admin().topics.create({ name: 'orders', assignments: [[10, 11]], configs }))
  await site.write('orders', ['a=1'])
  cluster.kill(11)
  await site.write('orders', ['lost=1'])
  const { atMs } = await site.backUp()
  cluster.kill(10)
  await site.run(cluster.start(11))
  const producer = site.kafka.producer({ idempotent: false })
  for (const key of 'bbc') {
    await site.run(producer.send('orders', { key, value: '2' }))
    await site.pass(20_000)
  }
  const records = ['0:a=1', '2:b=2', '3:c=2']
  expect(await site.read(site.kafka, 'orders')).toEqual(records)
  await site.backUp()
  expect(await site.read(await site.restored(), 'orders')).toEqual(records)
  expect(await site.read(await site.restored({ atMs: atMs + 1 }), 'orders')).toEqual(['0:a=1', '1:lost=1'])
})

it('backs up the other partitions while one has no leader, and catches up afterwards', async () => {
  const site = await Site.start(3)
  const { cluster } = site.source
  await site.run(site.kafka.admin().topics.create({ name: 'orders', assignments: [[12]], configs: COMPACT }))
  await site.write('orders', ['a=1'])
  await site.backUp()
  await site.write('orders', ['b=1'])
  await site.write('other', ['x'])
  cluster.kill(12)
  await site.pass(15_000)
  const problems = [expect.stringMatching(/orders-0 could not be read.*from offset 1 on/)]
  expect(await site.backUp()).toMatchObject({ problems })
  const { kafka } = await site.newCluster()
  expect(await site.restore(kafka)).toMatchObject({ problems })
  expect([await site.read(kafka, 'orders'), await site.read(kafka, 'other')]).toEqual([['0:a=1'], ['0:x']])
  await site.run(cluster.start(12))
  expect(await site.backUp()).toMatchObject({ problems: [], objects: 1 })
  expect(await site.read(await site.restored(), 'orders')).toEqual(['0:a=1', '1:b=1'])
})

it('reports a topic and settings that the user may no longer see', async () => {
  const site = await Site.start(1, OPEN_ACLS)
  await site.write('orders', ['a'])
  await site.backUp()
  await site.deny(site.kafka, { resource: 'topic', name: 'orders', operation: 'describe' })
  await site.deny(site.kafka, { resource: 'cluster', name: 'kafka-cluster', operation: 'describe-configs' })
  expect((await site.backUp()).problems.join()).toMatch(/client quotas could not be read.*orders-0 could not be read/)
  expect(await site.read(await site.restored({ acls: false }), 'orders')).toEqual(['0:a'])
  expect((await site.backUp({ exclude: 'orders', settings: false, allowHiddenTopics: true })).problems).toEqual([])
})

it('restores quotas and group configs, and names the broker configs that it cannot copy', async () => {
  const site = await Site.start()
  const source = site.kafka.admin()
  const group = { type: 'group', name: 'workers' } as const
  await site.write('orders', ['a'])
  await site.run(source.quotas.set({ user: 'ada', 'client-id': null }, { producer_byte_rate: 1000 }))
  await site.run(source.quotas.set({ ip: '10.0.0.1' }, { connection_creation_rate: 5 }))
  await site.run(source.configs.change(group, { set: { 'share.isolation.level': 'read_committed' } }))
  await site.run(source.configs.change({ type: 'broker', name: '' }, { set: { 'log.retention.ms': '999999999' } }))
  await site.pass(100)
  await site.backUp()
  const { kafka } = await site.newCluster()
  const target = kafka.admin()
  expect((await site.restore(kafka)).problems).toEqual([])
  expect(site.warnings).toEqual([expect.stringContaining('broker config log.retention.ms')])
  expect(new Set(await site.run(target.quotas.list()))).toEqual(new Set(await site.run(source.quotas.list())))
  expect(await site.run(target.configs.describe(group))).toEqual(await site.run(source.configs.describe(group)))
})

it('stops only the running sinks, in a config topic of any name, and names them after an interruption', async () => {
  const site = await Site.start()
  const connector = (name: string, className: string): string =>
    `connector-${name}=${JSON.stringify({ properties: { 'connector.class': className, topics: 'orders' } })}`
  await site.run(site.kafka.admin().topics.create({ name: 'etl', configs: { 'cleanup.policy': 'compact' } }))
  await site.write('etl', [
    ...['archive', 'paused', 'deleted'].map((name) => connector(name, 'com.example.Archiver')),
    connector('mirror', 'MirrorSourceConnector'),
    'target-state-paused={"state":"PAUSED"}',
    'connector-deleted=',
  ])
  await site.backUp()
  const { cluster, kafka } = await site.newCluster()
  const admin = kafka.admin()
  vi.spyOn(kafka, 'admin').mockReturnValue(admin)
  vi.spyOn(admin.users, 'list').mockRejectedValue(new Error('interrupted'))
  await expect(site.restore(kafka)).rejects.toThrow('interrupted')
  expect((await site.restore(cluster.client())).stoppedSinks).toEqual(['archive'])
})

it('discards its copy of a log that is truncated and rewritten during the run', async () => {
  const site = await Site.start(3)
  const { cluster } = site.source
  const configs = { 'unclean.leader.election.enable': 'true' }
  await site.run(site.kafka.admin().topics.create({ name: 'orders', assignments: [[10, 11]], configs }))
  await site.write('orders', ['a'])
  cluster.kill(11)
  await site.write('orders', ['lost'])
  await site.backUp()
  const admin = site.kafka.admin()
  vi.spyOn(site.kafka, 'admin').mockReturnValue(admin)
  // A run lists the groups directly before its cut.
  vi.spyOn(admin.groups, 'list').mockImplementationOnce(async () => {
    cluster.kill(10)
    await cluster.start(11)
    for (const value of 'bc') await site.kafka.producer().send('orders', { value })
    return []
  })
  expect((await site.backUp()).problems).toEqual([])
  expect(await site.read(await site.restored(), 'orders')).toEqual(['0:a', '1:b', '2:c'])
})

it('keeps a record aborted if its marker was purged and the producer committed afterwards', async () => {
  const site = await Site.start()
  await site.write('orders', ['a'])
  const producer = site.kafka.producer({ transactionalId: 't' })
  const aborted = await site.run(producer.beginTransaction())
  await site.run(aborted.send('orders', { value: 'aborted' }))
  await site.backUp()
  await site.run(aborted.abort())
  await site.run(producer.transact((transaction) => transaction.send('orders', { value: 'b' })))
  await site.run(site.kafka.admin().topics.deleteRecords({ ...ORDERS, offset: 3 }))
  const atMs = await site.pass(100)
  await site.backUp()
  expect(await site.read(await site.restored({ atMs }), 'orders')).toEqual(['0:a'])
  expect(site.warnings.at(-1)).toContain('orders-0 had an open transaction')
})

it('tells a hidden topic from one that was deleted along with the permission to see it', async () => {
  const site = await Site.start(1, OPEN_ACLS)
  for (const name of ['hidden', 'retired']) await site.write(name, ['a'])
  await site.backUp()
  await site.run(site.kafka.admin().topics.delete('retired'))
  for (const name of ['hidden', 'retired']) await site.deny(site.kafka, { resource: 'topic', name, operation: 'all' })
  expect((await site.backUp({ allowHiddenTopics: true })).problems).toEqual([expect.stringContaining('hidden-0')])
  expect(site.warnings).toContainEqual(expect.stringContaining('topic retired was deleted'))
})

it('hands over a dead letter ledger, but not a topic that is only named like one', async () => {
  const site = await Site.start()
  for (const topic of ['orders', 'orders.redriven', 'dead']) await site.write(topic, ['a'])
  const [dead] = await site.run(site.kafka.admin().topics.describe('dead'))
  await site.run(
    site.kafka.producer().send('dead.redriven', { partition: 0, key: `${dead!.id}/0/0`, value: '[[0,1]]' }),
  )
  await site.backUp()
  const kafka = await site.restored()
  expect(await site.read(kafka, 'orders.redriven')).toEqual(['0:a'])
  expect((await site.read(kafka, 'dead.redriven'))[1]).toContain('"ends":[1]')
})
