import { expect, it } from 'vitest'
import { parse } from '../language/statements.ts'
import { startScript } from '../script.test-support.ts'

it.each([
  ['raw', '', 'latest', [5, 1]],
  ['declared', '', 'latest', [5, 1]],
  ['raw', 'order by n desc', 'first', [9, 5]],
  ['declared', 'order by n desc', 'first', [9, 5]],
])('a live view of the windows of %s with %j shows the %s rows', async (source, orderBy, part, expected) => {
  const { kafka, script } = await startScript({ raw: 1 })
  const reading = (minute: number, v: number) => ({ timestamp: minute * 60_000, value: JSON.stringify({ k: 'a', v }) })
  await kafka.producer().sendBatch('raw', [reading(3, 1), reading(1, 9), reading(2, 5)])
  await script.run("create stream declared (k string, v int) with (kafka_topic = 'raw', value_format = 'json')")
  const select = `select k, max(v) as N from ${source} window tumbling (size 1 minute) group by k ${orderBy} emit changes`
  const outcome = await script.execute(parse(select), { exit: true })
  if (outcome.type !== 'query') throw new Error('expected a query')
  await outcome.query.run({ add: async () => {}, caughtUp: async () => {} }, new AbortController().signal)
  expect(outcome.query.snapshot(2)).toMatchObject({ part, total: 3, rows: expected.map((N) => ({ N })) })
})

it('keeps a long session in a live view while it is active', async () => {
  const { kafka, script } = await startScript({ raw: 1 })
  const visits = ['long', 'brief', 'long'].map((k, at) => ({ timestamp: at * 1000, value: JSON.stringify({ k }) }))
  await kafka.producer().sendBatch('raw', visits)
  const select = 'select k, count(*) from raw window session (1 minute) group by k emit changes'
  const outcome = await script.execute(parse(select), { exit: true })
  if (outcome.type !== 'query') throw new Error('expected a query')
  await outcome.query.run({ add: async () => {}, caughtUp: async () => {} }, new AbortController().signal)
  expect(outcome.query.snapshot(1)).toMatchObject({ total: 2, rows: [{ k: 'long' }] })
})
