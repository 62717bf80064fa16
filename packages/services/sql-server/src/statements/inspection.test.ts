import { expect, it } from 'vitest'
import { queriesOf, rowsOf, SKIP, SOON, setUp } from '../servers.test-support.ts'

it('counts the late and the skipped records of a query', async () => {
  const { sql, kafka } = await setUp()
  await sql.execute(`
    create stream events (k string, ts bigint) with (kafka_topic = 'events', partitions = 1, format = 'json', timestamp = 'ts');
    ${SKIP}
    create table counts as select k, count(*) from events window hopping (size 2 days, advance by 1 day, grace period 1 hour) group by k`)
  const values = [
    '{"k":"a","ts":9000000000}',
    '{"k":"a","ts":9000000000}',
    '{"k":"a","ts":1000000000}',
    'not JSON',
    '{',
  ]
  await kafka.producer().sendBatch(
    'events',
    values.map((value) => ({ value })),
  )
  await expect.poll(() => queriesOf(sql), SOON).toMatchObject([{ lateRecords: 1, skippedRecords: 2, lag: 0 }])
})

it('counts unmatched and rounded records and failed expressions', async () => {
  const { sql, kafka } = await setUp()
  await sql.execute(`
    create stream events (k string, n int) with (kafka_topic = 'events', partitions = 1, format = 'json');
    create table names (id string primary key, name string) with (kafka_topic = 'names', partitions = 1, format = 'json');
    insert into names values ('a', 'Ada');
    set 'ottla.on.inexact.value' = 'round'; set 'ottla.on.failed.expression' = 'null';
    create stream named as select k, n * 2 from events join names on k = id`)
  const events = [{ k: 'a', n: 0.5 }, { k: 'a', n: 1.5 }, { k: 'a', n: 2e9 }, { k: 'b' }, { k: 'c' }, { k: null }]
  await kafka.producer().sendBatch(
    'events',
    events.map((event) => ({ value: JSON.stringify(event) })),
  )
  await sql.caughtUp()
  expect(await queriesOf(sql)).toMatchObject([{ unmatchedRecords: 3, roundedRecords: 2, failedExpressions: 1 }])
  expect(await (await fetch(`${sql.url}/metrics`)).text()).toMatch(/unmatched_records_total\S+ 3/)
})

it('stops a query at a bad record, until it is resumed with the setting that skips it', async () => {
  const { sql, kafka } = await setUp()
  await sql.execute(`create stream events (n int) with (kafka_topic = 'events', partitions = 1, format = 'json');
    create stream copy as select * from events`)
  await kafka.producer().sendBatch('events', [{ value: '{"n":1}' }, { value: '{' }, { value: '{"n":2}' }])
  const error = expect.stringMatching(/offset 1.*'ottla.on.bad.record' = 'skip'/) as string
  await expect.poll(() => queriesOf(sql), SOON).toMatchObject([{ state: 'ERROR', error }])
  await sql.execute(`${SKIP} resume all`)
  await expect.poll(() => queriesOf(sql), SOON).toMatchObject([{ state: 'RUNNING', skippedRecords: 1, lag: 0 }])
  expect(await rowsOf(sql, 'select * from copy')).toEqual([{ N: 1 }, { N: 2 }])
})

it('refuses to read the incomplete results of a stopped query, unless it is paused', async () => {
  const { sql, kafka } = await setUp()
  await sql.execute(`create stream events (n int) with (kafka_topic = 'events', partitions = 1, format = 'json');
    create stream copy as select * from events;
    create table totals as select n, count(*) as c from copy group by n`)
  await kafka.producer().send('events', { value: '{"n":1}' })
  await sql.caughtUp()
  await kafka.producer().sendBatch('events', [{ value: '{' }, { value: '{"n":1}' }])
  await expect.poll(() => queriesOf(sql), SOON).toMatchObject([{ state: 'ERROR' }, { state: 'RUNNING' }])
  for (const select of ['select * from copy', 'select * from totals', 'select * from totals where n = 1']) {
    await expect(rowsOf(sql, select)).rejects.toThrow('is incomplete, because a query that it depends on has stopped')
  }
  await sql.execute('pause all')
  await expect.poll(() => rowsOf(sql, 'select * from totals'), SOON).toEqual([{ N: 1, C: 1 }])
})

it('reports a missing topic in terms of SQL', async () => {
  const { sql } = await setUp()
  for (const statement of ['describe nope', 'explain select * from nope', 'create stream s as select * from nope']) {
    await expect(sql.execute(statement)).rejects.toThrow('topic "nope" does not exist. "show topics"')
  }
})
