import { KafkaError } from '@ottla/client'
import { HttpError } from '@ottla/http/light'
import { RuleError, SchemaError } from '@ottla/schema'

const KAFKA_CODES: Readonly<Record<string, number>> = {
  SASL_AUTHENTICATION_FAILED: 40_101,
  UNKNOWN_TOPIC_OR_PARTITION: 40_401,
  INVALID_TOPIC_EXCEPTION: 40_401,
  INVALID_ARGUMENT: 400,
  INVALID_GROUP_ID: 400,
  INVALID_REQUEST: 400,
  GROUP_ID_NOT_FOUND: 409,
  INCONSISTENT_GROUP_PROTOCOL: 409,
  MESSAGE_TOO_LARGE: 413,
  RECORD_LIST_TOO_LARGE: 413,
  OFFSET_OUT_OF_RANGE: 416,
  INVALID_RECORD: 422,
  INVALID_TIMESTAMP: 422,
  UNSUPPORTED_VERSION: 501,
  CLOSED: 503,
}

/** Classifies any error with an `error_code` of Confluent's REST Proxy. */
export function errorCodeOf(error: unknown): number {
  if (error instanceof HttpError) return error.status === 401 ? 40_101 : error.status
  if (error instanceof KafkaError) {
    if (error.code.endsWith('AUTHORIZATION_FAILED')) return 40_301
    return KAFKA_CODES[error.code] ?? (error.retriable ? 50_301 : 50_002)
  }
  if (!(error instanceof SchemaError)) return 500
  if (error.retriable) return 50_302
  if (error instanceof RuleError) return 42_203
  if (error.status === 409) return 409
  return error.status === 401 || error.status === 403 ? 40_301 : 42_205
}

/** The first three digits of an `error_code` are its HTTP status. */
export function statusOfCode(code: number): number {
  return Number(String(code).slice(0, 3))
}
