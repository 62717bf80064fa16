import { readRanges } from '@ottla/client'
import { SqlClient } from '@ottla/sql/client'
import { expect, it, vi } from 'vitest'
import { inserts, ORDERS, queriesOf, rowsOf, SALES, SOON, setUp } from '../servers.test-support.ts'

const REGIONS = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']
const ALL = `select * from sales where region in (${REGIONS.map((one) => `'${one}'`).join(', ')})`
const TOTALS = REGIONS.map((region, at) => ({ REGION: region, TOTAL: at + 1 }))

it('shares a query between servers, which read the stores of each other', async () => {
  const { sql, kafka, first, another } = await setUp({ brokers: 3 })
  const second = await another()
  await sql.execute(ORDERS + SALES + inserts(...REGIONS))
  const [{ applicationId }] = (await queriesOf(sql)) as [Awaited<ReturnType<typeof queriesOf>>[0]]
  await vi.waitFor(async () => {
    const [group] = await kafka.admin().groups.describe(applicationId)
    expect(group!.members.map(({ assignment }) => assignment.length)).toEqual([4, 4])
  }, SOON)
  await sql.caughtUp()
  // Without the records of the topic, only the stores have the rows.
  await kafka.admin().configs.change({ type: 'topic', name: 'SALES' }, { set: { 'cleanup.policy': 'delete' } })
  const ends = await kafka.admin().offsets.list('SALES', 'end')
  await vi.waitFor(() => kafka.admin().topics.deleteRecords(ends), SOON)
  expect(await rowsOf(sql, 'select * from sales')).toEqual([])
  for (const server of [first, second]) expect(await rowsOf(new SqlClient(server), ALL)).toEqual(TOTALS)
  const stranger = await fetch(`${sql.url}/peers/CTAS_SALES_1/stores/results`, {
    headers: { 'ottla-peer': `${Date.now()} forged` },
  })
  expect(stranger.status).toBe(403)
  await sql.execute('drop table sales delete topic')
  expect(await queriesOf(new SqlClient(second))).toEqual([])
  expect((await kafka.admin().topics.list()).filter(({ name }) => name.includes('SALES'))).toEqual([])
  expect((await kafka.admin().groups.list()).map(({ groupId }) => groupId)).not.toContain(applicationId)
}, 90_000)

it('continues the stored queries after a restart, with their settings', async () => {
  const { sql, first, another } = await setUp()
  await sql.execute(`${ORDERS} set 'commit.interval.ms' = '50'; ${SALES} ${inserts('EU')}`)
  await sql.caughtUp()
  await first.close()
  const second = await another()
  const next = new SqlClient(second)
  await next.execute(inserts('EU'))
  await next.caughtUp()
  expect(await rowsOf(next, 'select * from sales')).toEqual([{ REGION: 'EU', TOTAL: 2 }])
  expect((await second.open()).log.catalog.queries.get('CTAS_SALES_1')).toMatchObject({ commitIntervalMs: 50 })
}, 60_000)

it('accepts only one of two statements with the same name, and both of two others', async () => {
  const { sql, another } = await setUp({ topics: [{ name: 'orders', partitions: 4 }] })
  const both = [sql, new SqlClient(await another())]
  const results = await Promise.allSettled(both.map((one) => one.execute(ORDERS)))
  expect(results.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected'])
  await sql.execute('create stream copy as select * from orders')
  await Promise.all(both.map((one, at) => one.execute(`insert into copy select * from orders where total = ${at}`)))
  expect(await queriesOf(sql)).toHaveLength(3)
}, 60_000)

it('shows why a query has failed, and tries it again', async () => {
  const { sql, kafka } = await setUp({ topics: [{ name: 'raw', partitions: 1 }] })
  const producer = kafka.producer()
  await producer.send('raw', { value: '{"n":1}' })
  await sql.execute('create stream doubled as select n * 2 as n from raw')
  await sql.caughtUp()
  await producer.send('raw', { value: '{"n":"x"}' })
  await expect(sql.caughtUp()).rejects.toThrow('failed')
  await expect(sql.caughtUp(undefined, ['doubled'])).rejects.toThrow('failed')
  await sql.caughtUp(undefined, ['raw'])
  expect(await queriesOf(sql)).toMatchObject([{ state: 'ERROR', error: expect.stringContaining('offset 1') as string }])
  await kafka.admin().topics.deleteRecords([{ topic: 'raw', partition: 0, offset: 2 }])
  await producer.send('raw', { value: '{"n":3}' })
  const lost = { state: 'ERROR', error: expect.stringContaining('ottla group reset') as string }
  await vi.waitFor(async () => expect(await queriesOf(sql)).toMatchObject([lost]), SOON)
  const [query] = await queriesOf(sql)
  const skipped = [{ topic: 'raw', partition: 0, offset: 2 }]
  await vi.waitFor(() => kafka.admin().groups.commit(query!.applicationId, skipped), SOON)
  await vi.waitFor(async () => expect(await queriesOf(sql)).toMatchObject([{ state: 'RUNNING', error: null }]), SOON)
  await sql.caughtUp()
  expect(await rowsOf(sql, 'select n from doubled')).toEqual([{ n: 2 }, { n: 6 }])
})

it('combines the changes of a key only with a record cache', async () => {
  const { sql, kafka } = await setUp()
  await sql.execute(ORDERS.replace('partitions = 4', 'partitions = 1') + inserts('EU', 'EU', 'EU') + SALES)
  const properties = { 'cache.max.bytes.buffering': '1000000', 'ksql.streams.commit.interval.ms': '2000' }
  await sql.execute(SALES.replace('sales', 'cached'), { properties })
  await sql.caughtUp()
  const changes = async (topic: string): Promise<number> => {
    const [end] = await kafka.admin().offsets.list(topic, 'end')
    let count = 0
    await readRanges(kafka, [{ topic, partition: 0, from: 0, to: end!.offset }], async (records) => {
      count += records.length
      return null
    })
    return count
  }
  expect([await changes('SALES'), await changes('CACHED')]).toEqual([3, 1])
}, 60_000)

it('shows an error while the source of a query is deleted', async () => {
  const { sql, kafka } = await setUp()
  await sql.execute(ORDERS + SALES)
  await sql.caughtUp()
  await kafka.admin().topics.delete(['orders'])
  const error = expect.stringContaining('orders') as string
  await vi.waitFor(async () => expect(await queriesOf(sql)).toMatchObject([{ state: 'ERROR', error }]), SOON)
  await kafka.admin().topics.create({ name: 'orders', partitions: 4 })
  await vi.waitFor(async () => expect(await queriesOf(sql)).toMatchObject([{ state: 'RUNNING' }]), SOON)
}, 60_000)
