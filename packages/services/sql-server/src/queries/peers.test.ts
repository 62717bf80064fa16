import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { startCluster } from '@ottla/host/test-support'
import { SimClock } from '@ottla/io-sim'
import { expect, it, onTestFinished } from 'vitest'
import { CommandLog } from '../statements/command-log.ts'
import { Peers, TICKET_HEADER } from './peers.ts'

it('accepts a ticket only at its receiver, for its query, and until it expires', async () => {
  const { kafka } = await startCluster({})
  const echo = createServer((request, response) => response.end(request.headers[TICKET_HEADER]))
  await once(echo.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => echo.close().closeAllConnections())
  const clock = new SimClock()
  const join = async (port: number): Promise<Peers> => {
    const log = new CommandLog(kafka)
    onTestFinished(() => log.close())
    const peers = new Peers(`http://127.0.0.1:${port}`, log, clock)
    await peers.announce()
    return peers
  }
  const receiver = await join((echo.address() as AddressInfo).port)
  const sender = await join(1)
  const sentTicket = async (): Promise<string> => (await sender.queryPeer(receiver.address, 'Q', '/'))!.text
  const forbidden = { status: 403 }

  const ticket = await sentTicket()
  await receiver.check(ticket, 'Q')
  expect(await sentTicket()).toBe(ticket)
  await receiver.check(ticket, 'Q')
  await expect(receiver.check(undefined, 'Q')).rejects.toMatchObject(forbidden)
  await expect(receiver.check(ticket, 'OTHER')).rejects.toMatchObject(forbidden)
  await expect(sender.check(ticket, 'Q')).rejects.toMatchObject(forbidden)

  await clock.runFor(91_000)
  await expect(receiver.check(ticket, 'Q')).rejects.toMatchObject(forbidden)
  await expect(receiver.check(ticket.replace(/^\d+/, String(clock.now())), 'Q')).rejects.toMatchObject(forbidden)
  await receiver.check(await sentTicket(), 'Q')
})
