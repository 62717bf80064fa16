import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { plainFetch } from './tls-fetch.ts'

it.each(['099 Low', '101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: h2c'])(
  'rejects the response %j',
  async (head) => {
    const server = createServer((socket) =>
      socket.on('error', () => {}).once('data', () => socket.end(`HTTP/1.1 ${head}\r\n\r\n`)),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    // With fake timers, `plainFetch` shares the implementation of `tlsFetch`, and needs no certificate.
    vi.useFakeTimers({ toFake: ['setImmediate'] })
    onTestFinished(() => {
      vi.useRealTimers()
      server.close()
    })
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
    const request = { method: 'GET', headers: {}, signal: new AbortController().signal }
    await expect(plainFetch(url, request)).rejects.toThrow('fetch failed')
  },
)
