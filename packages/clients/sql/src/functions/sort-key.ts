/** Encodes values as ASCII strings that sort like the values. No key is a prefix of another. */
import { Decimal } from '@ottla/base'
import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { describeValue } from './comparisons.ts'
import type { Numeric } from './define.ts'
import { isNumber } from './numbers.ts'
import { Time } from './time.ts'

/** Sorts before all other characters of a key. */
const TERMINATOR = '!'
/** The sum of the lowest and the highest character code. */
const MIRROR = 0x21 + 0x7e
/** Gives every exponent of a Decimal seven digits. */
const EXPONENT_BIAS = 2_000_000

/** Strings sort by code point. Throws SqlError for nested values. */
export function sortKey(value: Value): string {
  if (isNumber(value)) return `n${numberKey(value)}`
  if (value instanceof Time) return `t${numberKey(value.nanos)}`
  if (typeof value === 'boolean') return `b${Number(value)}`
  if (typeof value === 'string' || Buffer.isBuffer(value)) return `s${Buffer.from(value).toString('hex')}${TERMINATOR}`
  throw new SqlError(`cannot compute the minimum or maximum of ${describeValue(value)} over a table`)
}

export function reverseOrder(key: string): string {
  const bytes = Buffer.from(key, 'latin1')
  for (let index = 0; index < bytes.length; index++) bytes[index] = MIRROR - bytes[index]!
  return bytes.toString('latin1')
}

/** The first digit orders -Infinity, negative numbers, zero, positive numbers, Infinity and NaN. */
function numberKey(number: Numeric): string {
  if (number === -Infinity) return '0'
  if (number === Infinity) return '4'
  if (Number.isNaN(number)) return '5'
  const { unscaled, scale } = Decimal.of(number)
  if (unscaled === 0n) return '2'
  const digits = String(unscaled < 0n ? -unscaled : unscaled)
  let end = digits.length
  while (digits[end - 1] === '0') end--
  const magnitude = `${EXPONENT_BIAS + digits.length - scale}${digits.slice(0, end)}${TERMINATOR}`
  return unscaled < 0n ? `1${reverseOrder(magnitude)}` : `3${magnitude}`
}
