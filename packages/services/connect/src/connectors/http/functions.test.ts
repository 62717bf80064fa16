/** The sink in a worker, with a server that fails in many ways. interop/connect/functions has the judges of formats. */
import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import type { ProducerRecord } from '@ottla/client'
import { expect, it, onTestFinished, vi } from 'vitest'
import type { Props } from '../../config/read.ts'
import { startConnect, WAIT } from '../../connect.test-support.ts'
import { parseRetryAfter } from './endpoint.ts'

const BYTES = 'org.apache.kafka.connect.converters.ByteArrayConverter'
const TEXT = 'org.apache.kafka.connect.storage.StringConverter'
const TOLERANT = { 'errors.tolerance': 'all', 'errors.deadletterqueue.topic.name': 'dead' }
const BATCHES = { 'batching.enabled': 'true', 'batch.separator': ',', 'batch.suffix': '' }
type Respond = (body: string, response: ServerResponse, headers: IncomingHttpHeaders) => unknown

async function start(records: readonly (string | ProducerRecord)[], settings: Props, respond: Respond) {
  const { ask, kafka } = await startConnect()
  const bodies: string[] = []
  const server = createServer((request, response) => {
    void text(request).then((body) => {
      if (bodies.push(body)) respond(body, response, request.headers)
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => server.close().closeAllConnections())
  await kafka.admin().topics.create(['in', 'dead'].map((name) => ({ name, partitions: 1 })))
  await kafka.producer().sendBatch(
    'in',
    records.map((value) => (typeof value === 'string' ? { value } : value)),
  )
  const created = await ask('PUT', '/connectors/out/config', {
    'connector.class': 'HttpSink',
    topics: 'in',
    'key.converter': TEXT,
    'value.converter': TEXT,
    'http.url': `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    'retry.backoff.ms': '1',
    ...settings,
  })
  const shows = (path: string, part: string): Promise<void> =>
    vi.waitFor(async () => expect(JSON.stringify(await ask('GET', `/connectors/out/${path}`))).toContain(part), WAIT)
  const dead = async (): Promise<string[]> => {
    const values: string[] = []
    await kafka.producer().send('dead', { value: 'end' })
    const consumer = kafka.consumer({ groupId: 'dead', topics: ['dead'], autoOffsetReset: 'earliest' })
    await consumer.run({
      eachRecord: ({ value }) => {
        if (String(value) === 'end') consumer.stop()
        else values.push(String(value))
      },
    })
    return values
  }
  const done = (): Promise<void> => shows('offsets', `"kafka_offset":${records.length}}`)
  return { created, bodies, dead, done, shows }
}

it('splits a failed batch, and only its bad record becomes a dead letter', async () => {
  const { bodies, done, dead } = await start(['a', 'b', 'bad', 'c'], { ...TOLERANT, ...BATCHES }, (body, response) =>
    response.writeHead(body.includes('bad') ? 500 : 200).end(),
  )
  await done()
  expect(bodies).toEqual(['a,b,bad,c', 'a,b,bad,c', 'a,b', 'bad,c', 'bad', 'bad', 'c'])
  expect(await dead()).toEqual(['bad'])
})

it('splits a batch that is too large, even if errors are not tolerated', async () => {
  const { bodies, done } = await start(['a', 'b', 'c'], BATCHES, (body, response) =>
    response.writeHead(body.length > 3 ? 413 : 200).end(),
  )
  await done()
  expect(bodies).toEqual(['a,b,c', 'a,b', 'c'])
})

it.each([401, 404, 302])('status %i fails the task without writing dead letters', async (status) => {
  const { shows, dead, bodies } = await start(['a', 'b'], TOLERANT, (_, response) =>
    response.writeHead(status, { location: '/inner' }).end(),
  )
  await shows('status', 'FAILED')
  await shows('status', `responded with ${status}`)
  expect([new Set(bodies), await dead()]).toEqual([new Set(['a']), []])
})

it('retries an unavailable server beyond max.retries', async () => {
  const statuses = [502, 503, 504, 522, 522, 200]
  const { done, dead } = await start(['a'], TOLERANT, (_, response) => response.writeHead(statuses.shift()!).end())
  await done()
  expect([statuses, await dead()]).toEqual([[], []])
})

it('waits for a busy server without using up its retries, with the same id', async () => {
  const ids: unknown[] = []
  const settings = { ...TOLERANT, 'max.retries': '0', 'http.webhook.secret': `whsec_${'a'.repeat(32)}` }
  const { done, dead } = await start(['a'], settings, (_, response, headers) =>
    response.writeHead([429, 503, 200][ids.push(headers['webhook-id']) - 1]!, { 'retry-after': '0' }).end(),
  )
  await done()
  expect([ids, await dead()]).toEqual([[expect.stringMatching(/^in:0:0:[\da-f]{16}$/), ids[0], ids[0]], []])
  const asked = ['7', 'Thu, 01 Jan 1970 00:01:00 GMT', '-1', 'soon', null]
  expect(asked.map((one) => parseRetryAfter(one, 1000))).toEqual([7000, 59_000, null, null, null])
})

it('makes no request while the pause of Retry-After lasts, and shows why', async () => {
  const { shows, bodies } = await start(['a'], {}, (_, response) =>
    response.writeHead(429, { 'retry-after': '600' }).end(),
  )
  await shows('status', 'responded with 429')
  await new Promise((resolve) => setTimeout(resolve, 300))
  expect(bodies).toEqual(['a'])
})

it('sends concurrently up to the limit, but serially for each key', async () => {
  const records = Array.from({ length: 24 }, (_, n) => ({ key: `k${n % 6}`, value: `k${n % 6} ${n}` }))
  const open = new Map<string, ServerResponse>()
  const { bodies, done } = await start(records, { 'http.concurrency': '3', 'max.retries': '0' }, (body, response) => {
    if (open.has(body[1]!)) return void response.writeHead(400).end()
    if (open.set(body[1]!, response).size < 3) return
    for (const one of open.values()) one.end()
    open.clear()
  })
  await done()
  const byKey = (one: string, other: string): number => Number(one[1]) - Number(other[1])
  expect(bodies.toSorted(byKey)).toEqual(records.map(({ value }) => value).toSorted(byKey))
})

it('a call that takes longer than max.poll.interval.ms is not repeated', async () => {
  const settings = { 'consumer.override.max.poll.interval.ms': '2000' }
  const { bodies, done } = await start(['a'], settings, (_, response) => setTimeout(() => response.end(), 3500))
  await done()
  expect(bodies).toEqual(['a'])
})

it('sends Lambda function errors and configured timeouts to the dead letter queue', async () => {
  const settings = { ...TOLERANT, 'max.retries': '0', 'http.timeout': '1', 'http.record.errors': 'timeout' }
  const { done, dead } = await start(['slow', 'throws'], settings, (body, response) => {
    if (body === 'throws') response.writeHead(200, { 'x-amz-function-error': 'Unhandled' }).end()
  })
  await done()
  expect(await dead()).toEqual(['slow', 'throws'])
})

it('CloudEvents keep large numbers and bytes, and a record that does not fit blocks nothing', async () => {
  const records = [
    '{"id":9007199254740993}',
    '1,"type":"forged"',
    { value: '1', headers: { 'ce_bad name': 'x' } },
    { value: Buffer.of(0xff), headers: { 'content-type': 'image/png' } },
  ]
  const settings = { ...TOLERANT, 'value.converter': BYTES, 'http.format': 'cloudevents-structured' }
  const { bodies, done, dead } = await start(records, settings, (_, response) => response.end())
  await done()
  expect(bodies.map((body) => body.slice(body.indexOf('"datac')))).toEqual([
    '"datacontenttype":"application/json","data":{"id":9007199254740993}}',
    '"datacontenttype":"image/png","data_base64":"/w=="}',
  ])
  expect(await dead()).toEqual(['1,"type":"forged"', '1'])
})

it.each([
  [{ ...BATCHES, 'http.format': 'cloudevents-binary' }, 'Use http.format=cloudevents-structured'],
  [{ 'http.webhook.secret': 'my-secret' }, 'Expected whsec_'],
])('refuses %j', async (settings, advice) => {
  const created = JSON.stringify((await start(['a'], settings, () => {})).created)
  expect(created).toContain(advice)
  expect(created).not.toContain('my-secret')
})
