import { createHash } from 'node:crypto'
import { expect, it } from 'vitest'
import { kindOfValue } from './classify.ts'
import { Scan } from './scan.ts'

it.each([
  ['ada.l+shop@example.co.uk', 'x', 'e-mail address'],
  ['lodash@4.17.21', 'x', null],
  ['4111 1111 1111 1111', 'x', 'card number'],
  [378282246310005, 'x', 'card number'],
  ['4111 1111 1111 1112', 'x', null],
  ['DE89 3704 0044 0532 0130 00', 'x', 'account number'],
  ['DE88370400440532013000', 'x', null],
  ['+49 30 1234567', 'x', 'phone number'],
  ['(415) 555-2671', 'x', 'phone number'],
  ['030 1234567', 'homePhone', 'phone number'],
  ['030 1234567', 'hotel', null],
  ['1771056000', 'phone_verified_at', null],
  ['+52.5200066', 'x', null],
])('%s in the field %s is: %s', (value, name, kind) => {
  expect(kindOfValue(value, name)).toBe(kind)
})

it('proposes nothing for timestamps, ids and UUIDs, and names no key of a map', () => {
  const scan = new Scan()
  for (let at = 0; at < 1000; at++) {
    const hex = createHash('sha256').update(String(at)).digest('hex')
    const ms = 1_771_056_000_000 + at * 7919
    const value = {
      times: [ms, BigInt(ms) * 1000n, Math.floor(ms / 1000), new Date(ms).toISOString(), '2026-02-14'],
      id: String(4_000_000_000_000_000 + at),
      tenant: '4111111111111111',
      uuid: hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5'),
      code: `AB12${hex.slice(0, 16).toUpperCase()}`,
      address: `192.168.100.${at % 256}`,
      contact: at % 4 === 0 ? `u${at}@example.com` : at % 4 === 1 ? null : 'none',
      friends: { [`u${at}@example.com`]: '+49 30 1234567' },
    }
    scan.add(value, null)
  }
  expect(scan.findings()).toEqual([
    { field: '$.contact', kind: 'e-mail address', tag: 'PII', matches: 250, values: 750 },
    { field: '$.friends.*', kind: 'phone number', tag: 'PII', matches: 1000, values: 1000 },
  ])
})
