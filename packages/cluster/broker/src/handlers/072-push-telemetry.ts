/**
 * PushTelemetry, version 0 (KIP-714): a client reports its metrics. The broker shows them with its own. Everybody may
 * report.
 *
 * - UNKNOWN_SUBSCRIPTION_ID: the configs have changed, and the client asks again. THROTTLING_QUOTA_EXCEEDED: it reports
 *   too often.
 * - A client that ends sends a last report with `terminating`.
 */
import {
  createPushTelemetryResponse,
  type PushTelemetryRequest,
  PushTelemetryRequestType,
  type PushTelemetryResponse,
  PushTelemetryResponseType,
} from '@ottla/protocol'
import { type AnyHandler, handler } from '../handler.ts'
import { telemetryClientOf } from '../telemetry/telemetry-client.ts'

export const pushTelemetryHandler: AnyHandler = handler<PushTelemetryRequest, PushTelemetryResponse>({
  request: PushTelemetryRequestType,
  response: PushTelemetryResponseType,
  handle: (request, call) => {
    const client = telemetryClientOf(request.clientInstanceId, call)
    return createPushTelemetryResponse({ errorCode: call.broker.telemetry.push(client, request) })
  },
})
