import { expect, it } from 'vitest'
import { startScript } from '../script.test-support.ts'

it.each([
  ['v, -v as V from raw order by v', [1, -1]],
  ['v, -v as V from raw order by V', [2, -2]],
  ['-v as V from raw order by v', [-2]],
  ['v, -v as `v` from declared order by V', [1, -1]],
  ['v as a, -v as `a` from declared order by a', [1, -1]],
  ['v as a, -v as `a` from declared order by `A`', [1, -1]],
  ['v as a, -v as `a` from declared order by `a`', [2, -2]],
])('resolves names that differ only in case: select %s', async (select, expected) => {
  const { kafka, script } = await startScript({ raw: 1 })
  await kafka.producer().sendBatch(
    'raw',
    [1, 2].map((v) => ({ value: JSON.stringify({ v }) })),
  )
  const rows = await script.run(`
    create stream declared (v int) with (kafka_topic = 'raw', value_format = 'json');
    select ${select} limit 1`)
  expect(rows.flatMap((row) => Object.values(row))).toEqual(expected)
})
