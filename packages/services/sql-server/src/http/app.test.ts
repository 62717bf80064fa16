import { SqlClient } from '@ottla/sql/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { inserts, ORDERS, post, queriesOf, rowsOf, SALES, setUp } from '../servers.test-support.ts'

it('runs statements, and responds in the shapes of ksqlDB', async () => {
  await using cluster = await startKafka({ sql: true })
  const url = cluster.sqlUrl
  const sql = new SqlClient({ url, clusterId: cluster.clusterId })
  expect(await sql.info()).toMatchObject({ kafkaClusterId: cluster.clusterId, serverStatus: 'RUNNING' })
  expect(await (await fetch(`${url}/healthcheck`)).json()).toMatchObject({ isHealthy: true })
  expect(await sql.execute(ORDERS + SALES + inserts('EU', 'US', 'EU'))).toMatchObject([
    { '@type': 'currentStatus', commandId: 'stream/`ORDERS`/create', commandStatus: { message: 'Stream created' } },
    { statementText: SALES, commandStatus: { status: 'SUCCESS', queryId: 'CTAS_SALES_1' } },
  ])
  expect(await (await fetch(`${url}/status/stream/ORDERS/create`)).json()).toMatchObject({ status: 'SUCCESS' })
  expect(await queriesOf(sql)).toMatchObject([
    {
      id: 'CTAS_SALES_1',
      state: 'RUNNING',
      sinks: ['SALES'],
      applicationId: expect.stringMatching(/^sql-SALES-/) as string,
    },
  ])
  const text = { name: 'text', type: 'STRING', description: '', isVariadic: false }
  expect(await sql.execute('describe function upper')).toMatchObject([
    {
      '@type': 'describe_function',
      name: 'UPPER',
      type: 'SCALAR',
      functions: [{ arguments: [text], returnType: 'STRING' }],
      rows: expect.arrayContaining([{ property: 'signature', value: 'upper(text STRING) -> STRING' }]) as unknown,
    },
  ])
  await expect(sql.execute('describe function constructor')).rejects.toThrow('function constructor does not exist')
  expect(await sql.execute('show streams; describe sales; explain CTAS_SALES_1')).toMatchObject([
    { streams: [{ type: 'STREAM', name: 'ORDERS', topic: 'orders', valueFormat: 'JSON' }] },
    { sourceDescription: { fields: [{ name: 'REGION', type: 'KEY' }, { schema: { type: 'BIGINT' } }] } },
    { queryDescription: { sources: ['ORDERS'], state: 'RUNNING' } },
  ])
  await sql.caughtUp()
  expect(await rowsOf(sql, "select * from sales where region = 'EU'")).toEqual([{ REGION: 'EU', TOTAL: 4 }])
})

it('fails instead of omitting a field that the header of a response lacks', async () => {
  const { sql, kafka } = await setUp({ topics: [{ name: 'events', partitions: 1 }] })
  const values = ['{"a":1,"old":2}', ...Array.from({ length: 50 }, () => '{"a":1}')]
  await kafka.producer().sendBatch(
    'events',
    values.map((value) => ({ value })),
  )
  const textOf = async (select: string): Promise<string> =>
    (await post(`${sql.url}/query-stream`, { sql: select })).text()
  expect(await textOf('select * from events;')).toContain('[1,2]')
  expect(await textOf('select * from events limit 5;')).toContain('not among the inferred columns')
})

it('has the formats of both APIs for queries', async () => {
  const { sql } = await setUp()
  await sql.execute(ORDERS + inserts('EU'))
  const select = "select id, from_unixtime(0) as t, to_bytes('a', 'utf8') as b from orders emit changes limit 1;"
  const row = [0, '1970-01-01T00:00:00.000', 'YQ==']
  const queryId = expect.any(String) as string
  const header = { queryId, columnNames: ['ID', 'T', 'B'], columnTypes: ['INTEGER', 'TIMESTAMP', 'BYTES'] }
  const lines = (await (await post(`${sql.url}/query-stream`, { sql: select })).text()).trim().split('\n')
  expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual([header, row])
  expect(await (await post(`${sql.url}/query-stream`, { sql: select }, 'application/json')).json()).toEqual([
    header,
    row,
  ])
  expect(await (await post(`${sql.url}/query`, { ksql: select })).json()).toEqual([
    { header: { queryId, schema: '`ID` INTEGER, `T` TIMESTAMP, `B` BYTES' } },
    { row: { columns: row } },
    { finalMessage: 'Limit Reached' },
  ])
})

it('sends a table again when it changes, until /close-query', async () => {
  const { sql } = await setUp()
  await sql.execute(ORDERS + inserts('EU'))
  const events = sql.query('select region, count(*) as n from orders group by region order by n desc emit changes')
  const next = async (): Promise<unknown> => (await events.next()).value as unknown
  const { queryId } = (await next()) as { queryId: string }
  expect(await next()).toEqual({ type: 'table', part: 'first', total: 1, rows: [{ REGION: 'EU', N: 1 }] })
  expect(await next()).toMatchObject({ type: 'caught up', records: 1 })
  await sql.execute(inserts('EU'))
  expect(await next()).toEqual({ type: 'table', part: 'first', total: 1, rows: [{ REGION: 'EU', N: 2 }] })
  expect((await post(`${sql.url}/close-query`, { queryId })).status).toBe(200)
  expect(await next()).toBeUndefined()
})

it('has the error codes of ksqlDB, and refuses a statement for another cluster', async () => {
  const { sql, kafka } = await setUp()
  const other = new SqlClient({ url: sql.url, clusterId: 'another' })
  await expect(other.execute(ORDERS)).rejects.toMatchObject({ code: 40_900 })
  await expect(sql.execute('select * from orders')).rejects.toMatchObject({ code: 40_002 })
  await expect(rowsOf(sql, 'select * from missing')).rejects.toMatchObject({ code: 40_001 })
  await expect(sql.execute('show streams', { properties: { unknown: '1' } })).rejects.toThrow('not supported')
  await expect(sql.execute(' '.repeat(1024 * 1024))).rejects.toMatchObject({ code: 41_300 })
  // Only the first command creates the topic.
  expect((await kafka.admin().topics.list()).map(({ name }) => name)).not.toContain('_sql-commands')
  const response = await post(`${sql.url}/ksql`, { ksql: ORDERS + ORDERS })
  expect([response.status, await response.json()]).toMatchObject([
    400,
    { '@type': 'statement_error', error_code: 40_001, entities: [{ '@type': 'currentStatus' }] },
  ])
})

it('acknowledges each row of /inserts-stream, up to the first wrong one', async () => {
  const { sql } = await setUp()
  await sql.execute(ORDERS)
  const send = (...lines: object[]): Promise<Response> =>
    fetch(`${sql.url}/inserts-stream`, { method: 'POST', body: lines.map((one) => JSON.stringify(one)).join('\n') })
  const acks = await (await send({ target: 'orders' }, { id: 1, total: 5 }, { totl: 1 }, { id: 3 })).text()
  expect(acks.split('\n', 3)).toEqual([
    '{"status":"ok","seq":0}',
    expect.stringContaining('{"status":"error","seq":1,"error_code":40001,"message":"unknown column `totl`'),
    '',
  ])
  expect(await rowsOf(sql, 'select * from orders')).toEqual([{ ID: 1, REGION: null, TOTAL: 5 }])
  expect((await send({ target: 'missing' })).status).toBe(400)
})

it('replaces the variables of a request', async () => {
  const { first, sql } = await setUp()
  await sql.execute(ORDERS)
  const [region, total] = ['region', 'total'].map((name) => `\${${name}}`)
  const sessionVariables = { region: "EU'; --", Total: 7 }
  const ksql = `insert into orders values (1, '${region}', ${total});`
  expect((await post(`${first.url}/ksql`, { ksql, sessionVariables })).status).toBe(200)
  const select = `select region from orders where total = ${total};`
  for (const [path, body] of [
    ['query', { ksql: select }],
    ['query-stream', { sql: select }],
  ] as const) {
    expect(await (await post(`${first.url}/${path}`, { ...body, sessionVariables })).text()).toContain(`["EU'; --"]`)
  }
  expect((await post(`${first.url}/ksql`, { ksql, sessionVariables: { total: {} } })).status).toBe(400)
})

it('keeps the connection open after a 413, because a reset during the upload would discard the response', async () => {
  const { sql } = await setUp()
  const response = await post(`${sql.url}/ksql`, { ksql: ' '.repeat(2 * 1024 * 1024) })
  expect([response.status, response.headers.get('connection')]).toEqual([413, 'keep-alive'])
  await response.text()
  for (const _ of [1, 2, 3]) await sql.execute('show streams')
})

it('accepts empty Basic credentials, which clients send when none are configured', async () => {
  const { sql } = await setUp()
  const anonymous = new SqlClient({ url: sql.url, authorization: `Basic ${btoa(':')}` })
  expect(await anonymous.execute('show tables')).toMatchObject([{ tables: [] }])
})

it('lists the variables as of each statement, within the limit for substitutions', async () => {
  const { sql } = await setUp()
  expect(await sql.execute("define a = '1'; show variables; undefine a; show variables")).toMatchObject([
    { '@type': 'variables', variables: [{ name: 'A', value: '1' }] },
    { variables: [] },
  ])
  const script = `define a = '${'x'.repeat(50_000)}'; ${'show variables;'.repeat(100)}`
  await expect(sql.execute(script)).rejects.toThrow('at most')
})

it('warns about a setting that cannot change a result, and runs the statement', async () => {
  const { sql } = await setUp()
  await sql.execute(ORDERS + inserts('EU'))
  const properties = { 'ksql.query.pull.table.scan.enabled': 'false', 'processing.guarantee': 'at_least_once' }
  const [first, second] = await sql.execute("show tables; set 'num.stream.threads' = '4'; show tables", { properties })
  expect([first!.warnings.length, second!.warnings.length]).toEqual([2, 1])
  expect(second!.warnings[0]!.message).toContain("'num.stream.threads' has no effect")
  const body = { sql: 'select id from orders;', properties }
  expect(await (await post(`${sql.url}/query-stream`, body, 'application/json')).json()).toContainEqual([0])
})
