import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { readConfig } from '../../config/read.ts'
import type { SinkConnector, SinkRecord } from '../../connector.ts'
import { decimalSchema, struct } from '../../data/schema.ts'
import { httpSink } from './sink.ts'

it('sends more headers, decimals in the chosen format, and batches of one record as batches', async () => {
  const got: string[] = []
  const server = createServer((request, response) => {
    void text(request).then((body) => response.end(void got.push(`${String(request.headers['x-shop'])} ${body}`)))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => server.close().closeAllConnections())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const record = { value: { price: '2.50' }, valueSchema: struct({ price: decimalSchema(2) }) } as SinkRecord
  const batch = { 'batching.enabled': 'true', 'batch.max.size': '1', 'batch.prefix': '[', 'batch.suffix': ']' }
  for (const more of [{}, { ...batch, 'decimal.format': 'NUMERIC' }]) {
    const config = readConfig(httpSink.config, { 'http.url': url, 'http.headers.additional': 'X-Shop:a:b', ...more })
    const task = await (httpSink as SinkConnector).open({
      config,
      props: {},
      touch: () => {},
      signal: new AbortController().signal,
    } as never)
    await task.write([record])
  }
  expect(got).toEqual(['a:b {"price":"APo="}', 'a:b [{"price":2.50}]'])
})
