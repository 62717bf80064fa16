import { jsonNumber, parseJson } from '@ottla/base'
import type { Serde } from '@ottla/client'
import type { Value } from '../language/syntax.ts'

/** JSON with all digits of large integers. `JSON.stringify` refuses them. */
export function jsonText(value: unknown): string {
  try {
    return JSON.stringify(value)
  } catch {
    // Most values have no bigint, and a function for each field is slow.
    return JSON.stringify(value, (_name, one: unknown) => (typeof one === 'bigint' ? jsonNumber(String(one)) : one))
  }
}

/** Throws SyntaxError. */
export function valueOf(text: string): Value {
  return parseJson(text) as Value
}

/** Topics and state of a query keep large integers, too. */
export const exactJson: Serde<unknown> = {
  serialize: jsonText,
  deserialize: (bytes) => parseJson(bytes.toString()),
}

/** A bigint only if a number would lose digits. */
export function shortest(value: bigint): number | bigint {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value
}
