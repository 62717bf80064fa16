import { expect, it } from 'vitest'
import { parse } from '../language/statements.ts'
import type { JsonObject } from '../plan/row.ts'
import { recordsOf, startScript } from '../script.test-support.ts'

const DAY_MS = 86_400_000
const daily = (grace = ''): string =>
  `select k, count(*) as n from events window tumbling (size 1 day${grace}) group by k`

async function setUp() {
  const { kafka, script, clock } = await startScript({ events: 3, names: 1 })
  await script.run(
    "create stream events (k string, ts bigint) with (kafka_topic = 'events', format = 'json', timestamp = 'ts')",
  )
  const send = (partition: number, ...days: number[]) =>
    kafka.producer().sendBatch(
      'events',
      days.map((day) => ({ partition, value: JSON.stringify({ k: 'a', ts: day * DAY_MS }) })),
    )
  const valuesOf = async (topic: string): Promise<string[]> =>
    (await recordsOf(kafka, topic)).map(({ value }) => String(value))
  return { kafka, script, clock, send, valuesOf }
}

it('counts a bounded input in any order, unless the query sets a grace period', async () => {
  const { script, send } = await setUp()
  await send(0, 9, 9, 8, 7, 6)
  expect(await script.run(daily())).toHaveLength(4)
  expect(script.problems).toEqual([])
  expect(await script.run(daily(', grace period 1 day'))).toHaveLength(2)
  expect(script.problems).toEqual(
    Array.from({ length: 2 }, () => 'skipped a late record, because its window is closed'),
  )
})

it("judges lateness by a record's own partition, and reports it", async () => {
  const { script, send, valuesOf } = await setUp()
  await send(0, 9, 9, 1)
  await script.run(`create table counts as ${daily(', grace period 0 seconds')}`)
  await send(1, 1, 2)
  await script.caughtUp()
  expect(await valuesOf('COUNTS')).toEqual(['{"N":1}', '{"N":2}', '{"N":1}', '{"N":1}'])
  expect(script.problems).toHaveLength(1)
})

it('emits final results past idle partitions, without a default grace period', async () => {
  const { script, send, valuesOf } = await setUp()
  const hourly = `${daily().replace('day', 'hour')} emit final`
  await send(0, 1, 1, 1.25)
  await script.run(`set 'ottla.idle.timeout.ms' = '300'; create table counts as ${hourly}`)
  expect(await valuesOf('COUNTS')).toEqual(['{"N":2}'])

  const outcome = await script.execute(parse(`${hourly} limit 1`))
  const rows: JsonObject[] = []
  const view = { add: async (added: readonly JsonObject[]) => void rows.push(...added), caughtUp: async () => {} }
  if (outcome.type === 'query') await outcome.query.run(view, new AbortController().signal)
  expect(rows).toEqual([{ K: 'a', N: 2 }])
})

it('joins old events with reference data that was loaded later', async () => {
  const { kafka, script, send, valuesOf } = await setUp()
  await send(0, 1)
  await kafka.producer().send('names', { key: 'a', value: '{"name":"Ada"}' })
  await script.run(`create table names (id string primary key, name string) with (kafka_topic = 'names', value_format = 'json');
    create stream named as select k, name from events join names on k = id`)
  expect(await valuesOf('NAMED')).toEqual(['{"NAME":"Ada"}'])
})

it('gives a batch outer join no provisional rows', async () => {
  const { script, send } = await setUp()
  await send(0, 1)
  expect(
    await script.run('select a.ts, b.ts from events a full join events b within 1 hour on a.k = b.k'),
  ).toHaveLength(1)
})

it('joins the current rows on request, after loading the table', async () => {
  const { kafka, script, send, valuesOf } = await setUp()
  await send(0, 2)
  await kafka.producer().send('names', { key: 'a', value: '{"name":"old"}', timestamp: DAY_MS })
  await kafka.producer().send('names', { key: 'a', value: '{"name":"new"}' })
  const select = 'select k, name from events join names on k = id emit changes'
  await script.run(
    "create table names (id string primary key, name string) with (kafka_topic = 'names', value_format = 'json')",
  )
  expect(await script.run(select)).toMatchObject([{ NAME: 'old' }])
  expect(
    await script.run(`set 'ottla.table.join' = 'current'; create stream named as ${select}; ${select}`),
  ).toMatchObject([{ NAME: 'new' }])
  expect(await valuesOf('NAMED')).toEqual(['{"NAME":"new"}'])
})

it('gives an idle stream time to resume before the versions of its table expire', async () => {
  const { kafka, script, clock, send, valuesOf } = await setUp()
  await script.run(`set 'ottla.idle.timeout.ms' = '30000';
    create table names (id string primary key, name string, since bigint) with (kafka_topic = 'names', value_format = 'json', timestamp = 'since');
    create stream named as select k, name from events join names on k = id`)
  await clock.runFor(35_000)
  const rename = (day: number) =>
    kafka.producer().send('names', { key: 'a', value: JSON.stringify({ name: `${day}`, since: day * DAY_MS }) })
  for (const day of [1, 2, 3]) await rename(day)
  await clock.runFor(5000)
  await rename(4)
  await send(0, 1)
  await script.caughtUp()
  expect(await valuesOf('NAMED')).toEqual(['{"NAME":"1"}'])
})

it('commits a watermark that closes a window without emitting a row', async () => {
  const { script, send, valuesOf } = await setUp()
  await send(0, 1, 5)
  await script.run(
    `set 'ottla.idle.timeout.ms' = '1000'; create table counts as ${daily()} having count(*) > 1 emit final`,
  )
  expect(await valuesOf('COUNTS')).toEqual([])
})

it('does not let one wrong timestamp in a backlog make later records late', async () => {
  const { script, send } = await setUp()
  await send(0, 1, 1, 9000, 1, 2, 2)
  const expected = [{ N: 3 }, { N: 2 }, { N: 1 }]
  expect(
    await script.run(
      `create table counts as ${daily(', grace period 1 hour')}; select n from counts order by windowstart`,
    ),
  ).toEqual(expected)
  expect(await script.run(`${daily(', grace period 1 hour')} order by windowstart`)).toMatchObject(expected)
  expect(script.problems).toEqual([])
})

it('passes a record from the future through a filter, and skips it in a window on request', async () => {
  const { script, send, valuesOf } = await setUp()
  await script.run("set 'ottla.on.bad.record' = 'skip'")
  await send(0, 1, 900_000, 1)
  await script.run(
    `create stream copied with (timestamp = 'ts') as select * from events; create table counts as ${daily()}`,
  )
  expect(await valuesOf('COPIED')).toHaveLength(3)
  expect(await valuesOf('COUNTS')).toEqual(['{"N":1}', '{"N":2}'])
  expect(script.problems).toEqual([expect.stringContaining('is in the future')])
})

it.each(['events', 'copied'])(
  'closes the last window of %s by the clock, but only after the backlog',
  { timeout: 60_000 },
  async (source) => {
    const { script, send, valuesOf } = await setUp()
    const final = `${daily().replace('events', source)} emit final`
    for (const partition of [0, 1]) await send(partition, ...Array.from({ length: 3000 }, () => 1))
    await script.run(`set 'ottla.max.delay.ms' = '1000'; set 'ottla.idle.timeout.ms' = '86400000';
    create stream copied as select * from events partition by k; create table counts as ${final}`)
    await expect.poll(() => valuesOf('COUNTS')).toEqual(['{"N":6000}'])

    const outcome = await script.execute(parse(`${final} limit 1`))
    const rows: JsonObject[] = []
    const view = { add: async (added: readonly JsonObject[]) => void rows.push(...added), caughtUp: async () => {} }
    if (outcome.type === 'query') await outcome.query.run(view, new AbortController().signal)
    expect(rows).toEqual([{ K: 'a', N: 6000 }])
  },
)
