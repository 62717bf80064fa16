import type { ConnectedClient } from '@ottla/dispatch'
import { SimClock } from '@ottla/io-sim'
import { expect, it } from 'vitest'
import { ConnectedClients } from './connected-clients.ts'

it('reports the produce rate since the last poll, unless that poll was too long ago', async () => {
  const clock = new SimClock()
  const clients = new ConnectedClients(clock)
  const writes = new Map<string, number>()
  clients.add({ writes } as ConnectedClient)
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
