import type { ConnectedClient } from '@ottla/dispatch'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { ConnectedClients } from './connected-clients.ts'

it('reports the produce rate since the last poll, unless that poll was too long ago', async () => {
  const clock = new SimClock()
  const clients = new ConnectedClients(clock)
  const writes = new Map<string, number>()
  clients.add({ writes, totals: {} } as ConnectedClient)
  const ratesAfter = async (ms: number, records: number): Promise<unknown> => {
    await clock.runFor(ms)
    writes.set('orders', records)
    return clients.list()[0]!.rates
  }
  expect(await ratesAfter(500, 5)).toBeNull()
  expect(await ratesAfter(1500, 20)).toEqual([{ topic: 'orders', perSecond: 10 }])
  expect(await ratesAfter(60_000, 1000)).toBeNull()
  expect(await ratesAfter(2000, 1006)).toEqual([{ topic: 'orders', perSecond: 3 }])
})

it('reports traffic, and a throttle until 30 seconds after its end', async () => {
  const clock = new SimClock()
  const clients = new ConnectedClients(clock)
  const totals = { requests: 0, bytesIn: 0, bytesOut: 0 }
  clients.add({ writes: new Map(), totals, throttledUntilMs: 1000 } as ConnectedClient)
  Object.assign(totals, { requests: 10, bytesIn: 200, bytesOut: 4000 })
  await clock.runFor(2000)
  expect(clients.list()).toMatchObject([{ traffic: { requests: 5, bytesIn: 100, bytesOut: 2000 }, isThrottled: true }])
  await clock.runFor(29_500)
  expect(clients.list()).toMatchObject([{ traffic: { requests: 0 }, isThrottled: false }])
})
