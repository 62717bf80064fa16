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
  const caller = { registry: null } as Caller
  for (const view of views) await entry.json(caller, view)
  const kept = views.map((view) => entry.json(caller, view)).filter((json) => typeof json === 'string')
  expect(kept.length).toBeGreaterThan(0)
  expect(kept.join('').length).toBeLessThan(5 * entry.size)
})
