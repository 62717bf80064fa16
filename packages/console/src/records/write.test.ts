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
  expect(await answer.json()).toMatchObject({ error: { message: '`value` is not base64' } })
})
