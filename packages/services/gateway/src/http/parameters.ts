/** Validates the parameters in the path and the query. Invalid ones cause a GatewayError. */

import type { IncomingMessage } from 'node:http'
import { type ControlResources } from '@ottla/base/system-topics'
import { requireUserTopic } from '../control-resources.ts'
import { GatewayError } from '../errors.ts'

export const TOPIC_NAME: RegExp = /^[\w.-]{1,249}$/
/** Kafka strings have a 16-bit length. */
const MAX_PARAMETER_LENGTH = 2500

export function queryOf({ url = '' }: IncomingMessage): URLSearchParams {
  return new URLSearchParams(url.includes('?') ? url.slice(url.indexOf('?')) : '')
}

export function checkParameters(path: Readonly<Record<string, string>>, query: URLSearchParams, known: object): void {
  if (Object.values(path).some((text) => text.length > MAX_PARAMETER_LENGTH)) {
    throw new GatewayError(414, 'A name in the request path exceeds the length limit')
  }
  for (const name of query.keys()) {
    if (name === 'token' || Object.hasOwn(known, name)) continue
    const names = Object.keys(known).join(', ') || 'none'
    throw new GatewayError(400, `Unknown parameter "${name.slice(0, 100)}". Valid parameters: ${names}`)
  }
}

export function integerParameter(
  query: URLSearchParams,
  name: string,
  fallback: number,
  [min, max]: readonly [number, number],
): number {
  const text = query.get(name)
  if (text === null) return fallback
  if (/^-?\d{1,16}$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text)
  throw new GatewayError(400, `\`${name}\` must be an integer from ${min} to ${max}`)
}

export function booleanParameter(query: URLSearchParams, name: string, fallback: boolean): boolean {
  const text = query.get(name)
  if (text === null) return fallback
  if (text === 'true' || text === 'false') return text === 'true'
  throw new GatewayError(400, `\`${name}\` must be true or false`)
}

export function parsePartitionIndex(text: string): number {
  if (/^\d{1,9}$/.test(text)) return Number(text)
  throw new GatewayError(404, 'The partition must be a number')
}

export function parseTopicName(text: string, control: ControlResources): string {
  if (TOPIC_NAME.test(text)) return requireUserTopic(text, control)
  throw new GatewayError(40_401, 'A topic name must consist of 1 to 249 letters, digits, dots, hyphens and underscores')
}
