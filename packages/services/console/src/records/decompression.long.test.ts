/**
 * A few kilobytes in Kafka can decompress to megabytes in each of a user's open requests.
 *
 * @module-tag heavy
 */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { openConsole, serveConsole } from '../console.test-support.ts'
import { SearchLimit } from './search-limit.ts'

it('does not retain large records while their jobs wait for the registry', async () => {
  await using silentRegistry = createServer().listen(0, '127.0.0.1')
  await once(silentRegistry, 'listening')
  await using cluster = await startKafka({ topics: ['orders'] })
  await using kafka = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  onTestFinished(() => silentRegistry.closeAllConnections())
  const value = Buffer.concat([Buffer.of(0, 0, 0, 0, 1), Buffer.alloc(12_000_000, 'x')])
  await kafka.producer({ compression: 'zstd' }).send('orders', { value })
  const url = await serveConsole(
    cluster.bootstrapServers,
    `http://127.0.0.1:${(silentRegistry.address() as AddressInfo).port}`,
  )
  const before = process.memoryUsage.rss()
  let peak = before
  const timer = setInterval(() => (peak = Math.max(peak, process.memoryUsage.rss())), 50)
  onTestFinished(() => clearInterval(timer))
  const responses = await Promise.all(Array.from({ length: 80 }, () => fetch(`${url}/api/topics/orders/records/0/0`)))
  expect(responses.map(({ status }) => status)).toContain(200)
  expect(peak - before).toBeLessThan(responses.length * value.length * 0.75)
})

it('charges single records until their responses are sent', async () => {
  const { url, kafka } = await openConsole(['orders'])
  await kafka.producer({ compression: 'zstd' }).send('orders', { value: Buffer.alloc(12_000_000, 'x') })
  const read = (): Promise<Response> => fetch(`${url}/api/topics/orders/records/0/0?whole=1`)
  const unread: Response[] = []
  while (unread.length < 40 && unread.at(-1)?.ok !== false) unread.push(await read())
  expect(unread.at(-1)!.status).toBe(503)
  await Promise.all(unread.map(({ body }) => body!.cancel()))
  await expect.poll(async () => (await read()).status, { timeout: 20_000 }).toBe(200)
})

it('charges dead letters while a redrive holds them', async () => {
  const { url, kafka } = await openConsole(['failed'])
  await kafka.producer({ compression: 'zstd' }).send('failed', { value: Buffer.alloc(12_000_000, 'x') })
  const charges: number[] = []
  using _ = vi.spyOn(SearchLimit.prototype, 'memoryAccount').mockReturnValue((bytes) => void charges.push(bytes))
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' }
  await (await fetch(`${url}/api/topics/failed/redrive`, request)).text()
  expect(charges[0]).toBeGreaterThan(12_000_000)
  expect(charges.reduce((sum, bytes) => sum + bytes)).toBe(0)
})
