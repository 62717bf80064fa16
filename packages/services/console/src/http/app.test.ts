import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { KafkaError } from '@ottla/client'
import { toRequestListener } from '@ottla/http'
import { expect, it, onTestFinished } from 'vitest'
import { consoleApp } from './app.ts'
import { ApiError, type Call, type Route } from './route.ts'

/** Returns the URL of a route that runs `run`. */
async function serve(run: Route['run']): Promise<string> {
  const route: Route = {
    method: 'GET',
    path: '/api/lines',
    permission: 'read',
    summary: '',
    responseType: 'RecordRow',
    run,
  }
  const server = createServer(
    toRequestListener(consoleApp([route], () => ({ access: { role: null, isReadOnly: false } }) as Call, '')),
  ).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/api/lines`
}

it('waits for a slow reader, and stops when the reader leaves', async () => {
  let count = 0
  let wasAborted: boolean | null = null
  const url = await serve(async function* ({ signal }) {
    try {
      for (; count < 1000; count++) yield await Promise.resolve('x'.repeat(1_000_000))
    } finally {
      wasAborted = signal.aborted
    }
  })
  const reader = (await fetch(url)).body!.getReader()
  await reader.read()
  await reader.cancel()
  await expect.poll(() => wasAborted, { timeout: 30_000 }).toBe(true)
  expect(count).toBeLessThan(100)
})

it.each([
  ['GROUP_AUTHORIZATION_FAILED', false, 403],
  ['UNKNOWN_TOPIC_OR_PARTITION', true, 404],
  ['INVALID_CONFIG', false, 400],
  ['NOT_LEADER_OR_FOLLOWER', true, 502],
])('maps the Kafka error %s to an HTTP status', async (code, retriable, status) => {
  const url = await serve(() => Promise.reject(new KafkaError(code, 'failed', { retriable })))
  expect((await fetch(url)).status).toBe(status)
})

it('gives an error its status before the first line, and sends it as the last line after that', async () => {
  const url = await serve(async function* ({ query }) {
    if (query.has('late')) yield await Promise.resolve({ n: 1 })
    throw new ApiError(409, 'WRONG', 'no')
  })
  const failure = '{"error":{"code":"WRONG","message":"no"}}'
  const [early, late] = [await fetch(url), await fetch(`${url}?late`)]
  expect([early.status, await early.text()]).toEqual([409, failure])
  expect([late.status, await late.text()]).toEqual([200, `{"n":1}\n${failure}\n`])
  expect(late.headers.get('content-type')).toBe('application/x-ndjson')
})
