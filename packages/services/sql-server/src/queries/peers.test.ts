import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { startCluster } from '@ottla/host/test-support'
import { SimClock } from '@ottla/io-sim'
import { Caller } from '@ottla/service-kit'
import { expect, it, onTestFinished } from 'vitest'
import { CommandLog } from '../statements/command-log.ts'
import { Peers, SIGNATURE_HEADER } from './peers.ts'

it('accepts a signature only at its receiver, for its path, and until it expires', async () => {
  const { kafka } = await startCluster({})
  const echo = createServer((request, response) => response.end(request.headers[SIGNATURE_HEADER]))
  await once(echo.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => echo.close().closeAllConnections())
  const clock = new SimClock()
  const join = async (port: number): Promise<Peers> => {
    const log = new CommandLog(new Caller(null, kafka))
    onTestFinished(() => log.close())
    const peers = new Peers(`http://127.0.0.1:${port}`, log, clock)
    await peers.announce()
    return peers
  }
  const receiver = await join((echo.address() as AddressInfo).port)
  const sender = await join(1)
  const sentHeader = async (): Promise<string> => (await sender.queryPeer(receiver.address, 'Q', "/a?key=o'b"))!.text
  const target = '/peers/Q/a?key=o%27b'
  const forbidden = { status: 403 }

  const header = await sentHeader()
  await receiver.check(header, target)
  expect(await sentHeader()).toBe(header)
  await expect(receiver.check(undefined, target)).rejects.toMatchObject(forbidden)
  for (const other of ['/peers/R/a?key=o%27b', '/peers/Q/b?key=o%27b', '/peers/Q/a?key=c', '/peers/Q/a']) {
    await expect(receiver.check(header, other)).rejects.toMatchObject(forbidden)
  }
  await expect(sender.check(header, target)).rejects.toMatchObject(forbidden)

  await clock.runFor(61_000)
  await expect(receiver.check(header, target)).rejects.toMatchObject(forbidden)
  await expect(receiver.check(header.replace(/^\d+/, String(clock.now())), target)).rejects.toMatchObject(forbidden)
  await receiver.check(await sentHeader(), target)

  await clock.runFor(600_000)
  const rotated = await sentHeader()
  expect(rotated.split(/[ .]/)[1]).not.toBe(header.split(/[ .]/)[1])
  await receiver.check(rotated, target)
})
