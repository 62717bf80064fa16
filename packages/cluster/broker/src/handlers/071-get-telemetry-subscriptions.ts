/**
 * GetTelemetrySubscriptions, version 0 (KIP-714): tells a client which of its metrics it should send, and how often.
 * Requires no permission.
 *
 * - `client-metrics` configs define the subscriptions. Without them, the client sends nothing and asks again later.
 * - A new client gets its instance id here.
 */
import { randomUuid, ZERO_UUID } from '@ottla/base'
import {
  CompressionCodec,
  createGetTelemetrySubscriptionsResponse,
  type GetTelemetrySubscriptionsRequest,
  GetTelemetrySubscriptionsRequestType,
  type GetTelemetrySubscriptionsResponse,
  GetTelemetrySubscriptionsResponseType,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'
import { telemetryClientOf } from '../telemetry/telemetry-client.ts'

const { ZSTD, LZ4, GZIP, SNAPPY } = CompressionCodec

export const getTelemetrySubscriptionsHandler: AnyHandler = handler<
  GetTelemetrySubscriptionsRequest,
  GetTelemetrySubscriptionsResponse
>({
  request: GetTelemetrySubscriptionsRequestType,
  response: GetTelemetrySubscriptionsResponseType,
  handle: subscribe,
})

function subscribe(request: GetTelemetrySubscriptionsRequest, call: Call): GetTelemetrySubscriptionsResponse {
  const { telemetry, random } = call.broker
  const clientInstanceId = request.clientInstanceId === ZERO_UUID ? randomUuid(random) : request.clientInstanceId
  const subscription = telemetry.subscribe(telemetryClientOf(clientInstanceId, call))
  if (typeof subscription === 'number') return createGetTelemetrySubscriptionsResponse({ errorCode: subscription })
  return createGetTelemetrySubscriptionsResponse({
    clientInstanceId,
    subscriptionId: subscription.id,
    acceptedCompressionTypes: [ZSTD, LZ4, GZIP, SNAPPY],
    pushIntervalMs: subscription.intervalMs,
    telemetryMaxBytes: telemetry.maxBytes,
    deltaTemporality: true,
    requestedMetrics: [...subscription.metrics],
  })
}
