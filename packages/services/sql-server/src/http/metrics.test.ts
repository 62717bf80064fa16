import { basic } from '@ottla/host/test-support'
import { expect, it } from 'vitest'
import { inserts, ORDERS, SECURED, SKIP, SOON, setUp } from '../servers.test-support.ts'

it('exports the losses, lag and state of each query to users who may describe the cluster', async () => {
  const { sql, kafka } = await setUp({ config: SECURED })
  const scrape = (headers = {}): Promise<Response> => fetch(`${sql.url}/metrics`, { headers })
  const text = async (): Promise<string> => await (await scrape(basic('admin'))).text()
  const orderAt = (time: number): string => `insert into orders (rowtime, id, region) values (${time}, 1, 'EU');`
  await sql.execute(`${ORDERS.replace('= 4', '= 1')} ${orderAt(5000)} ${SKIP} set 'ottla.on.late.record' = 'skip';
    create table n as select region, count(*) from orders window tumbling (1 second) group by region emit final`)
  await sql.caughtUp()
  await sql.execute(orderAt(1))
  await kafka.producer().sendBatch('orders', [{ value: '{' }, { value: '}' }])
  await sql.caughtUp()
  await expect.poll(text, SOON).toContain('ottla_sql_query_lag_records{query="CTAS_N_1"} 0')
  await sql.execute(`pause all; ${inserts('a', 'b', 'c')}`)
  expect((await text()).split('\n')).toEqual(
    expect.arrayContaining([
      'ottla_sql_query_late_records_total{query="CTAS_N_1"} 1',
      'ottla_sql_query_skipped_records_total{query="CTAS_N_1"} 2',
      'ottla_sql_query_lag_records{query="CTAS_N_1"} 3',
      'ottla_sql_query_state{query="CTAS_N_1",state="PAUSED"} 1',
    ]),
  )
  expect([(await scrape()).status, (await scrape(basic('bob'))).status]).toEqual([401, 403])
  await sql.execute('terminate all')
  expect(await text()).toBe('')
}, 60_000)

it('reports no lag for a query whose unread records were deleted', async () => {
  const { sql, kafka } = await setUp()
  const text = async (): Promise<string> => await (await fetch(`${sql.url}/metrics`)).text()
  await sql.execute(`${ORDERS.replace('= 4', '= 1')} ${inserts('a')} create stream copy as select * from orders`)
  await sql.caughtUp()
  await sql.execute(`pause all; ${inserts('b', 'c', 'd')}`)
  expect(await text()).toContain('ottla_sql_query_lag_records{')
  await kafka.admin().topics.deleteRecords([{ topic: 'orders', partition: 0, offset: 4 }])
  expect(await text()).not.toContain('ottla_sql_query_lag_records{')
}, 60_000)
