import { expect, it } from 'vitest'
import { orders, prices, range, setUp, WAIT } from './cluster.test-support.ts'

const BEGIN = Date.now() - 3_600_000
const KEYS = range(30).map((n) => `k${n}`)
const PRICES = [1, 2, 3, null]

/** Commits the whole table while its stream is held back. Each order holds the price that it must join. */
async function tableAhead(processingGuarantee: 'at_least_once' | 'exactly_once_v2') {
  const scene = await setUp()
  const { kafka, producer, builder, start } = scene
  for (const [index, price] of PRICES.entries()) {
    const timestamp = BEGIN + index * 10
    const keys = price === null ? KEYS.slice(10) : KEYS
    await producer.sendBatch(
      prices,
      keys.map((key) => ({ key, value: price, timestamp })),
    )
    await producer.sendBatch(
      orders,
      keys.map((key) => ({ key: `${key}/${index}`, value: price ?? 0, timestamp: timestamp + 5 })),
    )
  }
  await producer.send(prices, { key: 'reloaded', value: 7 })
  await producer.send(orders, { key: 'reloaded/0', value: 7, timestamp: BEGIN })
  const joined: boolean[] = []
  builder
    .stream(orders)
    .selectKey((key) => key.split('/')[0]!)
    .leftJoin(builder.table(prices, { store: 'prices' }), (order, price) => order === (price ?? 0))
    .forEach((_key, isRight) => joined.push(isRight!))
  const { streams } = start({ processingGuarantee, waitingTopics: () => ['orders'] })
  const committedPrices = async () =>
    (await kafka.admin().groups.committed('app')).reduce(
      (sum, { topic, offset }) => sum + (topic === 'prices' ? offset : 0),
      0,
    )
  await expect.poll(() => committedPrices().catch(() => 0), WAIT).toBe(111)
  await streams.close()
  return { ...scene, joined }
}

it.for(['at_least_once', 'exactly_once_v2'] as const)(
  'joins the values of their time after a restart during a backlog, with %s',
  async (processingGuarantee) => {
    const { start, joined } = await tableAhead(processingGuarantee)
    start({ processingGuarantee })
    await expect.poll(() => joined.length, WAIT).toBe(111)
    expect(joined.filter((isRight) => !isRight)).toHaveLength(0)
  },
)

it('fails rather than join a newer value if the changelog has lost the older one', async () => {
  const { kafka, start, joined } = await tableAhead('at_least_once')
  const { offsets, topics, configs } = kafka.admin()
  const name = 'app-prices-changelog'
  await configs.change({ type: 'topic', name }, { set: { 'cleanup.policy': 'compact,delete' } })
  // Like compaction, this removes the oldest values.
  const starts = await offsets.list(name, 'start')
  await expect.poll(() => topics.deleteRecords(starts.map((first) => ({ ...first, offset: 2 })))).toBeDefined()
  const { error } = start({ processingExceptionHandler: 'continue' })
  await expect
    .poll(() => Promise.race([error, Promise.resolve(null)]), { timeout: 8000 })
    .toMatchObject({
      cause: { code: 'TABLE_HISTORY_LOST' },
    })
  expect(joined).not.toContain(false)
})
