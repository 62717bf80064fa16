import { Decimal } from '@ottla/base'
import { json, Kafka, string, topic } from '@ottla/client'
import { SimRandom } from '@ottla/io-sim'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import type { Value } from '../language/syntax.ts'
import { recordsOf, Script } from '../script.test-support.ts'
import { addDistinct, distinctCount } from './count-distinct.ts'
import { DistinctSets } from './distinct-sets.ts'

it.each([0, 1000])('compares values exactly, and continues a stored list of %i values', (length) => {
  const rows = new Map<string, string | null>()
  const sets = new DistinctSets(
    {
      get: (key) => rows.get(key) ?? null,
      put: (key, value) => void rows.set(key, value),
      keys: () => [],
      isExpired: () => false,
    },
    null,
  )
  let state: Value = ['a', ...Array.from({ length }, (_, n) => `old-${n}`)]
  for (const value of [Decimal.of('1.0'), Decimal.of('1.00'), 1, '1', 2n ** 53n, 2n ** 53n + 1n, 'a', null]) {
    state = addDistinct(state, value, sets)
  }
  expect(distinctCount(state)).toBe(length + 5)
})

const PERIODS = 12
const PERIOD_MS = 100_000

it.each([
  '',
  'window tumbling (size 100 seconds, grace period 30 seconds)',
  'window session (6 seconds, grace period 30 seconds)',
])('is exact, with small changelog records: %s', { tags: 'long', timeout: 60_000 }, async (window) => {
  await using server = await startKafka({ topics: [{ name: 'visits', partitions: 1 }], registry: true })
  await using kafka = new Kafka({ brokers: server.brokers })
  const random = new SimRandom(1)
  const start = (Math.floor(Date.now() / PERIOD_MS) - PERIODS) * PERIOD_MS
  // Each period has two sessions, until its last records connect them.
  const periods = Array.from({ length: PERIODS }, (_, period) =>
    Array.from({ length: 300 }, (_, n) => ({
      key: 'shop',
      value: { url: String(period * 50 + random.below(200)).padStart(100, 'x') },
      timestamp: start + period * PERIOD_MS + (n > 280 ? 5000 : (n % 2) * 10_000),
    })),
  )
  const producer = kafka.producer()
  const script = new Script({ kafka, registry: new RegistryClient(server.registryUrl) })
  try {
    await script.run(`create stream visits (site string key, url string) with (kafka_topic='visits', value_format='json');
      create table pages as select site, count_distinct(url) as urls from visits ${window} group by site;`)
    for (const records of periods) {
      await producer.sendBatch(topic('visits', { key: string(), value: json() }), records)
      await script.caughtUp()
    }
  } finally {
    await script.close()
  }

  const liveValues = async (name: string): Promise<string[]> => {
    const latest = new Map((await recordsOf(kafka, name)).map(({ key, value }) => [key!.toString('hex'), value]))
    return [...latest.values()].flatMap((value) => value?.toString() ?? [])
  }
  const counts = (window === '' ? [periods.flat()] : periods).map(
    (all) => new Set(all.map(({ value }) => value.url)).size,
  )
  expect(await liveValues('PAGES')).toEqual(counts.map((count) => `{"URLS":${count}}`))
  const topics = await kafka.admin().topics.list({ internal: true })
  const changelog = (store: string): string => topics.find(({ name }) => name.endsWith(`-${store}-changelog`))!.name
  const sizes = (await recordsOf(kafka, changelog('results'))).map(({ value }) => value?.length ?? 0)
  expect(Math.max(...sizes)).toBeLessThan(400)
  // The windows together have about 1,900 values, but those of expired ones are deleted.
  expect((await liveValues(changelog('distinct'))).length).toBeLessThan(1000)
})
