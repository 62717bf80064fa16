// A broker sends its metrics over OTLP to a receiver that reads them with OpenTelemetry's own definitions. They must be
// those of `/metrics`.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { interopDir, pythonOtlpModules, rootDir } from '../harness/cache.ts'
import { type Child, startChild, stopChild, until } from '../harness/process.ts'

const LIMIT_MS = 60_000
const MESSAGES = 'kafka_server_brokertopicmetrics_messagesin_total'

type Attributes = readonly { readonly key: string; readonly value: { readonly stringValue: string } }[]
interface Points {
  readonly dataPoints: readonly { readonly attributes?: Attributes; readonly asDouble: number }[]
  readonly isMonotonic?: boolean
  readonly aggregationTemporality?: string
}
interface Metric {
  readonly name: string
  readonly sum?: Points
  readonly gauge?: Points
}
interface Export {
  readonly headers: Readonly<Record<string, string>>
  readonly resourceMetrics: readonly {
    readonly resource: { readonly attributes: Attributes }
    readonly scopeMetrics: readonly { readonly metrics: readonly Metric[] }[]
  }[]
}

const children: Child[] = []

function recordOf(attributes: Attributes = []): Record<string, string> {
  return Object.fromEntries(attributes.map(({ key, value }) => [key, value.stringValue]))
}

function startReceiver(port: number): Child {
  const script = join(interopDir, 'operations', 'otlp_receiver.py')
  children.push(startChild('python3', [script, String(port), pythonOtlpModules]))
  return children.at(-1)!
}

/** Starts a broker with these variables, and sends it three records. */
async function startBroker(env: Record<string, string>): Promise<{ broker: Child; http: string }> {
  const [kafkaPort, httpPort] = [await freePort(), await freePort()]
  const ports = [
    '--kafka-port',
    kafkaPort,
    '--http-port',
    httpPort,
    '--registry-port',
    0,
    '--gateway-port',
    0,
    '--connect-port',
    0,
  ]
  const args = [join(rootDir, 'packages', 'app', 'ottla', 'workspace.mjs'), 'dev', '--memory', ...ports.map(String)]
  const broker = startChild(process.execPath, args, { OTEL_METRIC_EXPORT_INTERVAL: '200', ...env })
  children.push(broker)
  const http = `http://127.0.0.1:${httpPort}`
  const isReady = async (): Promise<true | undefined> =>
    (await fetch(`${http}/readyz`).catch(() => null))?.ok || undefined
  await until('the broker is ready', LIMIT_MS, isReady, () => broker.output())
  await using kafka = new Kafka({ brokers: [`127.0.0.1:${kafkaPort}`], logger: 'error' })
  for (const value of ['a', 'b', 'c']) await kafka.producer().send('orders', { value })
  return { broker, http }
}

/** Waits for an export that has counted the three records. */
async function received(url: string, receiver: Child): Promise<{ found: Export; metrics: readonly Metric[] }> {
  const look = async () => {
    const found = (await (await fetch(url).catch(() => null))?.json()) as Export | null | undefined
    const metrics = found?.resourceMetrics[0]!.scopeMetrics[0]!.metrics ?? []
    const points = metrics.find(({ name }) => name === MESSAGES)?.sum?.dataPoints ?? []
    const count = points.find(({ attributes }) => recordOf(attributes)['topic'] === 'orders')?.asDouble
    return count === 3 ? { found: found!, metrics } : undefined
  }
  return await until('the receiver has the three records', LIMIT_MS, look, () => receiver.output())
}

afterAll(() => Promise.all(children.map((child) => stopChild(child))))

test('protobuf, with the names of /metrics, a header and compression', async () => {
  const port = await freePort()
  const receiver = startReceiver(port)
  const { broker, http } = await startBroker({
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${port}`,
    OTEL_EXPORTER_OTLP_HEADERS: 'authorization=Bearer%20abc',
    OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
    OTEL_SERVICE_NAME: 'shop-kafka',
    OTEL_RESOURCE_ATTRIBUTES: 'deployment.environment.name=test',
  })
  const page = await (await fetch(`${http}/metrics`)).text()
  const shown = Array.from(page.matchAll(/^# TYPE (.*)$/gm), ([, family]) => family!)
  const { found, metrics } = await until('all names of /metrics arrive', LIMIT_MS, async () => {
    const last = await received(`http://127.0.0.1:${port}/v1/metrics`, receiver)
    const sent = last.metrics.map(({ name, sum }) => `${name} ${sum === undefined ? 'gauge' : 'counter'}`)
    return shown.every((family) => sent.includes(family)) ? last : undefined
  })
  assert.ok(shown.length > 20)
  assert.partialDeepStrictEqual(found.headers, {
    'content-type': 'application/x-protobuf',
    'content-encoding': 'gzip',
    authorization: 'Bearer abc',
  })
  assert.partialDeepStrictEqual(recordOf(found.resourceMetrics[0]!.resource.attributes), {
    'service.name': 'shop-kafka',
    'deployment.environment.name': 'test',
  })
  assert.partialDeepStrictEqual(metrics.find(({ name }) => name === MESSAGES)!.sum, {
    isMonotonic: true,
    aggregationTemporality: 'AGGREGATION_TEMPORALITY_CUMULATIVE',
  })
  assert.equal(await stopChild(broker), 0)
})

test('JSON, to a receiver that starts late', async () => {
  const port = await freePort()
  const url = `http://127.0.0.1:${port}/own/path`
  const { broker } = await startBroker({
    OTEL_EXPORTER_OTLP_METRICS_ENDPOINT: url,
    OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
    OTEL_EXPORTER_OTLP_TIMEOUT: '1000',
  })
  const hasWarned = (): true | undefined => broker.output().includes('failed to export metrics') || undefined
  await until('the broker warns', LIMIT_MS, hasWarned, () => broker.output())
  const { found } = await received(url, startReceiver(port))
  assert.equal(found.headers['content-type'], 'application/json')
})
