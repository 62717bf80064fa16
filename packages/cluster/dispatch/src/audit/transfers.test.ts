import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import type { AuditEvent } from './event.ts'
import { TransferAggregator } from './transfers.ts'

const READ = { api: 'Fetch', topic: 'payments', partition: 0, from: 5, to: 6, bytes: 10 } as const
const clientOf = (principal: string, clientId: string) => ({ principal, clientHost: '10.0.0.1', clientId })

it('a user with many client ids neither hides its reads nor fills the log', async () => {
  const [clock, events] = [new SimClock(), [] as AuditEvent[]]
  const transfers = new TransferAggregator(clock, 1000, (event) => events.push(event))
  for (let at = 0; at < 5000; at++) transfers.add(clientOf('User:eve', `id-${at}`), READ)
  transfers.add(clientOf('User:eve', 'last'), { ...READ, topic: 'secrets' })
  transfers.add(clientOf('User:bob', 'billing'), READ)
  await clock.runFor(1000)
  expect(events.length).toBe(1003)
  expect(events.slice(-3)).toMatchObject([
    { resource: { name: 'payments' }, details: { clientId: '*', bytes: 40_000 } },
    { resource: { name: 'secrets' }, details: { clientId: '*' } },
    { principal: 'User:bob', details: { clientId: 'billing', partitions: [{ partition: 0, from: 5, to: 6 }] } },
  ])
})
