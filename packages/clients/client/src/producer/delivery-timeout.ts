import { ErrorCode } from '@ottla/protocol'
import { KafkaError } from '../errors.ts'

export function deliveryTimeoutError(
  timeoutMs: number,
  reason: string,
  details: { readonly topic: string; readonly partition?: number; readonly cause?: unknown },
): KafkaError {
  const destination = `topic "${details.topic}"${details.partition === undefined ? '' : ` partition ${details.partition}`}`
  return new KafkaError(
    'REQUEST_TIMED_OUT',
    `a record for ${destination} was not acknowledged within ${timeoutMs} ms: ${reason}`,
    {
      errorCode: ErrorCode.REQUEST_TIMED_OUT,
      retriable: true,
      request: 'Produce',
      ...details,
    },
  )
}
