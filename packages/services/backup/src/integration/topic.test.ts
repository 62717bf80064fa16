import { cancelRestore, createBackup, restoreTopic } from '@ottla/backup'
import { KafkaError } from '@ottla/client'
import { type Manifest, ManifestStore } from '@ottla/platform/manifest'
import { expect, it, vi } from 'vitest'
import { Site } from './backup.test-support.ts'

const ORDERS = { topic: 'orders', partition: 0 }

const restore = (site: Site, options: Partial<Parameters<typeof restoreTopic>[3]> = {}) =>
  site.run(restoreTopic(site.kafka, site.store, site.kafka.engine.world, { topic: 'orders', ...options }))

it('restores a deleted topic into its live cluster, with the offsets of idle groups', async () => {
  const site = await Site.start(3)
  const { groups, topics } = site.kafka.admin()
  for (const topic of ['orders', 'other']) await site.write(topic, ['a', 'b'])
  for (const group of ['idle', 'busy']) {
    await site.run(
      groups.commit(group, [
        { ...ORDERS, offset: 1 },
        { topic: 'other', partition: 0, offset: 1 },
      ]),
    )
  }
  const { atMs } = await site.backUp()
  await expect(restore(site)).rejects.toThrow('already exists')
  await expect(restore(site, { as: '_schemas' })).rejects.toThrow('state of a service')
  await site.run(topics.delete('orders'))
  await site.run(groups.commit('idle', { topic: 'other', partition: 0, offset: 2 }))
  const consumer = site.kafka.consumer({ groupId: 'busy', topics: ['other'] })
  const running = consumer.run({ eachBatch: () => {} })
  await site.pass(3000)
  await site.backUp()
  await expect(restore(site)).rejects.toThrow(`--at ${new Date(atMs).toISOString()}`)
  expect((await restore(site, { atMs, allowReprocessing: true })).problems).toEqual([
    expect.stringMatching(/group busy.*orders-0 at 1/),
  ])
  await site.write('orders', ['c'])
  expect(await site.read(site.kafka, 'orders')).toEqual(['0:a', '1:b', '2:c'])
  const committed = await site.run(groups.committed('idle'))
  expect(Object.fromEntries(committed.map(({ topic, offset }) => [topic, offset]))).toEqual({ orders: 1, other: 2 })
  await site.run(consumer.close())
  await running
})

it('does not mistake the next batch of a running producer for a duplicate of a restored one', async () => {
  const site = await Site.start()
  await site.write('orders', ['a'])
  await site.backUp()
  // A cluster that was itself restored assigns producer ids above its floor.
  const kafka = await site.restored()
  const producer = kafka.producer()
  await site.run(producer.send('orders', { value: 'b' }))
  site.bucket.objects.clear()
  await site.run(createBackup(kafka, site.store, kafka.engine.world))
  await site.run(restoreTopic(kafka, site.store, kafka.engine.world, { topic: 'orders', as: 'copy' }))
  await site.run(producer.send('copy', { value: 'c' }))
  expect(await site.read(kafka, 'copy')).toEqual(['0:a', '1:b', '2:c'])
})

it('resumes or cancels one interrupted restore, which does not block backups', async () => {
  const site = await Site.start()
  await site.write('orders', ['a', 'b'])
  await site.backUp({ chunkBytes: 1 })
  await restore(site, { as: 'complete' })
  const lastChunk = site.keys('records/').at(-1)
  site.bucket.fault = (_, key) => (key === lastChunk ? 'fail' : undefined)
  for (const as of ['resumed', 'cancelled']) {
    await expect(restore(site, { as, schemaCheck: false })).rejects.toThrow('simulated')
  }
  site.bucket.heal()
  await site.write('orders', ['c'])
  expect(await site.backUp()).toMatchObject({ topics: 2 })
  await expect(restore(site, { topic: 'complete', as: 'resumed' })).rejects.toThrow('another restore')
  expect(await site.run(cancelRestore(site.kafka, 'cancelled'))).toEqual(['cancelled'])
  await restore(site, { as: 'resumed' })
  expect(await site.read(site.kafka, 'resumed')).toEqual(['0:a', '1:b'])
  expect(await site.run(cancelRestore(site.kafka))).toEqual([])
})

it('reports schema ids that it cannot check, and missing encryption keys', async () => {
  const site = await Site.start()
  await site.write('orders', ['\0\0\0\0\u0007a'])
  await site.write('_dek_registry_keys', ['{"subject":"orders-value","version":1}={"encryptedKeyMaterial":"x"}'])
  await site.backUp()
  expect((await restore(site, { as: 'copy' })).problems).toEqual([expect.stringContaining('could not be checked')])
  const { kafka } = await site.newCluster()
  const { problems } = await site.run(
    restoreTopic(kafka, site.store, kafka.engine.world, { topic: 'orders', schemaCheck: false }),
  )
  expect(problems).toEqual([expect.stringContaining('lacks encryption keys')])
})

function manifestOf(topic: string): Manifest {
  const input = {
    topic,
    topicId: '',
    roles: [],
    partitions: 1,
    startOffsets: [],
    stores: [],
    keyedStores: [],
    orderedStores: [],
  }
  const empty = { outputs: [], hasDynamicOutputs: false, parts: [], retired: [], isReset: false }
  return { version: 1, layout: '', inputs: [input], ...empty }
}

it('refuses to make a Streams application or a SQL query count records again', async () => {
  const site = await Site.start()
  const { groups, topics } = site.kafka.admin()
  for (const topic of ['orders', 'other', 'java-counts-changelog']) await site.write(topic, ['a', 'b'])
  await site.run(topics.create('elsewhere-topology-reports'))
  for (const group of ['java', 'plain']) await site.run(groups.commit(group, { ...ORDERS, offset: 1 }))
  await site.run(groups.commit('elsewhere', { topic: 'other', partition: 0, offset: 1 }))
  await site.backUp()
  await site.run(new ManifestStore(site.kafka, 'newer').write('manifest', manifestOf('orders')))
  await site.run(new ManifestStore(site.kafka, 'unrelated').write('manifest', manifestOf('other')))
  await site.run(topics.create('unknown-topology-reports'))
  await site.run(topics.delete('orders'))

  await expect(restore(site)).rejects.toThrow(
    /queries java, newer, unknown; consumer groups plain\. .*--allow-reprocessing/,
  )
  await restore(site, { as: 'copy' })
  await restore(site, { allowReprocessing: true })
  expect(await site.run(groups.committed('java'))).toMatchObject([{ offset: 1 }])
})

it('does not restore the offsets of an application whose state is gone', async () => {
  const site = await Site.start()
  const { groups, topics } = site.kafka.admin()
  for (const topic of ['orders', 'shop-eu-counts-changelog']) await site.write(topic, ['a', 'b'])
  for (const group of ['shop', 'shop-eu']) await site.run(groups.commit(group, { ...ORDERS, offset: 1 }))
  await site.backUp()
  await site.run(topics.delete(['orders', 'shop-eu-counts-changelog']))
  await expect(restore(site)).rejects.toThrow('twice: consumer groups shop. ')
  await restore(site, { allowReprocessing: true })
  expect(await site.run(groups.committed('shop-eu'))).toEqual([])
  expect(await site.run(groups.committed('shop'))).toMatchObject([{ offset: 1 }])
})

it('refuses if a group may repeat records, or if an application has left only its topics', async () => {
  const site = await Site.start()
  const { groups, topics } = site.kafka.admin()
  const other = { topic: 'other', partition: 0, offset: 1 }
  for (const topic of ['orders', 'other']) await site.write(topic, ['a', 'b'])
  await site.run(groups.commit('caught-up', { ...ORDERS, offset: 2 }))
  await site.run(groups.commit('elsewhere', other))
  await site.backUp()
  await site.run(groups.commit('newer', [other, { ...ORDERS, offset: 2 }]))
  await site.write('shop-counts-changelog', ['a'])
  await site.run(topics.delete('orders'))
  await expect(restore(site)).rejects.toThrow(/twice: consumer groups newer; .* topics shop-counts-changelog\. /)
  await site.run(groups.delete('newer'))
  await site.run(topics.delete('shop-counts-changelog'))
  await restore(site)
  expect(await site.run(groups.committed('caught-up'))).toMatchObject([{ offset: 2 }])
})

it('waits until the brokers know the topic that it has created', async () => {
  const site = await Site.start()
  await site.write('orders', ['a'])
  await site.backUp()
  const admin = site.kafka.admin()
  const list = admin.offsets.list.bind(admin.offsets)
  let isKnown = false
  using _admin = vi.spyOn(site.kafka, 'admin').mockReturnValue(admin)
  using _list = vi.spyOn(admin.offsets, 'list').mockImplementation((partitions, ...rest) => {
    if (isKnown || !JSON.stringify(partitions).includes('copy')) return list(partitions, ...rest)
    isKnown = true
    return Promise.reject(new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', 'this broker does not know the topic yet'))
  })
  await restore(site, { as: 'copy' })
  expect(await site.read(site.kafka, 'copy')).toEqual(['0:a'])
})
