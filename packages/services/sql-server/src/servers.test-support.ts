import { startSql } from '@ottla/host/services'
import { openForTest, type ServiceCluster, startCluster } from '@ottla/host/test-support'
import { type CallOptions, type QueryInfo, type Row, SqlClient } from '@ottla/sql/client'
import type { StartKafkaOptions } from '@ottla/testing'

export const ORDERS = `create stream orders (id int key, region string, total int)
  with (kafka_topic = 'orders', partitions = 4, value_format = 'json');`
export const SALES = 'create table sales as select region, sum(total) as total from orders group by region;'
export const SKIP = "set 'ottla.on.bad.record' = 'skip';"
export const SKIPPING = { properties: { 'ottla.on.bad.record': 'skip' } }
export const SOON = { timeout: 30_000 }

export { SECURED } from '@ottla/host/test-support'

type Served = Awaited<ReturnType<typeof startSql>>

export interface Setup extends ServiceCluster {
  readonly sql: SqlClient
  readonly first: Served
  readonly another: () => Promise<Served>
}

export async function setUp(
  options: StartKafkaOptions = {},
  more: Partial<Parameters<typeof startSql>[0]> = {},
): Promise<Setup> {
  const started = await startCluster({ registry: true, ...options })
  const another = (): Promise<Served> => openForTest(startSql({ ...started.serviceOptions, ...more }))
  const first = await another()
  const isSecured = started.serviceOptions.cluster.sasl !== undefined
  return { ...started, first, another, sql: isSecured ? clientOf(first, 'admin') : new SqlClient(first) }
}

export function clientOf({ url }: { readonly url: string }, name: string, password = 'secret'): SqlClient {
  return new SqlClient({ url: url.replace('//', `//${name}:${password}@`) })
}

export async function rowsOf(sql: SqlClient, select: string, options?: CallOptions): Promise<Row[]> {
  const rows: Row[] = []
  for await (const event of sql.query(select, options)) {
    if (event.type === 'rows') rows.push(...event.rows)
  }
  return rows
}

export async function queriesOf(sql: SqlClient): Promise<readonly QueryInfo[]> {
  const [entity] = await sql.execute('show queries')
  return entity?.['@type'] === 'queries' ? entity.queries : []
}

export function post(url: string, body: unknown, accept = '*/*'): Promise<Response> {
  return fetch(url, { method: 'POST', headers: { accept }, body: JSON.stringify(body) })
}

/** One order for each region, with the totals 1, 2, 3 and so on. */
export function inserts(...regions: string[]): string {
  return regions.map((region, at) => `insert into orders values (${at}, '${region}', ${at + 1});`).join('\n')
}
