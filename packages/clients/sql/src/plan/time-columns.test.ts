import { expect, it } from 'vitest'
import { parse } from '../language/statements.ts'
import { startScript } from '../script.test-support.ts'

it.each([
  ['rowtime, tcp_window_end from s', { ROWTIME: 'record' }],
  ['k, max(tcp_window_end) from s group by k', {}],
  ['rowtime / 1000 * 1000 as window_start from s', { WINDOW_START: 'window' }],
  ['* from s join t on s.k = t.k', { T_WINDOW_START: 'window' }],
])('finds the time columns of select %s', async (select, expected) => {
  const { script } = await startScript({ s: 1, t: 1 })
  await script.run(`
    create stream s (k string key, tcp_window_end int) with (kafka_topic = 's', value_format = 'json');
    create table t (k string primary key, window_start bigint) with (kafka_topic = 't', value_format = 'json')`)
  const outcome = await script.execute(parse(`select ${select}`), { exit: true })
  if (outcome.type !== 'query') throw new Error('expected a query')
  expect([...outcome.query.timeKinds].filter(([, kind]) => kind !== null)).toEqual(Object.entries(expected))
})
