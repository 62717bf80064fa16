import { request } from 'node:http'
import { expect, it, onTestFinished, vi } from 'vitest'
import { clientOf, inserts, ORDERS, queriesOf, rowsOf, SALES, SECURED, SOON, setUp } from './servers.test-support.ts'

const PUSH = 'select * from orders emit changes'

it('limits queries per user and in total, and frees the slot of a disconnected client', async () => {
  const { sql, first, kafka } = await setUp({ config: SECURED }, { limits: { queries: 3, queriesPerUser: 2 } })
  await kafka.admin().acls.create([{ principal: 'User:bob', operation: 'read', resource: 'topic', name: 'orders' }])
  const bob = clientOf(first, 'bob')
  await sql.execute(ORDERS)
  const running = [sql.query(PUSH), sql.query(PUSH), bob.query(PUSH)]
  for (const one of running) await one.next()
  await expect(sql.query(PUSH).next()).rejects.toThrow('user has too many running queries (2)')
  await expect(bob.query(PUSH).next()).rejects.toMatchObject({ code: 42_900 })
  for (const one of running) await one.return(null)
  await vi.waitFor(() => rowsOf(sql, 'select * from orders'), SOON)
})

it('limits the persistent queries, before it creates a topic', async () => {
  const { sql, kafka } = await setUp({}, { limits: { persistentQueries: 1 } })
  await expect(sql.execute(`${ORDERS} ${SALES} create stream copy as select * from orders`)).rejects.toThrow(
    'the limit of 1 persistent queries has been reached',
  )
  expect((await kafka.admin().topics.list()).map(({ name }) => name)).not.toContain('COPY')
})

it.each([{ queryBytes: 200_000 }, { allQueriesBytes: 200_000 }])('ends a query beyond %o', async (limits) => {
  const { sql, kafka } = await setUp({ topics: ['a', 'b'] }, { limits })
  const records = Array.from({ length: 3000 }, (_, n) => ({ value: JSON.stringify({ n, text: 'x'.repeat(100) }) }))
  const producer = kafka.producer()
  for (let at = 0; at < records.length; at += 100) await producer.sendBatch('a', records.slice(at, at + 100))
  await producer.send('b', records[0]!)
  for (const select of [
    'select n, count(*) from a group by n',
    'select * from a order by n',
    'select b.n from b join a on b.n = a.n',
  ]) {
    await expect(rowsOf(sql, select)).rejects.toThrow('memory')
  }
  expect(await rowsOf(sql, 'select n from b')).toEqual([{ n: 0 }])
})

it('counts the decompressed batch in progress, and not the batches that it has finished', async () => {
  const { sql, kafka } = await setUp(
    { topics: ['a', { name: 'b', partitions: 8 }] },
    { limits: { queryBytes: 500_000 } },
  )
  const producer = kafka.producer({ compression: 'gzip' })
  const padded = (bytes: number) => ({ value: '{"n":1}', headers: { padding: Buffer.alloc(bytes) } })
  await producer.send('a', padded(600_000))
  for (let partition = 0; partition < 8; partition++) await producer.send('b', { ...padded(200_000), partition })
  await expect(rowsOf(sql, 'select n from a')).rejects.toThrow('memory')
  expect(await rowsOf(sql, 'select n from b')).toHaveLength(8)
})

it('cuts off a client that does not read', async () => {
  const { sql } = await setUp({}, { limits: { queries: 1, clientTimeoutMs: 500 } })
  await sql.execute(ORDERS + inserts('EU'))
  const large = "select explode(generate_series(1, 400)), rpad('x', 40000, 'x') from orders emit changes"
  const sent = request(`${sql.url}/query-stream`, { method: 'POST' }).on('error', () => {})
  onTestFinished(() => void sent.destroy())
  await new Promise((resolve) => sent.on('response', resolve).end(JSON.stringify({ sql: large })))
  await vi.waitFor(() => rowsOf(sql, 'select * from orders'), SOON)
})

it('serves a small query while a heavy one runs', async () => {
  const { sql, kafka } = await setUp({ topics: ['many'] })
  await sql.execute(ORDERS + inserts('EU'))
  await kafka.producer().sendBatch(
    'many',
    Array.from({ length: 20_000 }, () => ({ value: '{"n":900}' })),
  )
  const sum = 'reduce(generate_series(1, cast(n as int)), 0, (s, x) => s + array_length(generate_series(1, x)))'
  const heavy = sql.query(`select n from many where ${sum} < 0`)
  await heavy.next()
  const small = rowsOf(sql, 'select id from orders')
  expect(await Promise.race([heavy.next().catch(() => null), small])).toEqual([{ ID: 0 }])
})

it('fails only the persistent query whose state fills the memory', { tags: 'long', timeout: 60_000 }, async () => {
  const { sql } = await setUp({}, { limits: { stateBytes: 200_000 } })
  const large = "create table large as select id, max(lpad(region, 90000, 'x')) as text from orders group by id;"
  await sql.execute(ORDERS + SALES + large + inserts('a', 'b', 'c', 'd'))
  await expect
    .poll(() => queriesOf(sql), SOON)
    .toMatchObject([{ error: null }, { error: expect.stringContaining('max.state.bytes') as string }])
  await sql.execute(inserts('e'))
  await expect.poll(() => rowsOf(sql, 'select * from sales'), SOON).toHaveLength(5)
})

it('a throttled persistent query processes every record', { tags: 'long', timeout: 60_000 }, async () => {
  const { sql } = await setUp({ config: SECURED })
  const slow =
    'create table slow as select region, array_length(generate_series(1, 500000 + sum(total))) as n from orders group by region;'
  await sql.execute(ORDERS + inserts(...Array.from({ length: 30 }, (_, n) => `r${n}`)) + slow)
  await expect.poll(() => rowsOf(sql, 'select * from slow'), SOON).toHaveLength(30)
  expect(await queriesOf(sql)).toMatchObject([{ error: null, problems: [] }])
})

it('infers columns without retaining the sampled values', { tags: 'long' }, async () => {
  const { sql, kafka } = await setUp({ topics: [{ name: 'a', partitions: 4 }] })
  const producer = kafka.producer({ compression: 'zstd' })
  const value = Buffer.from(JSON.stringify({ n: 1, text: `€${'x'.repeat(3_000_000)}` }))
  for (let at = 0; at < 200; at++) await producer.send('a', { value, partition: at % 4 })
  let peakBytes = 0
  const timer = setInterval(() => (peakBytes = Math.max(peakBytes, process.memoryUsage().heapUsed)), 10)
  onTestFinished(() => clearInterval(timer))
  expect(await rowsOf(sql, 'select n from a limit 1')).toEqual([{ n: 1 }])
  expect(peakBytes).toBeLessThan(800_000_000)
})

it('refuses to infer columns from too many field names', async () => {
  const { sql, kafka } = await setUp({ topics: ['a'] })
  const producer = kafka.producer({ compression: 'zstd' })
  for (let n = 0; n < 20; n++) await producer.send('a', { value: JSON.stringify({ n, [n + 'x'.repeat(1e6)]: 1 }) })
  await expect(rowsOf(sql, 'select n from a')).rejects.toThrow('too many fields')
})
