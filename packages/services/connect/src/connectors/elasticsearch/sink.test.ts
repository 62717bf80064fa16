import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect, it, onTestFinished, vi } from 'vitest'
import { readConfig } from '../../config/read.ts'
import type { SinkConnector, SinkRecord } from '../../connector.ts'
import { RetriableError } from '../../errors.ts'
import { BulkWriter } from './bulk-writer.ts'
import type { SearchClient } from './client.ts'
import { searchConfig } from './config.ts'
import { operationOf } from './document.ts'
import { elasticsearchSink } from './sink.ts'

const sink = elasticsearchSink as SinkConnector

const BULK_CONTEXT = { onMalformed: async () => {}, reject: async () => {}, maxBytes: Infinity }
const MAX_REQUEST_BYTES = 1000

const record = (offset: number, value: unknown): SinkRecord => ({
  topic: 'Orders',
  partition: 0,
  offset,
  key: 'k',
  keySchema: null,
  value,
  valueSchema: null,
  headers: [],
  timestamp: 0,
})

/** Each request to `_bulk` gets the next of these results for its documents. */
async function openSink(
  responses: readonly (readonly object[])[],
  props: Record<string, string> = {},
  hasSecrets = false,
) {
  const logged: unknown[] = []
  const left = [...responses]
  const bulks: string[] = []
  const rejected: string[] = []
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const body = await text(request)
    response.setHeader('content-type', 'application/json')
    if (request.url !== '/_bulk') return void response.end('{"cluster_name":"search","version":{}}')
    if (body.length > MAX_REQUEST_BYTES) return void response.writeHead(413).end()
    bulks.push(body)
    const items = left.shift()!.map((result) => ({ index: { _index: 'orders', ...result } }))
    response.end(JSON.stringify({ errors: true, items }))
  }
  const server = createServer((request, response) => void answer(request, response))
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const task = await sink.open({
    config: readConfig(sink.config, { 'connection.url': url, ...props }),
    name: 'sink',
    signal: new AbortController().signal,
    props: {},
    reportRetry: () => {},
    touch: () => {},
    hasSecrets: () => hasSecrets,
    logger: { log: (...entry: unknown[]) => logged.push(entry) } as never,
    reject: async (_record, { message }) => void rejected.push(message),
  })
  return { task, bulks, rejected, logged }
}

it('writes again if the server is busy, and rejects only documents that it refuses', async () => {
  const refused = { status: 400, error: { type: 'mapper_parsing_exception', reason: 'not a date' } }
  const { task, bulks, rejected } = await openSink([
    [refused, { status: 429 }],
    [refused, { status: 201 }],
  ])
  const records = [record(4, { day: 'x' }), record(5, { day: 'y' })]
  await expect(task.write(records)).rejects.toThrow(RetriableError)
  expect(rejected).toEqual([])
  await task.write(records)
  expect(rejected).toEqual(['mapper_parsing_exception: not a date'])
  expect(bulks[1]).toBe(bulks[0])
  expect(bulks[0]!.split('\n')[0]).toBe(
    '{"index":{"_index":"orders","_id":"k","version":4,"version_type":"external_gte"}}',
  )
})

it('recognizes a replayed document behind a rollover alias', async () => {
  const config = readConfig(searchConfig, { 'connection.url': 'http://a', 'key.ignore': 'true' })
  const conflict = { _index: 'orders-2', status: 409, error: { type: 'version_conflict_engine_exception', reason: '' } }
  const request = vi.fn<SearchClient['request']>()
  for (const body of [
    { errors: true, items: [{ create: conflict }] },
    { docs: [{ error: { reason: 'alias [orders] has more than one index associated with it' } }] },
    { docs: [{ _source: { a: 1 } }] },
  ]) {
    request.mockImplementationOnce(async (_method, _path, _body, read) => read({ ok: true, json: () => body } as never))
  }
  const writer = new BulkWriter({ request } as unknown as SearchClient, BULK_CONTEXT)
  await writer.write([operationOf(config, record(1, { a: 1 }))!])
  expect(request).toHaveBeenLastCalledWith(
    'POST',
    '/_mget',
    '{"docs":[{"_index":"orders-2","_id":"Orders+0+1"}]}',
    expect.any(Function),
  )
})

it('topic.index.map names the index of a topic', () => {
  const config = readConfig(searchConfig, { 'connection.url': 'http://a', 'topic.index.map': 'Order:x,Orders:sales' })
  expect(operationOf(config, record(1, { a: 1 }))?.target._index).toBe('sales')
})

it.each([true, false])('a warning quotes a value only if records have no secrets (secrets: %s)', async (hasSecrets) => {
  const refused = { status: 400, error: { type: 'mapper_parsing_exception', reason: "Preview of value: 'ada@'" } }
  const { task, logged } = await openSink([[refused]], { 'behavior.on.malformed.documents': 'warn' }, hasSecrets)
  await task.write([record(4, { day: 'ada@' })])
  expect(JSON.stringify(logged)).toContain('mapper_parsing_exception')
  expect(JSON.stringify(logged).includes('ada@')).toBe(!hasSecrets)
})

it.each([
  ['too few results', [{ status: 201 }]],
  ['a failure without an error', [{ status: 201 }, { status: 404 }]],
])('writes again after a response with %s', async (_, results) => {
  const { task } = await openSink([results])
  await expect(task.write([record(0, { a: 1 }), record(1, { a: 2 })])).rejects.toThrow(RetriableError)
})

it('overrides a newer version of a document only while the task owns the partition', async () => {
  const config = readConfig(searchConfig, { 'connection.url': 'http://a' })
  const error = { type: 'version_conflict_engine_exception', reason: 'current version [9] is higher' }
  let overwrites = 0
  const request: SearchClient['request'] = async (_method, _path, body, read) => {
    const isAccepted = String(body).includes('"version":9')
    if (isAccepted) overwrites++
    const index = { _index: 'orders', ...(isAccepted ? { status: 200 } : { status: 409, error }) }
    return read({ ok: true, json: () => ({ items: [{ index }] }) } as never)
  }
  const write = (confirmOwnership: () => Promise<void>): Promise<void> => {
    const writer = new BulkWriter({ request } as SearchClient, { ...BULK_CONTEXT, confirmOwnership })
    return writer.write([operationOf(config, record(1, { a: 1 }))!])
  }
  await expect(write(() => Promise.reject(new Error('fenced')))).rejects.toThrow('fenced')
  expect(overwrites).toBe(0)
  await write(() => Promise.resolve())
  expect(overwrites).toBe(1)
})

it('keeps requests within bulk.size.bytes', async () => {
  const { task, bulks } = await openSink([[{ status: 201 }, { status: 201 }], [{ status: 201 }]], {
    'bulk.size.bytes': '200',
  })
  await task.write([0, 1, 2].map((offset) => record(offset, { a: 1 })))
  expect(bulks.map((body) => body.match(/"version":\d/g)!.join())).toEqual(['"version":0,"version":1', '"version":2'])
})

it('splits a request after a 413, and rejects only a document that is too large alone', async () => {
  const { task, bulks, rejected } = await openSink([[{ status: 201 }], [{ status: 201 }]])
  await task.write([600, 2000, 600].map((length, offset) => record(offset, { text: 'x'.repeat(length) })))
  expect(bulks.join().match(/"version":\d/g)).toEqual(['"version":0', '"version":2'])
  expect(rejected).toEqual([expect.stringContaining('request size limit')])
})

it.each([
  ['node_closed_exception', true],
  ['security_exception', false],
])('after %s, writes again: %s', async (type, isRetriable) => {
  const { task } = await openSink([[{ status: 403, error: { type, reason: '' } }]])
  const error = await Promise.resolve(task.write([record(0, { a: 1 })])).catch((failure: unknown) => failure)
  expect(error).toBeInstanceOf(Error)
  expect(error instanceof RetriableError).toBe(isRetriable)
})
