import { readFileSync } from 'node:fs'
import { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { Network } from '@ottla/base'
import { NETWORK_CONFORMANCE } from '@ottla/io-sim'
import { afterEach, describe, expect, it } from 'vitest'
import { reuseReadBuffer } from './decrypted-reads.ts'
import { NodeNetwork } from './network.ts'
import { NodeTransport } from './transport.ts'

describe('TCP, read directly', () => {
  for (const { name, run } of NETWORK_CONFORMANCE) {
    it(name, async () => {
      await expect(run(new NodeNetwork(), '127.0.0.1')).resolves.toBeUndefined()
    })
  }
})

describe('TCP, read as a stream', () => {
  afterEach(() => {
    NodeTransport.preferDirect = true
  })
  for (const { name, run } of NETWORK_CONFORMANCE) {
    it(name, async () => {
      NodeTransport.preferDirect = false
      await expect(run(new NodeNetwork(), '127.0.0.1')).resolves.toBeUndefined()
    })
  }
})

describe('TLS', () => {
  const pem = (name: string): Buffer =>
    readFileSync(new URL(`../../../cluster/server/testdata/tls/${name}.pem`, import.meta.url))
  const context = { cert: pem('node'), key: pem('node') }
  const secureListening = { context: () => context, clientCertificate: 'none', onRefused: () => {} } as const
  const network = new NodeNetwork({ tls: { ca: pem('ca') }, secureListening })
  const afterHandshake: Network = {
    connect: (...args) => network.connect(...args),
    listen: (address, accept) =>
      network.listen(address, (plain) => void plain.handshake!().then((secure) => secure !== null && accept(secure))),
  }
  for (const { name, run } of NETWORK_CONFORMANCE) {
    it(name, async () => {
      await expect(run(afterHandshake, '127.0.0.1')).resolves.toBeUndefined()
    })
  }

  it('this version of Node can decrypt into one buffer', () => {
    const socket = new TLSSocket(new Socket())
    expect(reuseReadBuffer(socket, () => {})).toBe(true)
    socket.destroy()
  })
})
