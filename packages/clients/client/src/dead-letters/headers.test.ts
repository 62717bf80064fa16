import { expect, it } from 'vitest'
import { normalizeReason } from './headers.ts'

it.each([
  ['SMTP 550 mailbox unavailable', 'SMTP 550 mailbox unavailable'],
  ['550 5.1.1 user 4711 unknown', '550 5.1.1 user … unknown'],
  ['Request failed with status code 503', 'Request failed with status code 503'],
  ['HTTP/1.1 400 for order 503', 'HTTP/1.1 400 for order …'],
  ['POST /orders/404: 503 Service Unavailable', 'POST /orders/…: 503 Service Unavailable'],
  ['{"statusCode":429,"id":429}', '{"statusCode":429,"id":…}'],
  ['ORA-00001: unique constraint 17', 'ORA-00001: unique constraint …'],
  ['order 404 not found after 500 ms', 'order … not found after … ms'],
  ['postal code 1234567 of 0b7e6f2c-1d3a-4c5b-8e9f-0a1b2c3d4e5f', 'postal code … of …'],
])('groups the reason "%s" as "%s"', (reason, normalized) => {
  expect(normalizeReason({ group: null, origin: null, reason })).toBe(normalized)
})
