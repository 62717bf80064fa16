/** A route declares its handler and documentation together, so the OpenAPI document is always complete. */

import type { RouteSpec } from '@ottla/http'
import * as v from 'valibot'
import type { Exchange } from './exchange.ts'
import { TOPIC_NAME } from './parameters.ts'

/** JSON text. The default of `status` is 200. */
export interface Reply {
  readonly json: string
  readonly status?: number
}

/** Query parameters that a route does not describe are rejected. */
export interface Route extends RouteSpec {
  readonly summary: string
  /** True for a change that the brokers' audit log cannot see. */
  readonly isAudited?: boolean
  /** An example response. Omit it for 204. */
  readonly example?: unknown
  /** The media type of the response. Default: `application/json`. */
  readonly type?: string
  /** True if the holder of a token may call it. Then the route must check the grant. */
  readonly acceptsTokens?: boolean
  /** Resolves to null for 204, or if it has responded itself. */
  readonly handle: (exchange: Exchange) => Promise<Reply | null>
}

export function reply(value: unknown): Reply {
  return { json: JSON.stringify(value) }
}

/** A JSON object. An unknown field is an error. */
export function strictObject<const E extends v.ObjectEntries>(
  entries: E,
): v.GenericSchema<unknown, v.InferOutput<v.StrictObjectSchema<E, undefined>>> {
  return v.strictObject(entries, ({ expected }) => {
    if (expected === 'Object') return 'must be a JSON object'
    return expected === 'never' ? `is not allowed. Valid fields: ${Object.keys(entries).join(', ')}` : 'is required'
  }) as never
}

export function integerRange(min: number, max: number = Number.MAX_SAFE_INTEGER): v.GenericSchema<unknown, number> {
  const message = `must be an integer from ${min} to ${max}`
  return v.pipe(v.number(message), v.integer(message), v.minValue(min, message), v.maxValue(max, message))
}

export function listField<T>(
  item: v.GenericSchema<unknown, T>,
  min: number,
  max: number,
): v.GenericSchema<unknown, T[]> {
  const message = `must have ${min} to ${max} entries`
  return v.pipe(v.array(item), v.minLength(min, message), v.maxLength(max, message))
}

export const int32: v.GenericSchema<unknown, number> = integerRange(0, 2 ** 31 - 1)
/** The handler must pass the name to `requireUserTopic`. */
export const topicField: v.GenericSchema<unknown, string> = v.pipe(
  v.string(),
  v.regex(TOPIC_NAME, 'must be the name of a topic'),
)

export const MAX_RECORDS = 10_000
export const IDEMPOTENCY_HEADERS: Readonly<Record<string, string>> = {
  'Idempotency-Key': 'Repeating a request with the same key and body writes nothing and returns the original offsets.',
}
