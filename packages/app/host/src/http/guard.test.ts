import type { IncomingMessage } from 'node:http'
import { expect, it } from 'vitest'
import { rejectionReason } from './guard.ts'

it.each([
  ['127.0.0.1:8080', true],
  ['localhost:8080', true],
  ['[::1]:8080', true],
  ['localhost', true],
  ['localhost.example.org', false],
  ['127.0.0.1.example.org:8080', false],
  ['192.168.0.7:8080', false],
  ['', false],
])('S57: the host %j is allowed: %s', (host, isAllowed) => {
  expect(rejectionReason({ headers: { host } } as IncomingMessage, true) === null).toBe(isAllowed)
  expect(rejectionReason({ headers: { host } } as IncomingMessage, false)).toBeNull()
})
