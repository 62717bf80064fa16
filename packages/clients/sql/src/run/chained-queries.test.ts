import { assert, expect, it, vi } from 'vitest'
import { parse } from '../language/statements.ts'
import { recordsOf, startScript } from '../script.test-support.ts'

const MINUTES = 600
const PARTITIONS = 4
const HOURLY = 'select k, count(*) as n from rekeyed window tumbling (size 1 hour, grace period 1 minute) group by k'

/** Each partition is in order. They have 1 to 4 events per minute, so a backlog is read at different speeds. */
async function setUp() {
  const { kafka, script, clock } = await startScript({ events: PARTITIONS, lookups: 1 })
  await script.run(`set 'ottla.idle.timeout.ms' = '1000';
    create stream events (k string, ts bigint) with (kafka_topic = 'events', format = 'json');
    create stream lookups (k string) with (kafka_topic = 'lookups', format = 'json')`)
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const times = Array.from({ length: MINUTES * (partition + 1) }, (_, index) => (index * 60_000) / (partition + 1))
    await kafka.producer().sendBatch(
      'events',
      times.map((ts) => ({ partition, timestamp: ts, value: JSON.stringify({ k: 'a', ts }) })),
    )
  }
  await kafka.producer().send('lookups', { value: '{"k":"a"}' })
  const valuesOf = async (topic: string) => (await recordsOf(kafka, topic)).map(({ value }) => String(value))
  return { kafka, script, clock, valuesOf }
}

it.each(['', "with (timestamp = 'ts')"])(
  'drops nothing that an upstream query has interleaved %s',
  async (properties) => {
    const { script, valuesOf } = await setUp()
    await script.run(`create stream rekeyed ${properties} as select * from events partition by k;
    create table counts as ${HOURLY} emit final`)
    expect(await valuesOf('COUNTS')).toEqual(Array.from({ length: 9 }, () => '{"N":600}'))
    expect(await script.run(HOURLY)).toEqual(Array.from({ length: 10 }, () => ({ K: 'a', N: 600 })))
    expect(script.problems).toEqual([])
  },
  60_000,
)

it('waits for all queries that fill the table of a join', async () => {
  const { script, valuesOf } = await setUp()
  await script.run(`create stream copied as select * from events;
    create table counts as select k, count(*) as n from copied group by k;
    set 'ottla.table.join' = 'temporal';
    create stream found as select l.k, n from lookups l left join counts c on l.k = c.k`)
  expect(await valuesOf('FOUND')).toEqual([`{"N":${10 * MINUTES}}`])
}, 60_000)

it('stops waiting for a query that is terminated', async () => {
  const { kafka, script, clock, valuesOf } = await setUp()
  await script.run(`create table counts as select k, count(*) as n from lookups group by k;
    create stream found as select l.k, n from lookups l join counts c on l.k = c.k`)
  const [writer] = script.running.values()
  await writer!.close()
  await kafka.producer().send('lookups', { value: '{"k":"a"}' })
  await clock.drive(vi.waitFor(() => expect(script.problems).toContainEqual(expect.stringContaining('waiting for'))))
  expect(await valuesOf('FOUND')).toHaveLength(1)
  await script.run(`terminate ${writer!.query.id}`)
  expect(await valuesOf('FOUND')).toHaveLength(2)
}, 60_000)

it('does not wait for a table that depends on its own results', async () => {
  const { script, valuesOf } = await setUp()
  await script.run(`create stream seen (k string key, n bigint) with (kafka_topic = 'seen', format = 'json', partitions = 1);
    create table counts as select k, count(*) as n from seen group by k;
    insert into seen select l.k as k, n from lookups l left join counts c on l.k = c.k`)
  expect(await valuesOf('seen')).toEqual(['{"N":null}'])
}, 60_000)

const MERGED = `set 'ottla.idle.timeout.ms' = '300000';
  create stream rekeyed (k string, ts bigint) with (kafka_topic = 'merged', format = 'json', partitions = 1)`

it('drops nothing from a writer that starts after its readers', async () => {
  const { script } = await setUp()
  await script.run(`${MERGED}; create table counts as ${HOURLY}`)
  const push = await script.execute(parse(`${HOURLY} emit changes`))
  assert(push.type === 'query')
  const stop = new AbortController()
  const caughtUp = async (): Promise<void> => {
    await script.run('insert into rekeyed select * from events')
  }
  const running = push.query.run({ add: async () => {}, caughtUp }, stop.signal)
  const expected = Array.from({ length: 10 }, () => ({ K: 'a', N: 600 }))
  await expect.poll(() => script.run('select k, n from counts'), { timeout: 20_000 }).toEqual(expected)
  await expect.poll(() => push.query.table!.rows(), { timeout: 20_000 }).toEqual(expected)
  stop.abort()
  await running
}, 60_000)

it('merges the backlogs of single partitions that are inserted one after the other', async () => {
  const { kafka, script } = await startScript({ events: 1 })
  const hours = [0, 1, 2].map((hour) => ({ timestamp: hour * 3_600_000, value: '{"k":"a","ts":0}' }))
  await kafka.producer().sendBatch('events', hours)
  await script.run(`create stream events (k string, ts bigint) with (kafka_topic = 'events', format = 'json');
    ${MERGED}; insert into rekeyed select * from events; create table counts as ${HOURLY}`)
  await script.run('insert into rekeyed select * from events where ts = 0')
  expect(await script.run('select n from counts')).toEqual([{ N: 2 }, { N: 2 }, { N: 2 }])
}, 60_000)

it.each([
  ['select k, count(*) as n from events group by k', '', 1],
  ['select a.k as k, b.n as n from prices a join rates b on a.k = b.k', '', 1],
  ['select k, count(*) as n from events group by k', "set 'ottla.table.join' = 'current';", 0],
  ['select k, count(*) as n from lookups group by k', '', 0],
  ['select k, latest_by_offset(n) as n from keyed group by k', '', 0],
  ['select * from prices', '', 0],
])(
  'warns only if the history of a joined table depends on timing: %s %s',
  async (select, setting, warnings) => {
    const { script } = await startScript({ events: PARTITIONS, lookups: 1, rates: 1 })
    await script.run(`create stream events (k string) with (kafka_topic = 'events', format = 'json');
    create stream lookups (k string) with (kafka_topic = 'lookups', format = 'json');
    create stream keyed (k string key, n int) with (kafka_topic = 'events', value_format = 'json');
    create table prices (k string primary key, n int) with (kafka_topic = 'events', format = 'json');
    create table rates (k string primary key, n int) with (kafka_topic = 'rates', format = 'json');
    create table derived as ${select}; ${setting}`)
    const join = 'select l.k, n from lookups l join derived d on l.k = d.k emit changes'
    await script.run(`create stream found as ${join}; ${join}`)
    expect(script.problems.filter((problem) => problem.includes('history of DERIVED'))).toHaveLength(2 * warnings)
  },
  60_000,
)

it.each([
  ['merged streams', 'create stream mixed as select * from a; insert into mixed select * from b', 'derived'],
  [
    'joined streams',
    'create stream mixed as select a.k as k, b.v as v from a join b within 1 hour on a.k = b.k',
    'derived',
  ],
  ['a table that is read by its topic name', 'create stream mixed with (partitions = 2) as select * from a', 'totals'],
])('joins the current rows by default if a table derives from %s', { timeout: 60_000 }, async (_name, mixed, table) => {
  const { script } = await startScript({ a: 1, b: 1 })
  await script.run(`create stream a (k string, v int) with (kafka_topic = 'a', format = 'json');
    create stream b (k string, v int) with (kafka_topic = 'b', format = 'json'); ${mixed};
    create table derived with (kafka_topic = 'totals') as select k, sum(v) as n from mixed group by k`)
  await script.run(`create stream found as select a.v, d.n from a join ${table} d on a.v = d.n`)
  expect(script.catalog.ownerOf('FOUND')!.joinsCurrentRows).toBe(true)
  expect(script.problems).toEqual([expect.stringContaining("set 'ottla.table.join'")])
})

it('drops nothing that a terminated query has interleaved', async () => {
  const { script, valuesOf } = await setUp()
  await script.run('create stream rekeyed as select * from events partition by k')
  await script.run(`terminate all; create table counts as ${HOURLY} emit final`)
  expect(await valuesOf('COUNTS')).toEqual(Array.from({ length: 9 }, () => '{"N":600}'))
}, 60_000)
