import { Decimal, jsonNumber, parseJson, setField } from '@ottla/base'
import type { Serde } from '@ottla/client'
import type { TimeKind } from '@ottla/schema'
import type { Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import { simplify } from './numbers.ts'
import { Time } from './time.ts'

/**
 * Serializes to JSON without losing precision. Times, NaN and Infinity are strings, and bytes are `{"base64":"AP8="}`.
 */
export function jsonText(value: unknown): string {
  return JSON.stringify(mapLeaves(value, toJsonSafe))
}

/** JSON as in ksqlDB's responses: bytes are base64, and timestamps have no `Z`. */
export function ksqlText(value: unknown): string {
  const change = (item: unknown): unknown => {
    if (item instanceof Time) return String(item).replace(/Z$/, '')
    return Buffer.isBuffer(item) ? item.toString('base64') : toJsonSafe(item)
  }
  return JSON.stringify(mapLeaves(value, change))
}

/** The result of `to_json_string`. Unlike in responses, a time of day has a fraction only if it is not zero. */
export function toJsonString(value: Value): string {
  const shorten = (leaf: unknown): unknown =>
    leaf instanceof Time && leaf.kind === 'time' ? String(leaf).replace(/\.000$/, '') : leaf
  return ksqlText(mapLeaves(value, shorten))
}

function toJsonSafe(value: unknown): unknown {
  if (typeof value === 'bigint') return jsonNumber(String(value))
  if (typeof value === 'number' && !Number.isFinite(value)) return String(value)
  return Buffer.isBuffer(value) ? { base64: value.toString('base64') } : value
}

/** Copies only the arrays and objects in which a leaf changes. */
function mapLeaves(value: unknown, change: (value: unknown) => unknown): unknown {
  if (typeof value !== 'object' || value === null) return change(value)
  if (Array.isArray(value)) {
    let items: unknown[] | undefined
    for (let at = 0; at < value.length; at++) {
      const item = mapLeaves(value[at], change)
      if (item !== value[at]) (items ??= value.slice())[at] = item
    }
    return items ?? value
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) return change(value)
  let fields: Record<string, unknown> | undefined
  for (const name in value) {
    const original: unknown = value[name as keyof object]
    const field = mapLeaves(original, change)
    if (field !== original) setField((fields ??= { ...value }), name, field)
  }
  return fields ?? value
}

/** V8 copies shorter substrings. Longer ones reference the string that they were cut from. */
const MIN_SLICE_LENGTH = 13

/** Copies a value that will be retained, so that it cannot keep a larger string or a fetch buffer alive. */
export function detachedCopy(value: Value): Value {
  // Slicing a concatenation first copies it into a new string.
  if (typeof value === 'string') return value.length < MIN_SLICE_LENGTH ? value : ` ${value}`.slice(1)
  return typeof value === 'object' && value !== null ? (parseTyped(stringifyTyped(value)) as Value) : value
}

/** Throws SyntaxError. */
export function parseJsonValue(text: string): Value {
  return parseJson(text) as Value
}

/** Prefix of strings that encode a typed value. */
const TYPE_PREFIX = '\u0000'

export function encodeTyped(value: unknown): unknown {
  if (typeof value === 'string') return value.startsWith(TYPE_PREFIX) ? `${TYPE_PREFIX}string ${value}` : value
  if (Object.is(value, -0)) return `${TYPE_PREFIX}number -0`
  if (typeof value === 'number') {
    return Number.isSafeInteger(value) || Math.abs(value) < 1e15 ? value : `${TYPE_PREFIX}number ${value}`
  }
  if (typeof value === 'bigint') return `${TYPE_PREFIX}bigint ${value}`
  if (value instanceof Decimal) return `${TYPE_PREFIX}decimal ${String(value)}`
  if (value instanceof Time) return `${TYPE_PREFIX}${value.kind} ${value.nanos}`
  return Buffer.isBuffer(value) ? `${TYPE_PREFIX}bytes ${value.toString('base64')}` : value
}

export function decodeTyped(value: unknown): unknown {
  if (typeof value !== 'string' || !value.startsWith(TYPE_PREFIX)) return value
  const space = value.indexOf(' ')
  const type = value.slice(1, space)
  const text = value.slice(space + 1)
  if (type === 'string') return text
  if (type === 'number') return Number(text)
  if (type === 'bigint') return BigInt(text)
  if (type === 'decimal') return Decimal.of(text)
  return type === 'bytes' ? Buffer.from(text, 'base64') : new Time(type as TimeKind, BigInt(text))
}

export function stringifyTyped(value: unknown): string {
  return JSON.stringify(mapLeaves(value, encodeTyped))
}

export function parseTyped(text: string): unknown {
  const value = parseJson(text)
  return text.includes('\\u0000') ? mapLeaves(value, decodeTyped) : value
}

/** A type-preserving serde for a query's state stores and internal topics. */
export const typedJson: Serde<unknown> = {
  serialize: stringifyTyped,
  deserialize: (bytes) => parseTyped(bytes.toString()),
}

/** A JSON string for equality tests. Decimals that differ only in scale yield the same string. */
export function identityOf(value: Value): string {
  return JSON.stringify(mapLeaves(value, (leaf) => toJsonSafe(leaf instanceof Decimal ? simplify(leaf) : leaf)))
}

/** Like `identityOf`, but ignores the order of map entries. `identityOf` cannot, because stored keys contain it. */
export function equalityKey(value: Value): string {
  if (Array.isArray(value)) return `[${value.map(equalityKey).join()}]`
  if (!isObject(value)) return identityOf(value)
  const entries = Object.entries(value).map(([name, item]) => `${JSON.stringify(name)}:${equalityKey(item)}`)
  return `{${entries.sort().join()}}`
}
