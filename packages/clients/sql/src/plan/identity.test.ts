import { expect, it } from 'vitest'
import { startScript } from '../script.test-support.ts'

it('does not confuse similar aggregates or group keys', async () => {
  const { kafka, script } = await startScript({ t: 1 })
  await kafka.producer().send('t', { value: '{"n":3,"a":{"b":1,"B":20},"a.b":300,"o":{"p":4}}' })
  await script.run("create stream s (n int, o struct<p int>) with (kafka_topic = 't', value_format = 'json')")
  const numbers = async (query: string): Promise<number[]> => Object.values((await script.run(query))[0]!).map(Number)
  expect.soft(await numbers('select sum(n / 2), sum(n / 2.0), sum(n / 2e0) from s')).toEqual([1, 1.5, 1.5])
  expect
    .soft(await numbers('select sum(a.b) x, sum(`a.b`) y, sum(a->b) v, sum(a->B) w from t'))
    .toEqual([1, 300, 1, 20])
  expect.soft(await numbers('select a->b x, a->B y from t group by a->b, a->B')).toEqual([1, 20])
  expect.soft(await numbers('select o->P, count(*) from s group by o->p')).toEqual([4, 1])
  await expect(numbers('select n / 2e0 from s group by n / 2')).rejects.toThrow('neither grouped nor aggregated')
})
