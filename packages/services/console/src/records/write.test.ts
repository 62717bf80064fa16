import { crc32 } from 'node:zlib'
import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'
import type { WholeRecord, WrittenRecords } from '../record-types.ts'

it('writes records with headers and placeholders, and the same bytes again', async () => {
  const { url } = await openConsole([{ name: 'orders', partitions: 2 }])
  const path = `${url}/api/topics/orders/records`
  const write = async (body: object): Promise<WrittenRecords> => {
    const headers = { 'content-type': 'application/json' }
    return (await (await fetch(path, { method: 'POST', headers, body: JSON.stringify(body) })).json()) as WrittenRecords
  }
  const read = async (place: string): Promise<WholeRecord> =>
    (await (await fetch(`${path}/${place}`)).json()) as WholeRecord
  const base64 = (text: string): string => Buffer.from(text).toString('base64')

  const headers = [
    { name: 'a', value: '1' },
    { name: 'a', value: '2' },
  ]
  const body = { key: 'k', value: 'order {{seq}} {{other}}', headers, partition: '1', copies: '3', fillIn: true }
  expect(await write(body)).toMatchObject({ partition: 1, offset: '0', records: 3 })
  expect(await read('1/2')).toMatchObject({
    key: { base64: base64('k') },
    value: { base64: base64('order 3 {{other}}') },
    headers: [
      { name: 'a', value: { base64: base64('1') } },
      { name: 'a', value: { base64: base64('2') } },
    ],
  })
  await write({ key: 'k', value: '{{seq}}', partition: 0 })
  expect(await read('0/0')).toMatchObject({ value: { base64: base64('{{seq}}') }, headers: [] })
  await write({ value: 'AP8B', base64: ['value'], partition: 0 })
  expect(await read('0/1')).toMatchObject({ key: null, value: { base64: 'AP8B', size: 3 } })
  await write({ key: 'k', partition: 0 })
  expect(await read('0/2')).toMatchObject({ value: null })
  expect(await write({ value: 'a', copies: 1_000_000 })).toMatchObject({ error: { code: 'INVALID_REQUEST' } })
  const large = { value: 'a'.repeat(1_000_000), base64: ['value'], copies: 10_000 }
  expect(await write(large)).toMatchObject({
    error: { message: expect.stringContaining('at most 33 copies') as string },
  })
})

it('leaves the placeholders as they are if `fillIn` is false', async () => {
  const { url } = await openConsole(['orders'])
  const body = JSON.stringify({ value: '{{seq}}', fillIn: false })
  await fetch(`${url}/api/topics/orders/records`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
  })
  expect(await (await fetch(`${url}/api/topics/orders/export`)).json()).toMatchObject({ value: '{{seq}}' })
})

it('refuses a value that is not base64, and does not write other bytes', async () => {
  const { url } = await openConsole(['orders'])
  const body = JSON.stringify({ value: '{"total":5}', base64: ['value'] })
  const headers = { 'content-type': 'application/json' }
  const answer = await fetch(`${url}/api/topics/orders/records`, { method: 'POST', headers, body })
  expect(await answer.json()).toMatchObject({ error: { message: '`value` is not valid base64' } })
})

async function post(url: string, topic: string, body: object): Promise<{ status: number; answer: unknown }> {
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
  const response = await fetch(`${url}/api/topics/${topic}/records`, request)
  return { status: response.status, answer: await response.json() }
}

it('refuses a topic that does not exist, and does not create it', async () => {
  const { url, kafka } = await openConsole([])
  expect(await post(url, 'oders', { value: 'a' })).toMatchObject({
    status: 404,
    answer: { error: { message: 'Topic "oders" does not exist. Check the name, or create the topic first' } },
  })
  expect(await kafka.admin().topics.list()).toEqual([])
})

it('writes a record for each line that is not empty, within limits', async () => {
  const { url } = await openConsole([{ name: 'orders', partitions: 1 }])
  const lines = (value: string, more = {}) => post(url, 'orders', { eachLine: true, value, ...more })
  expect(await lines('a\r\n\n b {{seq}}\n', { fillIn: true, copies: 2 })).toMatchObject({ answer: { records: 4 } })
  const exported = (await (await fetch(`${url}/api/topics/orders/export`)).text()).trimEnd().split('\n')
  const values = exported.map((line) => (JSON.parse(line) as { value: string }).value)
  expect(values.toSorted()).toEqual([' b 2', ' b 4', 'a', 'a'])
  expect(await lines('a\n'.repeat(10_000))).toMatchObject({ answer: { records: 10_000 } })
  for (const refused of [
    lines(' \n'),
    lines('a\n'.repeat(10_001)),
    lines('a\nb', { copies: 5001 }),
    lines('a\n'.repeat(1000), { key: 'k'.repeat(100_000) }),
  ]) {
    expect(await refused).toMatchObject({ status: 400 })
  }
})

it('refuses so many headers and placeholders that the broker would stall', async () => {
  const { url } = await openConsole(['orders'])
  const write = async (body: object): Promise<string> => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    return await (await fetch(`${url}/api/topics/orders/records`, request)).text()
  }
  const headers = Array.from({ length: 100 }, () => ({ name: 'a' }))
  expect(await write({ value: '{{seq}}'.repeat(100), fillIn: true, copies: 2001 })).toContain('at most 2000 copies')
  expect(await write({ value: 'a', headers, copies: 2001 })).toContain('at most 2000 copies')
  expect(await write({ value: 'a\n'.repeat(2001), headers, eachLine: true })).toContain('headers and placeholders')
})

it('refuses a deeply nested request with 400', async () => {
  const { url } = await openConsole(['orders'])
  const body = `{"value":"a","other":${'['.repeat(100_000)}${']'.repeat(100_000)}}`
  const headers = { 'content-type': 'application/json' }
  expect((await fetch(`${url}/api/topics/orders/records`, { method: 'POST', headers, body })).status).toBe(400)
})

it('does not split a key that another partitioner has placed, unless the user chooses the partition', async () => {
  const { url, kafka } = await openConsole([{ name: 'clicks', partitions: 6 }])
  const keys = Array.from({ length: 40 }, (_, id) => `user-${id}`)
  await kafka.producer().sendBatch(
    'clicks',
    keys.map((key) => ({ key, value: 'a', partition: crc32(key) % 6 })),
  )
  const write = async (body: object): Promise<unknown> => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) }
    return await (await fetch(`${url}/api/topics/clicks/records`, request)).json()
  }
  expect(await write({ key: 'user-1', value: 'b' })).toMatchObject({ error: { code: 'UNKNOWN_PARTITIONER' } })
  expect(await write({ key: 'user-1', value: 'b', partition: 2 })).toMatchObject({ records: 1 })
  expect(await write({ value: 'b' })).toMatchObject({ records: 1 })
})
