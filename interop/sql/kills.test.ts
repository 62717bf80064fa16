// Two `ottla sql server` share a persistent query. They are killed ten times while orders arrive.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import type { Row } from '@ottla/sql/client'
import { expect, onTestFinished, test } from 'vitest'
import { killChild, sleep, until } from '../harness/process.ts'
import { freshStart } from '../harness/targets/ottla.ts'
import { rowsOf, startSqlServer } from './server.ts'

const KILLS = 10
const REGIONS = 12

test('ten kills lose no order, and count none twice', { timeout: 400_000 }, async () => {
  const broker = await freshStart({
    'group.min.session.timeout.ms': 1000,
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': 300,
  })
  onTestFinished(() => broker.stop())
  await using kafka = new Kafka({ brokers: [broker.bootstrap], logger: 'error' })
  const stateDir = mkdtempSync(join(tmpdir(), 'ottla-sql-'))
  onTestFinished(() => rmSync(stateDir, { recursive: true }))
  const start = () =>
    startSqlServer(['-b', broker.bootstrap, '--port', '0', '--state-dir', stateDir, '--set', 'session.timeout.ms=2000'])
  const servers = await Promise.all([start(), start()])
  await servers[0].client.execute(`
    create stream orders (region string, total bigint) with (kafka_topic = 'orders', partitions = 4, value_format = 'json');
    create table sales as select region, count(*) as n, sum(total) as total from orders group by region;`)
  const { groups } = kafka.admin()
  const applicationId = (await groups.list())[0]!.groupId
  const expected = Array.from({ length: REGIONS }, (_, at) => ({ REGION: `r${at}`, N: 0, TOTAL: 0 }))
  const producer = kafka.producer()
  const stop = new AbortController()
  const produce = async (): Promise<void> => {
    for (let total = 0; !stop.signal.aborted; await sleep(20)) {
      const orders = expected.map((row) => {
        row.N++
        row.TOTAL += ++total
        return { value: JSON.stringify({ region: row.REGION, total }) }
      })
      await producer.sendBatch('orders', orders)
    }
  }
  const producing = produce()
  const progress = async (): Promise<number> =>
    (await groups.committed(applicationId)).reduce((sum, { offset }) => sum + offset, 0)
  // A member of the group names the address of its server.
  const bothWork = async (): Promise<true | undefined> => {
    const [group] = await groups.describe(applicationId, { userData: true })
    const working = group!.members.filter(({ assignment }) => assignment.length > 0)
    const hosts = servers.map(({ client }) => new URL(client.url).host)
    return hosts.every((host) => working.some(({ userData }) => userData?.includes(host))) || undefined
  }
  for (let kill = 0; kill < KILLS; kill++) {
    await until('both servers have work', 60_000, bothWork)
    const before = await progress()
    await until('a commit', 60_000, async () => (await progress()) > before || undefined)
    await killChild(servers[kill % 2]!.child)
    servers[kill % 2] = await start()
  }
  stop.abort()
  await producing
  await servers[0].client.caughtUp()
  const sorted = (rows: readonly Row[]): Row[] =>
    rows.toSorted((a, b) => String(a['REGION']).localeCompare(String(b['REGION'])))
  const keys = expected.map(({ REGION }) => `'${REGION}'`).join(', ')
  for (const { client } of servers) {
    expect(sorted(await rowsOf(client, `select * from sales where region in (${keys})`))).toEqual(sorted(expected))
    expect(sorted(await rowsOf(client, 'select * from sales'))).toEqual(sorted(expected))
  }
})
