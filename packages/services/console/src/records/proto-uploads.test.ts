import { expect, it } from 'vitest'
import { openConsole } from '../console.test-support.ts'
import type { ProtoUpload, RecordRow } from '../record-types.ts'

const ORDER = {
  name: 'order.proto',
  text: 'syntax = "proto3"; package shop; import "common/money.proto";\nmessage Order { Money total = 1; map<string, string> tags = 2; }',
}
const MONEY = { name: 'money.proto', text: 'syntax = "proto3"; package shop; message Money { int32 cents = 1; }' }

it('decodes and filters records with uploaded files, with or without the prefix of a registry', async () => {
  const { url, kafka } = await openConsole([{ name: 'orders', partitions: 1 }])
  for (const hex of ['0a020805', '0a020832', '0000000007000a020833', 'ff']) {
    await kafka.producer().send('orders', { value: Buffer.from(hex, 'hex') })
  }
  const upload = async (...files: object[]): Promise<ProtoUpload> => {
    const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ files }) }
    return (await (await fetch(`${url}/api/proto-files`, request)).json()) as ProtoUpload
  }
  expect(JSON.stringify(await upload(ORDER))).toMatch(/order.proto: .*money.proto.*was not selected/)
  const { id, messages } = await upload(ORDER, MONEY)
  expect(messages).toEqual(['shop.Money', 'shop.Order'])
  const get = async (path: string): Promise<string> =>
    await (await fetch(`${url}/api/topics/orders/${path}&proto=${id}&valueMessage=shop.Order`)).text()
  const search = 'export?start=oldest&unmask=1&filter=total.cents > 10'
  expect(await get(search)).toContain('UNDECODED')
  const lines = (await get(`${search}&undecoded=skip`)).trim().split('\n')
  expect(lines.map((line) => (JSON.parse(line) as RecordRow).offset)).toEqual(['1', '2'])
  // The unreachable registry may have tags for this schema id, and a local file must not reveal such fields.
  expect(await get('records/0/2?')).not.toContain('cents')
  expect(await get('records/0/0?')).toContain('Protobuf message shop.Order')
  expect(await get('records/0/3?')).toContain('cannot be decoded as shop.Order')
  expect((await fetch(`${url}/api/topics/orders/records?valueMessage=shop.Order`)).status).toBe(404)
})
