import { Kafka, type KafkaOptions } from '@ottla/client'
import { startSql } from '@ottla/host/services'
import { type CallOptions, type QueryInfo, type Row, SqlClient } from '@ottla/sql/client'
import { type RunningKafka, type StartKafkaOptions, startKafka } from '@ottla/testing'
import { onTestFinished } from 'vitest'

export const ORDERS = `create stream orders (id int key, region string, total int)
  with (kafka_topic = 'orders', partitions = 4, value_format = 'json');`
export const SALES = 'create table sales as select region, sum(total) as total from orders group by region;'
export const SOON = { timeout: 30_000 }

export const SECURED: NonNullable<StartKafkaOptions['config']> = {
  listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config':
    'org.apache.kafka.common.security.plain.PlainLoginModule required user_admin="secret" user_bob="secret";',
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin',
}

type Served = Awaited<ReturnType<typeof startSql>>

export interface Setup {
  readonly cluster: RunningKafka
  /** They may do everything. */
  readonly kafka: Kafka
  readonly sql: SqlClient
  readonly first: Served
  readonly another: () => Promise<Served>
}

export async function setUp(
  options: StartKafkaOptions = {},
  more: Partial<Parameters<typeof startSql>[0]> = {},
): Promise<Setup> {
  const cluster = await startKafka({ registry: true, ...options })
  onTestFinished(() => cluster.stop())
  const isSecured = options.config === SECURED
  const client: KafkaOptions = {
    brokers: cluster.brokers,
    logger: 'error',
    ...(isSecured && { sasl: { mechanism: 'plain', username: 'admin', password: 'secret' } }),
  }
  const kafka = new Kafka(client)
  onTestFinished(() => kafka.close())
  const another = async (): Promise<Served> => {
    const served = await startSql({
      host: '127.0.0.1',
      port: 0,
      cluster: client,
      registry: cluster.registryUrl,
      ...more,
    })
    onTestFinished(() => served.close())
    await served.open()
    return served
  }
  const first = await another()
  return { cluster, kafka, first, another, sql: isSecured ? clientOf(first, 'admin') : new SqlClient(first) }
}

export function clientOf({ url }: { readonly url: string }, name: string, password = 'secret'): SqlClient {
  return new SqlClient({ url: url.replace('//', `//${name}:${password}@`) })
}

export async function rowsOf(sql: SqlClient, select: string, options?: CallOptions): Promise<Row[]> {
  const rows: Row[] = []
  for await (const event of sql.query(select, options)) if (event.type === 'rows') rows.push(...event.rows)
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
