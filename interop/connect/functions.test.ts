// The libraries that functions use read the requests of the HTTP sink.

import { createHash, createHmac, type Hash, type Hmac } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { Kafka } from '@ottla/client'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { cacheDir } from '../harness/cache.ts'
import { until } from '../harness/process.ts'
import { freshStart } from '../harness/targets/ottla.ts'
import { create, LIMIT_MS } from './stage.ts'
import { SHORT_GROUP_SESSIONS, SHORT_SESSIONS, startWorker } from './workers.ts'

interface Call {
  readonly headers: IncomingHttpHeaders
  readonly body: string
}
type Handler = (event: { records: Record<string, unknown>[] }, context: object) => unknown

const load = createRequire(join(cacheDir, 'npm-functions', 'index.js'))
const { kafkaConsumer } = load('@aws-lambda-powertools/kafka') as {
  kafkaConsumer: (handler: Handler, config: object) => (event: unknown, context: object) => Promise<unknown>
}
const { HTTP } = load('cloudevents') as { HTTP: { toEvent(call: Call): { validate(): boolean }[] } }
const { Webhook } = load('standardwebhooks') as {
  Webhook: new (secret: string) => { verify(body: string, headers: object): unknown }
}
const { SignatureV4 } = load('@smithy/signature-v4') as {
  SignatureV4: new (options: object) => { sign(request: object, options: object): Promise<Call> }
}

const broker = await freshStart(SHORT_GROUP_SESSIONS)
const kafka = new Kafka({ brokers: [broker.bootstrap], logger: 'error' })
const dir = mkdtempSync(join(tmpdir(), 'interop-functions-'))
const worker = await startWorker('ottla', 'functions', broker.bootstrap, dir, SHORT_SESSIONS)
afterAll(async () => {
  await worker.stop()
  await kafka.close()
  await broker.kill()
  rmSync(dir, { recursive: true })
})

const BYTES = 'org.apache.kafka.connect.converters.ByteArrayConverter'
const OWN = { ce_specversion: '1.0', ce_id: 'e-7', ce_source: '/shop', ce_type: 'order.paid' }
await kafka.admin().topics.create({ name: 'shop.orders', partitions: 1, configs: { 'retention.ms': '-1' } })
await kafka.producer().sendBatch('shop.orders', [
  { key: 'a', value: '{"city":"Zürich"}', timestamp: 1000 },
  { value: '{"total":2}', timestamp: 2000, headers: OWN },
])

async function callsOf(name: string, count: number, settings: Record<string, string>): Promise<Call[]> {
  const calls: Call[] = []
  const server = createServer((request, response) => {
    void text(request).then((body) => response.end(void calls.push({ headers: request.headers, body })))
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => server.close().closeAllConnections())
  await create(worker, name, {
    'connector.class': 'HttpSink',
    topics: 'shop.orders',
    'key.converter': BYTES,
    'value.converter': BYTES,
    'http.url': `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    ...settings,
  })
  return await until('the calls', LIMIT_MS, () => (calls.length >= count ? calls : undefined), worker.output)
}

test("Lambda Powertools reads Lambda's event", async () => {
  const [call] = await callsOf('lambda', 1, { 'http.format': 'lambda', 'batching.enabled': 'true' })
  const handler = kafkaConsumer(
    ({ records }) => records.map(({ topic, offset, key, value, headers }) => ({ topic, offset, key, value, headers })),
    { value: { type: 'json' } },
  )
  const headers = Object.entries(OWN).map(([name, value]) => ({ [name]: value }))
  expect(await handler(JSON.parse(call!.body), {})).toEqual([
    { topic: 'shop.orders', offset: 0, key: 'a', value: { city: 'Zürich' }, headers: [] },
    { topic: 'shop.orders', offset: 1, value: { total: 2 }, headers },
  ])
})

test.each([
  ['binary', false],
  ['structured', false],
  ['structured', true],
])('the SDK of CloudEvents reads the %s mode, with batches: %s', async (mode, isBatch) => {
  const settings = { 'http.format': `cloudevents-${mode}`, 'batching.enabled': String(isBatch) }
  const events = (await callsOf(`${mode}-${isBatch}`, isBatch ? 1 : 2, settings)).flatMap((call) => HTTP.toEvent(call))
  expect(events.map((event) => event.validate())).toEqual([true, true])
  const first = {
    id: expect.stringMatching(/^shop\.orders:0:0:[\da-f]{16}$/) as unknown,
    source: '/topics/shop.orders',
    type: 'kafka.record',
    partitionkey: 'a',
  }
  expect(events).toMatchObject([
    { ...first, time: '1970-01-01T00:00:01.000Z', data: { city: 'Zürich' } },
    { specversion: '1.0', id: 'e-7', source: '/shop', type: 'order.paid', data: { total: 2 } },
  ])
})

test('the library of Standard Webhooks accepts the old and the new secret, and no other', async () => {
  const [old, next, other] = [1, 2, 3].map((byte) => `whsec_${Buffer.alloc(32, byte).toString('base64')}`)
  const text = { 'value.converter': 'org.apache.kafka.connect.storage.StringConverter' }
  const calls = await callsOf('webhooks', 2, { ...text, 'http.webhook.secret': `${old} ${next}` })
  const read = (secret: string): unknown[] =>
    calls.map(({ body, headers }) => new Webhook(secret).verify(body, headers))
  for (const secret of [old!, next!]) expect(read(secret)).toEqual([{ city: 'Zürich' }, { total: 2 }])
  expect(() => read(other!)).toThrow('No matching signature')
})

test("a request for Lambda has the signature that AWS's SDK makes", async () => {
  const keys = { 'aws.lambda.region': 'eu-west-1', 'aws.access.key.id': 'AKID', 'aws.secret.access.key': 'secret' }
  const [{ headers, body }] = (await callsOf('signed', 1, { 'http.format': 'lambda', ...keys })) as [Call]
  const sha256 = function (key?: Buffer): Hash | Hmac {
    return key === undefined ? createHash('sha256') : createHmac('sha256', key)
  }
  const credentials = { accessKeyId: 'AKID', secretAccessKey: 'secret' }
  const signer = new SignatureV4({ service: 'lambda', region: 'eu-west-1', credentials, sha256 })
  const request = { method: 'POST', path: '/', headers: { host: headers.host }, body }
  const signingDate = new Date(String(headers['x-amz-date']).replace(/(....)(..)(..)T(..)(..)/, '$1-$2-$3T$4:$5:'))
  expect(headers.authorization).toBe((await signer.sign(request, { signingDate })).headers.authorization)
})
