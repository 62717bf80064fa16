/** How a filter compares two values. */
import { Decimal } from '@ottla/base'

export type Comparison = (a: unknown, b: unknown) => boolean

/** Keys and headers are strings even if they look like numbers, so 42 equals "42". */
function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (a === undefined || b === undefined || a === null || b === null) return false
  return isScalar(a) && isScalar(b) && String(a) === String(b)
}

function isScalar(value: unknown): value is string | number | bigint | Decimal | boolean {
  return typeof value !== 'object' || value instanceof Decimal
}

function isLess(a: unknown, b: unknown): boolean {
  if (typeof a === 'string' && typeof b === 'string') return a < b
  const [one, other] = [numberOf(a), numberOf(b)]
  if (one === null || other === null) return false
  const needsDigits = (one instanceof Decimal || other instanceof Decimal) && Number(one) - Number(other) === 0
  return needsDigits ? Decimal.of(one).compare(Decimal.of(other)) < 0 : one < other
}

function numberOf(value: unknown): number | bigint | Decimal | null {
  if (typeof value === 'number' || typeof value === 'bigint' || value instanceof Decimal) return value
  return typeof value === 'string' && value.trim() !== '' && !Number.isNaN(Number(value)) ? Number(value) : null
}

/** A list contains an element, and a string another string. */
function contains(whole: unknown, part: unknown): boolean {
  if (Array.isArray(whole)) return whole.some((one) => isEqual(one, part))
  return isText(whole) && String(whole).includes(String(part))
}

function isText(value: unknown): boolean {
  return value !== undefined && value !== null && isScalar(value)
}

export const comparisons: Readonly<Record<string, Comparison>> = {
  '==': isEqual,
  '=': isEqual,
  '!=': (a, b) => !isEqual(a, b),
  '<': isLess,
  '>': (a, b) => isLess(b, a),
  '<=': (a, b) => isLess(a, b) || (isEqual(a, b) && isScalar(a)),
  '>=': (a, b) => isLess(b, a) || (isEqual(a, b) && isScalar(a)),
  contains,
  startsWith: (a, b) => isText(a) && String(a).startsWith(String(b)),
  endsWith: (a, b) => isText(a) && String(a).endsWith(String(b)),
}
