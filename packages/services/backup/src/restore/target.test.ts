import type { Kafka } from '@ottla/client'
import { MIRROR_LINK_PREFIX } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { startSource } from '../source.test-support.ts'
import { adaptTopics, checkIdle, createTopics, listUsedTopics } from './target.ts'

const LINK = JSON.stringify({
  id: '1',
  from: 'east:9092',
  topics: '.*',
  exclude: '',
  schemas: true,
  acls: false,
  order: 'mirroring',
})

it.each([
  { mirrors: [], protocolType: 'consumer', state: 'Empty', error: null },
  { mirrors: [], protocolType: 'sr', state: 'Stable', error: null },
  { mirrors: [], protocolType: 'consumer', state: 'Stable', error: 'members: billing.' },
  { mirrors: ['east'], protocolType: 'consumer', state: 'Empty', error: 'mirror delete east' },
])('restores only into an idle cluster: %o', async ({ mirrors, error, ...group }) => {
  const admin = {
    configs: {
      describe: async () => [{ entries: mirrors.map((name) => ({ name: MIRROR_LINK_PREFIX + name, value: LINK })) }],
    },
    groups: { list: async () => [{ groupId: 'billing', ...group }] },
  }
  const checking = checkIdle({ admin: () => admin } as unknown as Kafka)
  await (error === null ? checking : expect(checking).rejects.toThrow(error))
})

it('finds the topics that a restore must not overwrite', async () => {
  const kafka = await startSource(['empty', 'used', 'restored'])
  for (const topic of ['used', 'restored']) await kafka.producer().send(topic, { value: 'a' })
  await kafka.admin().groups.commit('billing', [{ topic: 'used', partition: 0, offset: 1 }])
  expect(await listUsedTopics(kafka, (name) => name === 'restored')).toEqual(['used'])
})

it('warns about each setting that the target cannot honour', async () => {
  const kafka = await startSource([])
  const warn = vi.fn()
  const configs = { 'retention.ms': '5' }
  const adapt = (changes: object, retainsForever: boolean) =>
    adaptTopics(
      kafka,
      kafka.engine.world.random,
      [{ name: 'orders', id: '', partitions: [0], replicas: 1, configs, ...changes }],
      retainsForever,
      warn,
    )
  expect(await adapt({}, true)).toMatchObject([{ configs: { 'retention.ms': '-1' } }])
  expect(warn).not.toHaveBeenCalled()
  const unsupported = { replicas: 3, configs: { ...configs, 'remote.storage.enable': 'true', 'vendor.setting': '1' } }
  expect(await adapt(unsupported, false)).toEqual([{ name: 'orders', partitions: 1, replicationFactor: 1, configs }])
  expect(warn).toHaveBeenCalledTimes(3)
})

it('replaces the configs of an existing topic, but never changes its partition count', async () => {
  const kafka = await startSource(['orders'])
  const { configs, topics } = kafka.admin()
  const resource = { type: 'topic', name: 'orders' } as const
  await configs.change(resource, { set: { 'retention.bytes': '1', 'retention.ms': '1' } })
  await expect(createTopics(kafka, [{ name: 'orders', partitions: 2 }], false)).rejects.toThrow('partition count')
  await createTopics(
    kafka,
    ['orders', 'new'].map((name) => ({ name, partitions: 1, configs: { 'retention.ms': '-1' } })),
    false,
  )
  const [described] = await configs.describe(resource)
  expect(described!.entries.filter(({ source }) => source === 'topic')).toMatchObject([
    { name: 'retention.ms', value: '-1' },
  ])
  expect(await topics.describe('new')).toHaveLength(1)
})
