/** @module-tag heavy */
import { globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SqlClient } from '@ottla/sql/client'
import { afterAll, expect, it } from 'vitest'
import { inserts, ORDERS, queriesOf, rowsOf, SALES, type Setup, SOON, setUp } from '../servers.test-support.ts'

const root = mkdtempSync(join(tmpdir(), 'ottla-sql-state-'))
afterAll(() => rmSync(root, { recursive: true }))

const newStateDir = () => ({ path: mkdtempSync(join(root, 'state-')) })
const databasesIn = ({ path }: { path: string }): string[] => globSync('**/data.mdb', { cwd: path })
const large = (window = '', emit = ''): string =>
  `create table large as select id, max(lpad(region, 90000, 'x')) as text from orders ${window} group by id ${emit};`
const REGIONS = Array.from({ length: 30 }, (_, n) => `r${n}`)

async function restoredBy(server: Setup['first']): Promise<number> {
  return (await server.open()).runners.stateOf('CTAS_SALES_1').running!.streams.metrics().restoredRecords
}

it('keeps state beyond the memory limit, reuses it after a restart, and deletes it with its query', async () => {
  const stateDir = newStateDir()
  const options = { stateDir, ownUrl: 'http://127.0.0.1:8088', limits: { stateBytes: 200_000 } }
  const { sql, first, another } = await setUp({}, options)
  await sql.execute(ORDERS + SALES + large() + inserts(...REGIONS))
  await sql.caughtUp()
  await first.close()

  const second = await another()
  const next = new SqlClient(second)
  await next.execute(inserts('r0'))
  await next.caughtUp()
  expect(await rowsOf(next, "select total from sales where region = 'r0'")).toEqual([{ TOTAL: 2 }])
  expect(await restoredBy(second)).toBe(0)
  await next.execute('drop table sales delete topic')
  expect(databasesIn(stateDir)).toHaveLength(1)
  await second.close()

  // Another server drops the second query while this one is down.
  options.stateDir = newStateDir()
  await new SqlClient(await another()).execute('drop table large delete topic')
  options.stateDir = stateDir
  await (await another()).open()
  await expect.poll(() => databasesIn(stateDir), SOON).toEqual([])
}, 90_000)

it('keeps the results that wait for emit final on disk', async () => {
  const { sql } = await setUp({}, { stateDir: newStateDir(), limits: { stateBytes: 200_000 } })
  await sql.execute(
    ORDERS + large('window tumbling (size 1 day, grace period 1 day)', 'emit final') + inserts(...REGIONS),
  )
  await sql.caughtUp()
  expect(await queriesOf(sql)).toMatchObject([{ error: null }])
}, 90_000)

it('fails only the query that exceeds its disk limit', { timeout: 90_000 }, async () => {
  const stateDir = newStateDir()
  const { sql } = await setUp({}, { stateDir, limits: { stateDiskBytes: 1_500_000 } })
  await sql.execute(ORDERS + SALES + large() + inserts(...REGIONS))
  const expected = [{ error: null }, { error: expect.stringContaining('max.state.disk.bytes') as string }]
  await expect.poll(() => queriesOf(sql), SOON).toMatchObject(expected)
  await sql.execute(inserts('new'))
  await expect.poll(() => rowsOf(sql, 'select * from sales'), SOON).toHaveLength(REGIONS.length + 1)
  expect(await queriesOf(sql)).toMatchObject(expected)
  expect(databasesIn(stateDir)).toHaveLength(1)
})

it('abandons a restore whose temporary files exceed the disk limit', async () => {
  const { sql, kafka, first, another } = await setUp(
    {},
    { stateDir: newStateDir(), limits: { stateDiskBytes: 5_000_000 } },
  )
  await sql.execute(ORDERS + SALES)
  await sql.caughtUp()
  const changelog = `${(await queriesOf(sql))[0]!.applicationId}-results-changelog`
  await first.close()
  const value = JSON.stringify('x'.repeat(900_000))
  const producer = kafka.producer()
  for (let n = 0; n < 80; n++) await producer.send(changelog, { partition: 0, key: `${n}`, value })
  // The open transaction keeps the restore from finishing, so none of this reaches the database.
  const transaction = await kafka.producer({ transactionalId: 'open' }).beginTransaction()
  await transaction.send(changelog, { partition: 0, key: 'last', value: '1' })
  const next = new SqlClient(await another())
  await expect.poll(async () => (await queriesOf(next))[0]!.error, SOON).toMatch('max.state.disk.bytes')
}, 90_000)

it('takes over from a standby replica without reading the changelog again', async () => {
  const { sql, kafka, first, another } = await setUp({}, { stateDir: newStateDir(), numStandbyReplicas: 1 })
  const second = await another()
  await second.open()
  await sql.execute(ORDERS + SALES)
  const { applicationId } = (await queriesOf(sql))[0]!
  const assigned = async () =>
    (await kafka.admin().groups.describe(applicationId))[0]!.members.map(({ assignment }) => assignment.length)
  await expect.poll(assigned, SOON).toEqual([4, 4])
  await sql.execute(inserts(...REGIONS))
  await expect.poll(async () => (await restoredBy(first)) + (await restoredBy(second)), SOON).toBe(REGIONS.length)
  const restored = await restoredBy(second)
  await first.close()
  const next = new SqlClient(second)
  await next.execute(inserts(...REGIONS))
  await next.caughtUp()
  expect(await rowsOf(next, 'select sum(total) as total from sales')).toEqual([{ TOTAL: 930 }])
  expect(await restoredBy(second)).toBe(restored)
}, 90_000)
