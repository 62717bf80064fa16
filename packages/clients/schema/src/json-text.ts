/**
 * JSON whose numbers keep their text. `1.0` and numbers above 2^53 would change if JavaScript parsed and wrote them.
 */

import { Decimal, jsonNumber, jsonNumberText, parseJsonNumbers } from '@ottla/base'
import { spendWork } from './work.ts'

export type JsonObject = Readonly<Record<string, unknown>>

export function isObject(value: unknown): value is JsonObject {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false
  return jsonNumberText(value) === null && !(value instanceof Decimal)
}

/** Throws SyntaxError. */
export function parseJson(text: string): unknown {
  return parseJsonNumbers(text, (value, source) => (String(value) === source ? value : jsonNumber(source)))
}

/** Returns the number, or null if the value is not a number. */
export function numberOf(value: unknown): number | null {
  if (typeof value === 'number') return value
  const text = jsonNumberText(value)
  return text === null ? null : Number(text)
}

/**
 * Returns an integer with all its digits, as a bigint if a number would lose some. Returns null for everything else.
 */
export function exactIntegerOf(value: unknown): number | bigint | null {
  const number = numberOf(value)
  if (number === null || !Number.isInteger(number)) return null
  if (Number.isSafeInteger(number)) return number
  const text = jsonNumberText(value) ?? String(number)
  return /^-?\d+$/.test(text) ? BigInt(text) : BigInt(number)
}

const SORT_WORK = 10

/** Serializes with sorted keys. */
export function sortedJson(value: unknown): string {
  spendWork(SORT_WORK + (typeof value === 'string' ? value.length : 0))
  if (Array.isArray(value)) return `[${value.map(sortedJson).join(',')}]`
  if (!isObject(value)) return JSON.stringify(value)
  const entries = Object.entries(value).filter(([, item]) => item !== undefined)
  entries.sort(([a], [b]) => (a < b ? -1 : 1))
  return `{${entries.map(([key, item]) => `${sortedJson(key)}:${sortedJson(item)}`).join(',')}}`
}
