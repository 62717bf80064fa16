import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { inspect } from 'node:util'
import { gzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { HttpClient } from './client.ts'

async function serve(listener: RequestListener = (_, response) => response.end('ok')) {
  const requests: string[] = []
  const server = createServer(listener).on('request', ({ method, url }) => requests.push(`${method} ${url}`))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests }
}

describe.each([
  ['fetch', { timeoutMs: null }],
  ['undici', { timeoutMs: null, tls: {} }],
])('with %s', (_, options) => {
  it.each<[string, RequestListener]>([
    ['closes the connection', ({ socket }) => socket.destroy()],
    ['is unavailable', (_, response) => response.writeHead(503).end()],
    ['sends a login page', (_, response) => response.end('Sign in')],
  ])('repeats only a read if a server %s, and then stays with the next one', async (_, fault) => {
    const [broken, healthy] = [await serve(fault), await serve()]
    const call = (client: HttpClient, method: string): Promise<void> =>
      client.call({ url: [broken.url, healthy.url], method }, (response) => {
        if (response.text !== 'ok') throw response.invalid('unexpected')
      })
    const [writer, reader] = [new HttpClient(options), new HttpClient(options)]
    await expect(call(writer, 'POST')).rejects.toThrow('the request to 127.0.0.1')
    await call(writer, 'PUT')
    await call(reader, 'GET')
    await call(reader, 'GET')
    expect(broken.requests).toEqual(['POST /', 'GET /'])
    expect(healthy.requests).toEqual(['PUT /', 'GET /', 'GET /'])
  })

  it('follows a limited number of 307s with a write', async () => {
    const { url, requests } = await serve((_, response) => response.writeHead(307, { location: '/' }).end())
    const sent = new HttpClient({ ...options, redirect: 'follow' }).send({ url, method: 'POST' })
    await expect(sent).rejects.toMatchObject({ code: 'REDIRECTED', status: 307 })
    expect(requests).toEqual(Array(6).fill('POST /'))
  })

  it.each(['099 Low', '101 Switching Protocols\r\nconnection: upgrade\r\nupgrade: h2c'])(
    'rejects the response %j',
    async (head) => {
      const { url } = await serve(({ socket }) => socket.end(`HTTP/1.1 ${head}\r\n\r\n`))
      await expect(new HttpClient(options).send({ url })).rejects.toMatchObject({ code: 'CONNECTION_FAILED' })
    },
  )

  it('sends consecutive requests under fake timers', async () => {
    const { url } = await serve()
    vi.useFakeTimers({ toFake: ['setImmediate'] })
    onTestFinished(() => void vi.useRealTimers())
    const client = new HttpClient(options)
    for (let count = 0; count < 3; count++) expect((await client.send({ url })).text).toBe('ok')
  })
})

it('does not take a client certificate to another origin', async () => {
  const other = await serve()
  const { url } = await serve((_, response) => response.writeHead(302, { location: other.url }).end())
  const options = { timeoutMs: null, redirect: 'follow' } as const
  expect((await new HttpClient(options).send({ url })).text).toBe('ok')
  await expect(new HttpClient({ ...options, tls: {} }).send({ url })).rejects.toMatchObject({ code: 'REDIRECTED' })
})

it.each([{ url: 'ftp://alice:hunter2@host' }, { url: 'http://host/hunter2', headers: { key: 'hunter2\nx' } }])(
  'does not quote the invalid request %j',
  async (request) => {
    const error = await new HttpClient({ timeoutMs: null }).send(request).catch((failure: unknown) => failure)
    expect(error).toMatchObject({ code: 'INVALID_REQUEST' })
    expect(inspect(error)).not.toContain('hunter2')
  },
)

it('returns a bulk body as it is stored', async () => {
  const stored = gzipSync('text')
  const { url } = await serve((_, response) => response.writeHead(200, { 'content-encoding': 'gzip' }).end(stored))
  const client = new HttpClient({ timeoutMs: null, bulk: { maxConnections: 1, idleTimeoutMs: 60_000 } })
  expect((await client.send({ url })).body).toEqual(stored)
})
