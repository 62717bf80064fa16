import { expect, it } from 'vitest'
import { clientOf, ORDERS, rowsOf, SALES, SECURED, setUp } from './servers.test-support.ts'

const MINUTE_MS = 60_000

it('counts every record through a chain of queries, after downtime on a secured cluster', async () => {
  const { sql, kafka, first, another } = await setUp({ config: SECURED, brokers: 3 })
  const start = Date.now() - 600 * MINUTE_MS
  // The partitions have one to four records per minute, so a backlog is read at different speeds.
  const produce = async (fromMinute: number): Promise<void> => {
    for (const rate of [1, 2, 3, 4]) {
      const records = Array.from({ length: 300 * rate }, (_, n) => ({
        partition: rate - 1,
        timestamp: start + fromMinute * MINUTE_MS + (n * MINUTE_MS) / rate,
        value: `{"k":"${n % 5}"}`,
      }))
      await kafka.producer().sendBatch('events', records)
    }
  }
  await sql.execute(`create stream events (k string, v int) with (kafka_topic = 'events', partitions = 4, format = 'json');
    create stream rekeyed as select * from events partition by k;
    create table counts as select k, count(*) as n from rekeyed window tumbling (size 1 hour, grace period 1 minute) group by k`)
  await produce(0)
  await sql.caughtUp()
  await first.close()
  await produce(300)
  const restarted = clientOf(await another(), 'admin')
  await restarted.caughtUp()
  expect(await rowsOf(restarted, 'select sum(n) as total from counts')).toEqual([{ TOTAL: 6000 }])
}, 180_000)

it('warns in the response if a join depends on the timing of another query', async () => {
  const { sql } = await setUp()
  await sql.execute(ORDERS + SALES)
  const join = 'as select o.region, s.total from orders o join sales s on o.region = s.region'
  const [byDefault] = await sql.execute(`create stream plain ${join}`)
  expect(byDefault!.warnings).toEqual([{ message: expect.stringContaining('joins the current rows') as string }])
  const responses = await sql.execute(
    `set 'ottla.table.join' = 'temporal'; create stream dated ${join}; set 'ottla.table.join' = 'current'; create stream latest ${join}`,
  )
  expect(responses.map(({ warnings }) => warnings)).toEqual([
    [{ message: expect.stringContaining('history of SALES') as string }],
    [],
  ])
  await sql.execute(`create stream configured ${join}`, { properties: { 'ottla.table.join': 'current' } })
  // A replacement inherits the setting.
  const [replaced] = await sql.execute(`create or replace stream configured ${join} where s.total > 0`)
  expect(replaced!.warnings).toEqual([])
}, 60_000)
