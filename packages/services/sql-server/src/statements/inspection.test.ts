import { expect, it } from 'vitest'
import { queriesOf, SOON, setUp } from '../servers.test-support.ts'

it('counts the late and the skipped records of a query', async () => {
  const { sql, kafka } = await setUp()
  await sql.execute(`
    create stream events (k string, ts bigint) with (kafka_topic = 'events', partitions = 1, format = 'json', timestamp = 'ts');
    create table counts as select k, count(*) from events window hopping (size 2 days, advance by 1 day) group by k`)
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

it('reports a missing topic in terms of SQL', async () => {
  const { sql } = await setUp()
  for (const statement of ['describe nope', 'explain select * from nope', 'create stream s as select * from nope']) {
    await expect(sql.execute(statement)).rejects.toThrow('topic "nope" does not exist. "show topics"')
  }
})
