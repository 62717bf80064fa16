import { Readable } from 'node:stream'
import { expect, it } from 'vitest'
import { topologyOf } from './reports.ts'

function report(key: string, time: number, rate: number): object {
  const steps = [{ name: 'read', parents: [], topics: ['orders'], stores: [], records: 1, rate, dropped: 0, lag: 2 }]
  return { key, time, value: JSON.stringify({ version: 1, intervalMs: 10, tasks: [key], steps }) }
}

it('adds the newest reports of the threads that still run', async () => {
  const records = [
    { key: 'junk', time: 100, value: '{"version":1,"tasks":[],"steps":[{}]}' },
    { key: 'stopped', time: 99, value: null },
    report('a', 98, 1),
    report('b', 97, 20),
    report('stopped', 96, 300),
    report('a', 88, 4000),
    report('dead', 60, 50_000),
  ]
  expect(await topologyOf(Readable.from(records), 100)).toMatchObject({
    threads: 2,
    tasks: 2,
    steps: [{ rate: 21, lag: 4 }],
  })
  expect(await topologyOf(Readable.from(records), 500)).toMatchObject({
    threads: 0,
    steps: [{ name: 'read', rate: 0 }],
  })
})
