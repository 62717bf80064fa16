import { expect, it } from 'vitest'
import { startScript } from '../script.test-support.ts'

it.each(['1e20', '1.7e308', '5e-324', '"NaN"', '"-Infinity"'])(
  'leaves no trace of the replaced value %s',
  async (old) => {
    const { kafka, script } = await startScript({ accounts: 1 })
    const updates = [
      ['a', old],
      ['b', '5'],
      ['c', old],
      ['a', '1'],
      ['c', '0'],
    ] as const
    await kafka.producer().sendBatch(
      'accounts',
      updates.map(([key, x]) => ({ key, value: `{"g":1,"x":${x}}` })),
    )
    const rows =
      await script.run(`create table accounts (id string primary key, g int, x double) with (kafka_topic = 'accounts', value_format = 'json');
    select sum(x) as total, avg(x) as mean, sum_list(array[x, x]) as twice,
    stddev_sample(x) as deviation, correlation(x, -x) as r from accounts group by g`)
    expect(rows).toEqual([{ TOTAL: 6, MEAN: 2, TWICE: 12, DEVIATION: Math.sqrt(7), R: -1 }])
  },
)
