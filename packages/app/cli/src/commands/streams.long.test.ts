import { Kafka, string, topic } from '@ottla/client'
import { KafkaStreams, StreamsBuilder, TimeWindows } from '@ottla/streams'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it, vi } from 'vitest'
import { removeScratch, scratchDir } from '../child.test-support.ts'
import { output, run } from '../commands.test-support.ts'

const CHANGELOG_CONFIGS = { 'cleanup.policy': 'compact', 'message.timestamp.type': 'CreateTime' }

const server = await startKafka({ brokers: 3, topics: [{ name: 'orders', partitions: 6 }] })
const kafka = new Kafka({ brokers: server.brokers })
const { groups, topics } = kafka.admin()
const stateDir = scratchDir()
vi.stubEnv('OTTLA_BROKERS', server.bootstrapServers)
afterAll(async () => {
  await kafka.close()
  await server.stop()
  removeScratch()
})
const orders = topic('orders', { key: string(), value: string() })
await kafka.producer().sendBatch(
  orders,
  Array.from({ length: 100 }, (_, n) => ({ key: `${n}`, value: 'EU', timestamp: n * 1000 })),
)

/** Resolves to the counts that this run has computed, by window. */
async function count(applicationId: string, store: string, groupProtocol: 'classic' | 'streams'): Promise<number[]> {
  const counts: number[] = []
  const builder = new StreamsBuilder()
  builder
    .stream(orders)
    .groupBy((_key, region) => region)
    .windowedBy(new TimeWindows({ sizeMs: 50_000, graceMs: 0 }))
    .count({ store })
    .toStream()
    .forEach(({ window }, total) => void (counts[window.start / 50_000] = Number(total)))
  await using streams = new KafkaStreams(builder.build(), {
    kafka,
    applicationId,
    groupProtocol,
    stateDir,
    watermarks: { idleTimeoutMs: 500 },
  })
  await Promise.race([streams.run(), streams.caughtUp(AbortSignal.timeout(60_000), 'watermarks')])
  expect((await run('streams', 'reset', applicationId, '--yes')).err).toContain('has active members')
  return counts
}

async function changelogsOf(prefix: string): Promise<string[]> {
  return (await topics.list())
    .map(({ name }) => name)
    .filter((name) => name.startsWith(prefix) && name.endsWith('-changelog'))
}

it.each(['classic', 'streams'] as const)(
  'reprocesses from empty state in a %s group',
  { timeout: 120_000 },
  async (id) => {
    expect(await count(id, 'eu-sums', id)).toEqual([50, 50])
    await count(`${id}-eu`, 'counts', id)
    const committed = await groups.committed(id)
    expect(await output('streams', 'reset', id, '--dry-run')).toContain(`delete ${id}-eu-sums-changelog`)
    expect((await run('streams', 'reset', id)).err).toContain('--yes')
    expect((await run('group', 'reset', id, '--to', 'start', '--dry-run')).err).toContain(`ottla streams reset ${id}`)
    expect(await groups.committed(id)).toEqual(committed)
    await output('streams', 'reset', id, '--yes')
    await expect.poll(() => changelogsOf(id)).toEqual([`${id}-eu-counts-changelog`])
    expect(await count(id, 'eu-sums', id)).toEqual([50, 50])
  },
)

it('does not guess the owner of a topic without a manifest', async () => {
  const names = ['my-app-a-changelog', 'my-app-changelog', 'my-app-v2-a-changelog']
  await topics.create(names.map((name) => ({ name, partitions: 1, configs: CHANGELOG_CONFIGS })))
  await expect.poll(() => changelogsOf('my-')).toEqual(names)
  expect(await run('streams', 'reset', 'my', '--yes')).toMatchObject({ code: 3 })
  for (const id of ['my-app', 'my-app-v2']) {
    await groups.commit(id, { topic: 'orders', partition: 0, offset: 0, metadata: 'time' })
  }
  for (const id of ['my-app', 'my-app-v2']) {
    expect((await run('streams', 'reset', id, '--yes')).err).toContain('my-app-v2-a-changelog may belong to')
  }
  expect(await run('streams', 'reset', 'my-app', '--yes', '--internal-topic', 'orders')).toMatchObject({ code: 2 })
  await output('streams', 'reset', 'my-app', '--yes', '--keep-topic', 'my-app-v2-a-changelog')
  await expect.poll(() => changelogsOf('my-')).toEqual(names.slice(1))
  expect((await groups.committed('my-app')).map(({ metadata }) => metadata).join('')).toBe('')
  await output(
    'streams',
    'reset',
    'my-app-v2',
    '--yes',
    '--intermediate-topic',
    'orders',
    '--internal-topic',
    names[2]!,
  )
  expect((await groups.committed('my-app-v2')).reduce((sum, { offset }) => sum + offset, 0)).toBe(100)
}, 60_000)

it('does not delete an input or output that is named like a changelog', async () => {
  const [sink, input, store] = ['crm-audit-changelog', 'crm-db-changelog', 'crm-totals-changelog']
  const compacted = { 'cleanup.policy': 'compact' }
  await topics.create([
    { name: sink, partitions: 1 },
    { name: input, partitions: 1, configs: compacted },
    { name: store, partitions: 1, configs: CHANGELOG_CONFIGS },
  ])
  await expect.poll(() => changelogsOf('crm-')).toHaveLength(3)
  await kafka.producer().send(input, { key: 'a', value: 'b' })
  await groups.commit('crm', { topic: input, partition: 0, offset: 1 })
  expect.soft((await run('streams', 'reset', 'crm', '--dry-run')).err).toContain(`${sink} may be an output`)
  await groups.commit('auditor', { topic: sink, partition: 0, offset: 0 })
  expect.soft((await run('streams', 'reset', 'crm', '--dry-run')).err).toContain(`${sink} may belong to auditor`)
  await output('streams', 'reset', 'crm', '--yes', '--keep-topic', sink)
  await expect.poll(() => changelogsOf('crm-')).toEqual([sink, input])
  expect(await groups.committed('crm')).toMatchObject([{ topic: input, offset: 0 }])
}, 60_000)
