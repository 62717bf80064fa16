import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import type { Network, Transport } from '@ottla/base'
import { NETWORK_CONFORMANCE } from '@ottla/io-sim/testing'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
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

  it('encrypts a large write piece by piece', async () => {
    const received: Buffer[] = []
    const target = Buffer.alloc(65_536)
    const readToEnd = (transport: Transport): Promise<unknown> =>
      new Promise((onClose) => {
        const onRead = (length: number): void => void received.push(Buffer.from(target.subarray(0, length)))
        transport.start({ readTarget: () => target, onRead, onDrain: () => {}, onClose })
      })
    const listener = await afterHandshake.listen({ host: '127.0.0.1', port: 0 }, (server) => void readToEnd(server))
    onTestFinished(() => listener.close())
    const client = await afterHandshake.connect(listener.address)
    const closed = readToEnd(client)
    const chunks = [10, 2 ** 21 - 10, 7, 3_000_000, 1].map((size) => randomBytes(size))
    const write = vi.spyOn(TLSSocket.prototype, 'write')
    client.write(chunks)
    const encryptedBytes = write.mock.calls.reduce((sum, [chunk]) => sum + chunk.length, 0)
    write.mockRestore()
    client.end()
    await closed
    expect(encryptedBytes).toBe(2 ** 20)
    expect(Buffer.concat(received).equals(Buffer.concat(chunks))).toBe(true)
  })

  it('this version of Node can decrypt into one buffer', () => {
    const socket = new TLSSocket(new Socket())
    expect(reuseReadBuffer(socket, () => {})).toBe(true)
    socket.destroy()
  })
})
