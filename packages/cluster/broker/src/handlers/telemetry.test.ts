import { ZERO_UUID } from '@ottla/base'
import { ConfigResourceType } from '@ottla/metadata'
import {
  compress,
  createConfigRecord,
  createGetTelemetrySubscriptionsRequest,
  createPushTelemetryRequest,
  ErrorCode,
  type GetTelemetrySubscriptionsResponse,
  metadataRecord,
  type PushTelemetryResponse,
} from '@ottla/protocol'
import { beforeEach, expect, it } from 'vitest'
import { TestNode } from '../handler.test-support.ts'
import { getTelemetrySubscriptionsHandler } from './071-get-telemetry-subscriptions.ts'
import { pushTelemetryHandler } from './072-push-telemetry.ts'

const GZIP = 1
const LATENCY = 'org.apache.kafka.producer.request.latency.avg'
const TOTAL = 'org.apache.kafka.producer.record.send.total'

let node: TestNode
beforeEach(async () => {
  node = await TestNode.start()
})

async function configure(values: Readonly<Record<string, string>>): Promise<void> {
  const resource = { resourceType: ConfigResourceType.CLIENT_METRICS, resourceName: 'all' }
  const records = Object.entries(values).map(([name, value]) =>
    metadataRecord('ConfigRecord', 0, createConfigRecord({ ...resource, name, value })),
  )
  await node.replay(...records)
}

const ask = (clientInstanceId = ZERO_UUID, clientId = 'shop') =>
  node.ask<object, GetTelemetrySubscriptionsResponse>(
    getTelemetrySubscriptionsHandler,
    createGetTelemetrySubscriptionsRequest({ clientInstanceId }),
    0,
    {},
    clientId,
  )

async function push(
  of: GetTelemetrySubscriptionsResponse,
  metrics: Buffer,
  more: object = {},
  clientId = 'shop',
): Promise<number> {
  const { clientInstanceId, subscriptionId } = of
  const request = createPushTelemetryRequest({ clientInstanceId, subscriptionId, metrics, ...more })
  const { errorCode } = await node.ask<object, PushTelemetryResponse>(pushTelemetryHandler, request, 0, {}, clientId)
  return errorCode
}

function field(number: number, content: Buffer | string): Buffer {
  const bytes = Buffer.from(content)
  return Buffer.concat([Buffer.from([number * 8 + 2, 128 + (bytes.length % 128), bytes.length >> 7]), bytes])
}

function point(value: number, label = 'node_id'): Buffer {
  const bytes = Buffer.alloc(9, 4 * 8 + 1)
  bytes.writeDoubleLE(value, 1)
  const attribute = field(7, Buffer.concat([field(1, label), field(2, field(1, '5'))]))
  return field(1, Buffer.concat([bytes, attribute]))
}

/** The latency is a gauge, and the total has what was added since the last report. */
function report(latency: number, total: number, label?: string): Buffer {
  const gauge = field(2, Buffer.concat([field(1, LATENCY), field(5, point(latency, label))]))
  const delta = Buffer.from([2 * 8, 1])
  const sum = field(2, Buffer.concat([field(1, TOTAL), field(7, Buffer.concat([point(total), delta]))]))
  return field(1, field(2, Buffer.concat([gauge, sum])))
}

const shown = () =>
  [...node.metrics.samples()]
    .filter(({ id }) => id.tags?.['client_instance_id'] !== undefined)
    .map(({ id, value }) => [id.name, value])

it('asks clients for the metrics of every subscription that matches them', async () => {
  expect(await ask()).toMatchObject({ requestedMetrics: [], pushIntervalMs: 300_000 })
  await configure({ metrics: 'b,a', match: 'client_id=sh.*,client_source_address=10\\..*', 'interval.ms': '5000' })
  expect(await ask()).toMatchObject({ requestedMetrics: ['a', 'b'], pushIntervalMs: 5000 })
  expect(await ask(ZERO_UUID, 'a shop')).toMatchObject({ requestedMetrics: [] })
})

it('exports client metrics, and expires those of idle clients', async () => {
  await configure({ metrics: '*', 'interval.ms': '5000' })
  const subscription = await ask()
  expect(await push(subscription, compress(GZIP, report(12.5, 3)), { compressionType: GZIP })).toBe(0)
  expect(await push(subscription, report(1, 1))).toBe(ErrorCode.THROTTLING_QUOTA_EXCEEDED)
  await node.clock.runFor(5000)
  expect(await push(subscription, report(10, 4))).toBe(0)
  expect(shown()).toEqual([
    [LATENCY.replaceAll('.', '_'), 10],
    [TOTAL.replaceAll('.', '_'), 7],
  ])
  await node.clock.runFor(15_000)
  expect(shown()).toEqual([])
})

it('exports only subscribed metrics, without oversized or invalid labels', async () => {
  expect(await push(await ask(), report(1, 1))).toBe(0)
  expect(shown()).toEqual([])
  await configure({ metrics: 'org.apache.kafka.producer.record', 'interval.ms': '5000' })
  expect(await push(await ask(), report(1, 1))).toBe(0)
  expect(shown()).toEqual([[TOTAL.replaceAll('.', '_'), 1]])
  await configure({ metrics: LATENCY })
  const long = 'x'.repeat(32_000)
  expect(await push(await ask(ZERO_UUID, long), report(1, 1), {}, long)).toBe(0)
  for (const label of ['', '__name__']) {
    expect(await push(await ask(), report(1, 1, label))).toBe(ErrorCode.INVALID_RECORD)
  }
  expect(shown()).toHaveLength(1)
})

it('rejects damaged and huge reports, and those of an old subscription', async () => {
  await configure({ metrics: '*', 'interval.ms': '5000' })
  const pushed = async (metrics: Buffer, more: object = {}) => await push(await ask(), metrics, more)
  expect(await pushed(Buffer.from([10, 100, 1]))).toBe(ErrorCode.INVALID_RECORD)
  expect(await pushed(report(1, 1), { compressionType: GZIP })).toBe(ErrorCode.INVALID_RECORD)
  expect(await pushed(report(1, 1), { compressionType: 7 })).toBe(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE)
  const bomb = compress(GZIP, Buffer.alloc(20_000_000))
  expect(await pushed(bomb, { compressionType: GZIP })).toBe(ErrorCode.TELEMETRY_TOO_LARGE)
  expect(await pushed(report(1, 1), { subscriptionId: 5 })).toBe(ErrorCode.UNKNOWN_SUBSCRIPTION_ID)
  expect(await pushed(report(1, 1), { clientInstanceId: ZERO_UUID })).toBe(ErrorCode.INVALID_REQUEST)
})
