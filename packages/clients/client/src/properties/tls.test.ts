import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { connect, createServer } from 'node:tls'
import { expect, it, onTestFinished } from 'vitest'
import { PropertyReader } from './reader.ts'
import { loadTlsOptions } from './tls.ts'

const pathOf = (name: string): string => join(import.meta.dirname, '../../../../cluster/server/testdata/tls', name)

it.for([
  ['an authority in its truststore', 'ca.pem', 'node-chain.p12', true],
  ['a pinned certificate', 'node.pem', 'alice.pem', true],
  ['an authority that is only in its keystore', 'other-ca.pem', 'node-chain.p12', false],
] as const)('judges a broker like Java, given %s', async ([, truststore, keystore, isTrusted]) => {
  const identity = readFileSync(pathOf('node.pem'))
  const server = createServer({ key: identity, cert: identity }, (socket) => socket.on('error', () => {}))
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const properties = new Map([
    ['ssl.truststore.location', pathOf(truststore)],
    ['ssl.keystore.location', pathOf(keystore)],
    ['ssl.keystore.password', 'secret'],
  ])
  const options = await loadTlsOptions(new PropertyReader(properties))
  const { port } = server.address() as AddressInfo
  const socket = connect({ ...options, host: '127.0.0.1', servername: 'localhost', port, rejectUnauthorized: false })
  await once(socket, 'secureConnect')
  socket.destroy()
  expect(socket.authorized).toBe(isTrusted)
})
