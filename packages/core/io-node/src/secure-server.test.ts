import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type ConnectionOptions, connect } from 'node:tls'
import type { Transport } from '@ottla/base'
import { expect, it, onTestFinished } from 'vitest'
import { NodeNetwork } from './network.ts'

const pem = (name: string): Buffer =>
  readFileSync(new URL(`../../../cluster/server/testdata/tls/${name}.pem`, import.meta.url))

async function attempt(
  clientCertificate: 'requested' | 'required',
  name: string | null,
  options: ConnectionOptions = {},
) {
  const context = { cert: pem('node'), key: pem('node'), ca: [pem('ca'), pem('self-signed-expired')] }
  const refusals: string[] = []
  const onRefused = (host: string, { message }: Error): void => void refusals.push(`${host}: ${message}`)
  const network = new NodeNetwork({ secureListening: { context: () => context, clientCertificate, onRefused } })
  const handshake = Promise.withResolvers<Transport | null>()
  const listener = await network.listen({ host: '127.0.0.1', port: 0 }, (plain) =>
    handshake.resolve(plain.handshake!()),
  )
  onTestFinished(() => listener.close())
  const identity = name === null ? {} : { cert: pem(name), key: pem(name) }
  const client = connect({ ...listener.address, ca: pem('ca'), ...identity, ...options }).resume()
  client.write('a request')
  const clientError = once(client, 'close').then(
    () => 'none',
    (error: Error) => error.message,
  )
  onTestFinished(() => void client.destroy())
  return { isAccepted: (await handshake.promise) !== null, client, clientError, refusals }
}

it.each([
  ['accepts no certificate', null, true],
  ['accepts a trusted certificate', 'alice', true],
  ['rejects a certificate from another authority', 'odd-name', false],
])('optional client authentication %s', async (_title, name, isAccepted) => {
  expect(await attempt('requested', name)).toMatchObject({ isAccepted })
})

it.each<[string | null, ConnectionOptions, string]>([
  ['odd-name', { ciphers: 'TLS_AES_128_GCM_SHA256' }, 'certificate unknown'],
  ['odd-name', { ciphers: 'TLS_AES_256_GCM_SHA384' }, 'certificate unknown'],
  ['odd-name', { ciphers: 'TLS_CHACHA20_POLY1305_SHA256' }, 'certificate unknown'],
  ['odd-name', { maxVersion: 'TLSv1.2' }, 'certificate unknown'],
  ['self-signed-expired', {}, 'certificate expired'],
  [null, {}, 'certificate required'],
  [null, { maxVersion: 'TLSv1.2' }, 'handshake failure'],
])('a client with the certificate %s and %j gets the alert "%s"', async (name, options, alert) => {
  const { isAccepted, clientError, refusals } = await attempt('required', name, options)
  expect(isAccepted).toBe(false)
  expect(await clientError).toContain(`alert ${alert}`)
  expect(refusals).toEqual([expect.stringMatching(/^127.0.0.1: .*certificate/)])
})

it('refuses renegotiation, in which a client could present another certificate', async () => {
  const { client, clientError } = await attempt('required', 'alice', { maxVersion: 'TLSv1.2' })
  await once(client, 'secureConnect')
  client.renegotiate({}, () => client.destroy())
  expect(await clientError).toContain('no renegotiation')
})
