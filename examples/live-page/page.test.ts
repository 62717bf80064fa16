import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { startKafka } from 'ottla/testing'
import { Gateway } from 'ottla/web'
import { expect, it, onTestFinished, vi } from 'vitest'
import { showPage } from './page.ts'

async function siteFor(gateway: string): Promise<string> {
  const rowFile = new URL('../sales/row.ts', import.meta.url)
  const server = await showPage({ title: 'Sales', topic: 'sales', rowFile }, gateway, 0)
  onTestFinished(() => void server.close())
  if (!server.listening) await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

it('passes on the events of its topic and nothing else, and only to its own pages', async () => {
  await using server = await startKafka({ gateway: true, topics: ['sales'] })
  const sales = new Gateway({ url: server.gatewayUrl }).topic('sales')
  await sales.sendBatch([{ value: 1 }, { value: 2 }])
  const site = await siteFor(server.gatewayUrl)
  vi.stubGlobal('location', new URL(site))
  onTestFinished(() => void vi.unstubAllGlobals())
  const events = new Gateway({ url: '/' }).topic('sales').events({ from: 'earliest' })
  expect((await events.next()).value).toMatchObject({ value: 1 })
  await events.return()

  const other = await fetch(`${site}/topics/sales/partitions/0/records`)
  expect(await other.text()).toContain('<h1>Sales</h1>')
  const rebound = await new Promise<IncomingMessage>((done) =>
    get(`${site}/topics/sales/events`, { headers: { host: 'evil.example' } }, done),
  )
  expect(rebound.resume().statusCode).toBe(403)
})

it('says what to do if the gateway is not there', async () => {
  const url = 'http://127.0.0.1:1'
  const response = await fetch(`${await siteFor(url)}/topics/sales/events`)
  expect([response.status, await response.text()]).toEqual([502, expect.stringContaining('--gateway')])

  const sales = new Gateway({ url }).topic('sales')
  await expect(sales.read({ partition: 0 })).rejects.toThrow(/is running at this URL$/)
  vi.stubGlobal('location', new URL('http://localhost:5173/cart'))
  onTestFinished(() => void vi.unstubAllGlobals())
  await expect(sales.read({ partition: 0 })).rejects.toThrow(/--allow-origin http:\/\/localhost:5173$/)
})
