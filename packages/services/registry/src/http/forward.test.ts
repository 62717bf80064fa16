import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { forwardToPrimary, type Peers } from './forward.ts'

it('S54: forwards only to the primary, without the password, and never from HTTPS to HTTP', async () => {
  const seen: IncomingMessage[] = []
  const server = createServer((request, response) => response.end(String(seen.push(request))))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const primary = { memberId: 'a', url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
  const request = new Request('http://here//127.0.0.1:1/config', {
    method: 'PUT',
    headers: { authorization: 'secret' },
  })
  const send = (tls: Peers['tls']): Promise<unknown> =>
    forwardToPrimary({ tickets: null, tls } as Peers, primary, request, Buffer.alloc(0), {
      principal: '',
      enforcing: 'none',
    })
  await expect(send({})).rejects.toThrow('this registry uses HTTPS')
  expect(await send(undefined)).toEqual({ status: 200, text: '1' })
  expect(seen.map(({ url, headers }) => [url, headers.authorization])).toEqual([['//127.0.0.1:1/config', undefined]])
})
