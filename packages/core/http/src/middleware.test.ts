import { once } from 'node:events'
import { createServer, get, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { audit, authenticate, createApp, limitRequests, toRequestListener } from './index.ts'
import { Quota } from './quota.ts'

it('holds the user and its quota until the handler returns, even if the client disconnects', async () => {
  let disposals = 0
  const user = {
    principal: 'User:alice',
    [Symbol.dispose]: () => {
      disposals++
    },
  }
  const quota = new Quota({ resource: 'requests', capacity: 1 })
  const started = Promise.withResolvers<ServerResponse>()
  const result = Promise.withResolvers<Response>()
  const app = createApp().get(
    '/',
    authenticate(() => user),
    limitRequests(quota),
    ({ env }) => {
      started.resolve(env.outgoing)
      return result.promise
    },
  )
  const server = createServer(toRequestListener(app))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const request = get(`http://127.0.0.1:${(server.address() as AddressInfo).port}`).on('error', () => {})
  const outgoing = await started.promise
  request.destroy()
  await once(outgoing, 'close')
  expect([quota.violation(user)?.status, disposals]).toEqual([429, 0])
  result.resolve(new Response())
  await expect.poll(() => [quota.violation(user), disposals]).toEqual([null, 1])
})

it('audits a change that fails after its status was sent', async () => {
  const audited: (readonly string[])[] = []
  const outcome = Promise.withResolvers<string | null>()
  const app = createApp().all(
    '*',
    authenticate(() => ({ principal: 'User:alice' })),
    audit(({ errors }) => void audited.push(errors)),
    ({ env }) => {
      env.onChange?.('SQL drop', 'SQL', 'orders', outcome.promise)
      return new Response()
    },
  )
  const server = createServer(toRequestListener(app))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  outcome.resolve('STATEMENT_FAILED')
  await expect.poll(() => audited).toEqual([['STATEMENT_FAILED']])
})

it('audits the query string only for changes, and never a token', async () => {
  const paths: string[] = []
  const app = createApp().all(
    '*',
    authenticate(() => ({ principal: 'User:alice' })),
    audit(({ details }) => void paths.push(details.path)),
    ({ env, req }) => {
      if (req.method === 'DELETE') env.onChange?.('DELETE /subject', 'SUBJECT', 'orders')
      return new Response(null, { status: 403 })
    },
  )
  const server = createServer(toRequestListener(app))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  await fetch(`${url}/events?key=alice@example.com`)
  await fetch(`${url}/subject?permanent=true&token=secret`, { method: 'DELETE' })
  expect(paths).toEqual(['/events', '/subject?permanent=true'])
})
