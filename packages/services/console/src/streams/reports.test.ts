import { Readable } from 'node:stream'
import { expect, it } from 'vitest'
import { readTopology } from './reports.ts'

function report(key: string, time: number, rate: number, isLagStale?: boolean): object {
  const steps = [
    { name: 'read', parents: [], topics: ['orders'], stores: [], records: 1, rate, dropped: 0, lag: 2, isLagStale },
  ]
  return { key, time, value: JSON.stringify({ version: 1, intervalMs: 10, tasks: [key], steps }) }
}

it('adds the newest reports of the threads that still run', async () => {
  const records = [
    { key: 'junk', time: 100, value: '{"version":1,"tasks":[],"steps":[{}]}' },
    { key: 'stopped', time: 99, value: null },
    report('a', 98, 1),
    report('b', 97, 20, true),
    report('stopped', 96, 300),
    report('a', 88, 4000),
    report('dead', 60, 50_000),
  ]
  expect(await readTopology(Readable.from(records), 100)).toMatchObject({
    threads: 2,
    tasks: 2,
    steps: [{ rate: 21, lag: 4, isLagStale: true }],
  })
  expect(await readTopology(Readable.from(records), 500)).toMatchObject({
    threads: 0,
    steps: [{ name: 'read', rate: 0, isLagStale: false }],
  })
})

it('leaves out reports whose numbers are no numbers', async () => {
  const records = [report('a', 99, 'text' as unknown as number), report('b', 98, 1)]
  expect(await readTopology(Readable.from(records), 100)).toMatchObject({ threads: 1, steps: [{ rate: 1 }] })
})

it('reads only a limited amount of text', async () => {
  const value = (report('a', 99, 1) as { value: string }).value.padEnd(1024 * 1024)
  const records = Array.from({ length: 100 }, (_, at) => ({ key: String(at), time: 99, value }))
  expect(await readTopology(Readable.from(records), 100)).toMatchObject({ threads: 16 })
})
