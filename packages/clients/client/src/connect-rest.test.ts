import { once } from 'node:events'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { gzipSync } from 'node:zlib'
import { expect, it, onTestFinished } from 'vitest'
import { type ConnectRequest, connectRequest } from './connect-rest.ts'

async function request(
  listener: RequestListener,
  options: Partial<ConnectRequest<'names'>> = {},
  login = '',
): Promise<unknown> {
  const server = createServer(listener).listen(0, '127.0.0.1')
  onTestFinished(() => server.close().closeAllConnections())
  await once(server, 'listening')
  const address = `http://${login}127.0.0.1:${(server.address() as AddressInfo).port}/`
  return await connectRequest(
    address,
    { expected: 'names', method: 'GET', path: '/connectors', ...options },
    (failure) => Object.assign(new Error(failure.reason), failure),
  )
}

it('sends the credentials of the address as a header', async () => {
  const echo: RequestListener = ({ url, headers }, out) => out.end(JSON.stringify([url, headers.authorization]))
  expect(await request(echo, {}, 'ada:secret@')).toEqual(['/connectors', `Basic ${btoa('ada:secret')}`])
})

it.each([
  [409, '{"message":"exists"}', { code: 'REJECTED', reason: 'exists' }],
  [502, '<html>', { code: 'REJECTED', reason: 'the worker responded with 502' }],
  [401, '', { code: 'LOGIN_REQUIRED' }],
  [200, '<html>', { code: 'INVALID_RESPONSE' }],
])('classifies status %i with the body %j', async (status, body, failure) => {
  await expect(request((_, out) => out.writeHead(status).end(body))).rejects.toMatchObject({ status, ...failure })
})

it('times out on a body that never ends', async () => {
  await expect(request((_, out) => out.write('['), { timeoutMs: 100 })).rejects.toMatchObject({ code: 'UNREACHABLE' })
})

it('limits the decompressed size of a response', async () => {
  const bomb = Buffer.concat(Array.from<Buffer>({ length: 1024 }).fill(gzipSync(Buffer.alloc(1 << 20))))
  const response = request((_, out) => out.writeHead(200, { 'content-encoding': 'gzip' }).end(bomb))
  await expect(response).rejects.toThrow('the response exceeds')
})

it('rejects with the reason of an aborted signal', async () => {
  const controller = new AbortController()
  const reason = new Error('cancelled')
  await expect(request(() => controller.abort(reason), { signal: controller.signal })).rejects.toBe(reason)
})
