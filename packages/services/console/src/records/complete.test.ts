/** A search gives its matches or an error. */
import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'
import type { FoundRecords, Volume } from '../record-types.ts'

const HOUR_MS = 3_600_000

async function openOrders() {
  const { url, kafka } = await openConsole([{ name: 'orders', partitions: 1 }])
  const get = (route: string, query: Record<string, string> = {}) =>
    fetch(`${url}/api/topics/orders/${route}?${new URLSearchParams(query).toString()}`)
  const search = async (query: Record<string, string>) => await (await get('records', query)).text()
  return { kafka, get, search }
}

function offsetsIn(response: string): string[] {
  const lines = response.trim().split('\n')
  return lines.flatMap((line) => (JSON.parse(line) as FoundRecords).records.map(({ offset }) => offset))
}

it('reports an unquoted string, and still compares two fields', async () => {
  const { kafka, search } = await openOrders()
  const value = JSON.stringify({ customerId: 'c-7', status: 'failed', total: 2000, paid: 2000, due: 0 })
  await kafka.producer().send('orders', { value })
  expect(await search({ filter: 'customerId = c-7' })).toContain("write 'c-7'")
  expect(await search({ filter: "customerId=c-7 and _time >= '2020-01-03 09:00'" })).toContain("write 'c-7'")
  expect(await search({ filter: 'status=failed and total > 1000' })).toContain("write 'failed'")
  expect(offsetsIn(await search({ filter: 'total = paid' }))).toEqual(['0'])
  expect(offsetsIn(await search({ filter: 'total = due' }))).toEqual([])
  expect(await search({ filter: '"c-7" and total = paid' })).toContain('a condition on total, paid')
})

it.each(['2027-13-45', '2027-01-03 9:00', '09:00'])('refuses the time %s', async (time) => {
  const { get } = await openOrders()
  expect((await get('records', { filter: `_time > '${time}'` })).status).toBe(400)
})

it('a time range has both ends, also if timestamps are out of order', async () => {
  const { kafka, search } = await openOrders()
  const now = Date.now()
  const records = [5, 3, 0, 6, 2, 1].map((hours) => ({ value: 'a', timestamp: now - hours * HOUR_MS }))
  await kafka.producer().sendBatch('orders', records)
  const range = { start: 'time', at: String(now - 4 * HOUR_MS), until: String(now - HOUR_MS) }
  expect(offsetsIn(await search(range))).toEqual(['1', '4'])
})

it('the histogram covers the older records too', async () => {
  const { kafka, get } = await openOrders()
  const records = [3, 0, 0].map((hours) => ({ value: 'a', timestamp: Date.now() - hours * HOUR_MS }))
  await kafka.producer().sendBatch('orders', records)
  const { bars } = (await (await get('volume')).json()) as Volume
  expect(bars.reduce((sum, bar) => sum + bar)).toBe(3)
})

it('exports more than 100,000 records', async () => {
  const { kafka, get } = await openOrders()
  const records = Array.from({ length: 100_001 }, () => ({ value: 'a' }))
  await kafka.producer().sendBatch('orders', records)
  const csv = await (await get('export', { start: 'oldest', format: 'csv' })).text()
  expect(csv.trim().split('\n').length - 1).toBe(100_001)
})

it('the live view shows the first records of a new partition', async () => {
  const { kafka, get } = await openOrders()
  const reader = (await get('records', { start: 'live' })).body!.pipeThrough(new TextDecoderStream()).getReader()
  await reader.read()
  await kafka.admin().topics.addPartitions('orders', 2)
  await kafka.producer({ lingerMs: 0 }).send('orders', { value: 'first', partition: 1 })
  let text = ''
  for (let polls = 0; polls < 40 && !text.includes('first'); polls++) text += (await reader.read()).value
  await reader.cancel()
  expect(text).toContain('first')
})

it('names an unavailable registry as the reason for masks, and exports no masks instead of values', async () => {
  const { kafka, get, search } = await openOrders()
  await kafka.admin().topics.create({ name: '_schemas', partitions: 1, configs: { 'cleanup.policy': 'compact' } })
  const subject = { subject: 'orders-value', version: 1 }
  const key = JSON.stringify({ keytype: 'SCHEMA', ...subject, magic: 1 })
  await kafka.producer().send('_schemas', { key, value: JSON.stringify({ ...subject, id: 1, schema: '"string"' }) })
  await kafka.producer().send('orders', { value: 'a' })
  expect(await search({})).toMatch(/<MASKED>.*"maskFailure":"/)
  expect((await get('export')).status).toBe(503)
})
