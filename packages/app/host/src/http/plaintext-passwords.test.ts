import type { IncomingMessage } from 'node:http'
import { parseNetworks } from '@ottla/server'
import { expect, it } from 'vitest'
import { onlyFromProxies, plaintextRefusal } from './plaintext-passwords.ts'

it('only connections from this machine may send a password', () => {
  const statusOf = (remoteAddress?: string): number | undefined =>
    plaintextRefusal({ socket: { remoteAddress } } as IncomingMessage)?.status
  expect(['127.0.0.1', '::1', '::ffff:127.0.0.1'].map(statusOf)).toEqual([undefined, undefined, undefined])
  expect(['192.0.2.1', '::ffff:192.0.2.1', undefined].map(statusOf)).toEqual([403, 403, 403])
})

it.each([
  ['127.0.0.1', 200],
  ['::ffff:10.1.2.3', 200],
  ['192.0.2.7', 403],
  [undefined, 403],
])('a port behind a TLS proxy responds to a connection from %s with %i', async (remoteAddress, status) => {
  const app = onlyFromProxies({ fetch: () => new Response() }, parseNetworks('proxies', '10.0.0.0/8'))
  const incoming = { socket: { remoteAddress }, headers: { 'x-forwarded-for': '10.1.2.3' } }
  expect((await app.fetch(new Request('http://console'), { incoming })).status).toBe(status)
})
