import { Mirrors } from '@ottla/platform'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { openConsole, serveConsole } from '../console.test-support.ts'
import type { MirrorPartitionRow, MirrorRow } from '../mirror-types.ts'
import { mirrorProblems } from './mirror-watch.ts'

const NOW = 100_000
const PROGRESS = { state: 'mirroring', lag: 0, lagMs: 0, lastContactMs: NOW } as const
const LONG_TIMEOUT = { timeout: 50_000, interval: 100 }

it.each<[Partial<MirrorRow>, Partial<MirrorPartitionRow>, string[]]>([
  [{}, { lag: 5, lagMs: 59_000 }, []],
  [{ lagMs: null }, { lagMs: 61_000 }, ['mirror-lag: is 61 s behind old:9092.']],
  [{}, { state: 'waiting', reason: 'deleted' }, ['mirror-waiting: has 1 waiting partition. orders-0: deleted.']],
  [{ problems: ['a has records'] }, {}, ['mirror-waiting: is incomplete: a has records.']],
  [{ lastContactMs: 0 }, { state: 'waiting' }, ['mirror-contact: has received no response from old:9092 for 100 s.']],
  [{ state: 'paused', lastContactMs: 0 }, { lagMs: NOW }, []],
  [
    { state: 'paused' },
    { state: 'failed', reason: 'lost' },
    ['mirror-failed: has 1 failed partition. orders-0: lost.'],
  ],
])('finds the problems of a mirror: %j %j', (changes, partition, expected) => {
  const partitions = [{ topic: 'orders', partition: 0, reason: null, gap: null, ...PROGRESS, ...partition }]
  const mirror = {
    name: 'dr',
    from: 'old:9092',
    topics: '.*',
    problems: [],
    warnings: [],
    waitingFor: null,
    partitions,
  }
  const found = mirrorProblems({ ...mirror, ...PROGRESS, ...changes }, NOW)
  expect(found.map(({ kind, text }) => `${kind}: ${text}`)).toEqual(expected)
})

async function get(url: string): Promise<unknown> {
  return await (await fetch(url)).json()
}

it('shows a mirror, marks its topic, and has an alert when a partition waits', { timeout: 120_000 }, async () => {
  await using source = await startKafka({ topics: ['orders'] })
  const { url, kafka } = await openConsole([])
  expect(await get(`${url}/api/mirrors`)).toMatchObject({ mirrors: [] })
  await new Mirrors(kafka).create('dr', { from: source.bootstrapServers, topics: 'orders' })
  const mirrors = [{ name: 'dr', partitions: [{ topic: 'orders', state: 'mirroring', lag: 0 }] }]
  await expect.poll(() => get(`${url}/api/mirrors`), LONG_TIMEOUT).toMatchObject({ mirrors })
  await expect.poll(() => get(`${url}/api/topics/orders`), LONG_TIMEOUT).toMatchObject({ topic: { mirror: 'dr' } })
  await source.stop()
  const alert = expect.objectContaining({ kind: 'mirror-waiting', subject: 'dr', until: null }) as unknown
  await expect
    .poll(() => get(`${url}/api/alerts`), LONG_TIMEOUT)
    .toHaveProperty('alerts', expect.arrayContaining([alert]))
})

it('has no error for a user who may not see mirrors', async () => {
  const config = { 'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer' }
  await using server = await startKafka({ config })
  expect(await get(`${await serveConsole(server.bootstrapServers)}/api/mirrors`)).toMatchObject({ mirrors: null })
})
