import type { IncomingMessage } from 'node:http'
import { expect, it } from 'vitest'
import { plaintextRefusal } from './plaintext-passwords.ts'

it('only connections from this machine may send a password', () => {
  const statusOf = (remoteAddress?: string): number | undefined =>
    plaintextRefusal({ socket: { remoteAddress } } as IncomingMessage)?.status
  expect(['127.0.0.1', '::1', '::ffff:127.0.0.1'].map(statusOf)).toEqual([undefined, undefined, undefined])
  expect(['192.0.2.1', '::ffff:192.0.2.1', undefined].map(statusOf)).toEqual([403, 403, 403])
})
