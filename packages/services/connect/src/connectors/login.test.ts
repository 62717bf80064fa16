import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { readConfig } from '../config/read.ts'
import type { SinkConnector } from '../connector.ts'
import { elasticsearchSink } from './elasticsearch/sink.ts'
import { httpSink } from './http/sink.ts'

const record = {
  topic: 'orders',
  partition: 0,
  offset: 0,
  key: 'k',
  keySchema: null,
  value: '{}',
  valueSchema: null,
  headers: [],
  timestamp: 0,
}

it.each([
  [httpSink, 'http.url', { 'max.retries': '0' }],
  [elasticsearchSink, 'connection.url', {}],
])('sends URL credentials as a header, and never reveals the password: %#', async (connector, setting, others) => {
  const logins = new Set<string | undefined>()
  const server = createServer((request, response) => {
    logins.add(request.headers.authorization)
    response.writeHead(500).end()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const sink = connector as SinkConnector
  const write = async (): Promise<void> => {
    const task = await sink.open({
      config: readConfig(sink.config, { ...others, [setting]: `http://bob:secret@${host}/x` }),
      name: 'sink',
      signal: new AbortController().signal,
      props: {},
      reportRetry: () => {},
      touch: () => {},
      logger: { log: () => {} } as never,
      reject: () => Promise.resolve(),
    })
    await task.write([record])
  }
  const error = await write().catch((one: Error) => one)
  expect(String(error)).toContain(host)
  expect(String(error)).not.toContain('secret')
  expect([...logins]).toEqual([`Basic ${Buffer.from('bob:secret').toString('base64')}`])
})
