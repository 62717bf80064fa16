import { describe, expect, it } from 'vitest'
import { StreamsBuilder } from '../dsl/builder.ts'
import { TopologyRunner } from '../runner.ts'
import { TimeWindows } from '../windows.ts'
import { MiniBatch } from './mini-batch.ts'

describe.each(['unwindowed', 'windowed'])('a mini-batch, %s', (kind) => {
  function start(bytesPerAggregate: number) {
    const builder = new StreamsBuilder()
    const groups = builder.stream<string, number>('in').groupByKey()
    const options = { miniBatch: { sizeOf: () => bytesPerAggregate } }
    const add = (_key: string, value: number, sum: number): number | null => (value === 0 ? null : sum + value)
    const source = kind === 'windowed' ? groups.windowedBy(new TimeWindows({ sizeMs: 10 })) : groups
    const results: unknown[] = []
    const changelog: unknown[] = []
    const sums = (source as typeof groups).aggregate(
      () => 0,
      (key, value, sum) => add(key, value, sum)!,
      options,
    )
    sums.toStream().forEach((_key, sum) => void results.push(sum))
    const runner = new TopologyRunner(builder.build(), {
      now: () => 0,
      recordsPerCommit: Infinity,
      output: (_topic, { value }) => void changelog.push(value && Number(String(value))),
    })
    const send = async (key: string, ...values: number[]): Promise<void> => {
      for (const value of values) {
        await runner.process('in', { key: Buffer.from(key), value: Buffer.from(`${value}`), timestamp: 1, headers: {} })
      }
    }
    return { runner, send, results, changelog }
  }

  it('emits every update, and logs only the last one of each key before a commit', async () => {
    const { runner, send, results, changelog } = start(8)
    await send('a', 1, 2)
    await send('b', 5)
    await runner.commit()
    await send('a', 4)
    await send('b', 0, 1, 0)
    await runner.commit()
    expect(results).toEqual([1, 3, 5, 7, null, 1, null])
    expect(changelog).toEqual([3, 5, 7, null])
  })

  it('ends early if its aggregates are large', async () => {
    const { send, changelog } = start(1_500_000)
    await send('a', 1, 1, 1, 1, 1)
    expect(changelog).toEqual([2, 4])
  })
})

it('does not retain the values of its records, which its size limit does not count', () => {
  const causes: unknown[] = []
  const batch = new MiniBatch(
    { get: () => null, put: (_key, _start, _value, _timestamp, cause) => void causes.push(cause) },
    { sizeOf: () => 8 },
  )
  const context = { headers: {}, origin: { topic: 'in', partition: 0, offset: 0 } }
  const record = { ...context, value: 'large' }
  batch.put('a', 0, 1, 0, record)
  batch.flush()
  expect(causes).toEqual([context])
})
