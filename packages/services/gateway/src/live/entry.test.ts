import { CpuQuota } from '@ottla/base'
import { SimClock } from '@ottla/io-sim'
import type { Caller } from '@ottla/service-kit'
import { expect, it } from 'vitest'
import { FORMATS } from '../records/to-json.ts'
import { Entry } from './entry.ts'

it('bounds cached JSON by the record size, regardless of the number of views', async () => {
  const value = Buffer.alloc(10_000, 1)
  const entry = new Entry({
    topic: 'a',
    partition: 0,
    offset: 0,
    timestamp: 0,
    key: null,
    value,
    headers: {},
    leaderEpoch: 0,
    attempt: 1,
  })
  const views = FORMATS.flatMap((key) => FORMATS.map((one) => ({ key, value: one, decrypts: false })))
  const caller = { registry: null, cpu: new CpuQuota(new SimClock()) } as Caller
  for (const view of views) await entry.json(caller, view)
  const kept = views.map((view) => entry.json(caller, view)).flatMap((one) => ('json' in one ? one.json : []))
  expect(kept.length).toBeGreaterThan(0)
  expect(kept.join('').length).toBeLessThan(5 * entry.size)
})

it('a principal that has overdrawn its CPU quota waits, and others do not', async () => {
  const clock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
  const record = { key: null, value: Buffer.from('1'), headers: {} } as Entry['record']
  const finished: string[] = []
  const render = async (principal: string, spentMs: number): Promise<void> => {
    const caller = { principal, registry: null, cpu: new CpuQuota(clock) } as Caller
    caller.cpu.charge(spentMs)
    await new Entry(record).json(caller, { key: 'auto', value: 'auto', decrypts: false })
    finished.push(principal)
  }
  await clock.drive(Promise.all([render('eve', 1000), render('bob', 0)]))
  expect(finished).toEqual(['bob', 'eve'])
})
