import type { AuditEvent } from '@ottla/dispatch'
import { expect, it } from 'vitest'
import { AuditQueue } from './audit-queue.ts'

it('a sender over its quota does not displace the events of others, and dropped events are reported', () => {
  const queue = new AuditQueue()
  const common = { time: 0, event: 'change', host: '', api: '', resource: null, errors: [], count: 1 } as const
  for (let n = 0; n < 1000; n++) queue.add({ ...common, principal: 'User:eve', details: 'x'.repeat(16_000) })
  queue.add({ ...common, principal: 'User:bob', details: '' })
  const events = [...queue.take(Infinity), ...queue.take(Infinity)].map(
    ({ value }) => JSON.parse(String(value)) as AuditEvent,
  )
  expect(events.slice(-2)).toMatchObject([
    { principal: 'User:bob' },
    { event: 'dropped', principal: 'User:eve', count: 1000 - (events.length - 2) },
  ])
})
