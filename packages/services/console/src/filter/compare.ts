/** How a filter compares two values. */

export type Comparison = (a: unknown, b: unknown) => boolean

/** Keys and headers are strings even if they look like numbers, so 42 equals "42". */
function isEqual(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (a === undefined || b === undefined || a === null || b === null) return false
  return isScalar(a) && isScalar(b) && String(a) === String(b)
}

function isScalar(value: unknown): value is string | number | bigint | boolean {
  return typeof value !== 'object'
}

function isLess(a: unknown, b: unknown): boolean {
  if (typeof a === 'string' && typeof b === 'string') return a < b
  const [one, other] = [numberOf(a), numberOf(b)]
  return one !== null && other !== null && one < other
}

function numberOf(value: unknown): number | bigint | null {
  if (typeof value === 'number' || typeof value === 'bigint') return value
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
