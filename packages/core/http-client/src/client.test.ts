import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { inspect } from 'node:util'
import { gzipSync } from 'node:zlib'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { HttpClient } from './client.ts'
import { connectRegistry } from './registry.ts'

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

it.for<[string, { redirect?: 'error'; method?: string; status?: number; target?: (own: string) => string }]>([
  ['unless it is enabled', { redirect: 'error' }],
  ['that would turn a write into a read', { method: 'POST', status: 302 }],
  ['of a write to another origin', { method: 'POST', target: () => 'http://127.0.0.1:1' }],
  ['to another protocol', { target: (own) => own.replace('http', 'ftp') }],
  ['with a username', { target: (own) => own.replace('//', '//alice@') }],
  ['with a password', { target: (own) => own.replace('//', '//:secret@') }],
  ['to an invalid URL', { target: () => 'http://' }],
])('follows no redirect %s', async ([, { redirect, method = 'GET', status = 307, target = String }]) => {
  const { url, requests } = await serve(({ headers }, response) =>
    response.writeHead(status, { location: target(`http://${headers.host}`) }).end(),
  )
  const sent = new HttpClient({ timeoutMs: null, redirect: redirect ?? 'follow' }).send({ url, method })
  await expect(sent).rejects.toMatchObject({ code: 'REDIRECTED' })
  expect(requests).toHaveLength(1)
})

it('sends credentials only to the origin that they are meant for', async () => {
  const echo = await serve(({ headers }, response) =>
    response.end(`${headers.authorization} ${String(headers['key'])}`),
  )
  const redirecting = await serve((_, response) => response.writeHead(302, { location: echo.url }).end())
  const client = new HttpClient({ timeoutMs: null, redirect: 'follow' })
  const send = async (url: string) =>
    (await client.send({ url: url.replace('//', '//a:b@'), headers: { key: 'secret' } })).text
  expect([await send(echo.url), await send(redirecting.url)]).toEqual([
    `Basic ${btoa('a:b')} secret`,
    'undefined undefined',
  ])
  await expect(client.send({ url: echo.url, path: '@other.invalid' })).rejects.toThrow('could change the host')
})

it('bounds the size and the duration of a response', async () => {
  const [healthy, silent] = [await serve(), await serve(() => {})]
  await expect(new HttpClient({ timeoutMs: null }).send({ url: healthy.url, maxBytes: 1 })).rejects.toMatchObject({
    code: 'RESPONSE_TOO_LARGE',
  })
  await expect(new HttpClient({ timeoutMs: 1 }).send({ url: silent.url })).rejects.toMatchObject({ code: 'TIMED_OUT' })
})

it.each([
  [408, true],
  [429, true],
  [500, true],
  [404, false],
])('fails over after status %i: %s', async (status, ok) => {
  const url = [(await serve((_, response) => response.writeHead(status).end())).url, (await serve()).url]
  expect((await new HttpClient({ timeoutMs: null }).send({ url })).ok).toBe(ok)
})

it('accepts only JSON that matches the schema', async () => {
  const schema = { '~standard': { validate: (value: unknown) => ({ value, issues: value === 1 ? undefined : [] }) } }
  const { url } = await serve((request, response) => response.end(request.url!.slice(1)))
  const read = async (path: string) => (await new HttpClient({ timeoutMs: null }).send({ url, path })).tryJson(schema)
  expect([await read('/1'), await read('/2'), await read('/login')]).toEqual([1, undefined, undefined])
})

it('does not stream the body of an error response', async () => {
  const { url } = await serve((_, response) => response.writeHead(403).end('denied'))
  await expect(
    new HttpClient({ timeoutMs: null }).stream({ url }, ({ text }) => new Error(text)).next(),
  ).rejects.toThrow('denied')
})

it('repeats a write on the next server if the first one refused the connection', async () => {
  const url = ['http://127.0.0.1:2', (await serve()).url]
  expect((await new HttpClient({ timeoutMs: null }).send({ url, method: 'POST' })).text).toBe('ok')
})

it("skips a registry's login page, and authenticates at the next server", async () => {
  const login = await serve((_, response) => response.end('<html>'))
  const echo = await serve(({ headers }, response) => response.end(headers.authorization))
  const registry = connectRegistry({ url: `${login.url},${echo.url}`, authentication: { token: 'secret' } })
  expect(await registry.request('GET', '/subjects')).toEqual({ status: 200, body: 'Bearer secret' })
})
