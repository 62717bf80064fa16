/**
 * PushTelemetry, version 0 (KIP-714): receives client metrics, which the broker exports. Requires no permission.
 *
 * - UNKNOWN_SUBSCRIPTION_ID: the subscription has changed, and the client must fetch it again.
 * - THROTTLING_QUOTA_EXCEEDED: the client pushes too often.
 * - A closing client sends a final push with `terminating`.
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
