/**
 * Integers and decimals are exact. A number from JSON counts as a decimal if it has at most 15 digits, because then
 * they are the digits that its writer wrote. Other numbers are floating-point numbers.
 */
import { Decimal, fitsNumber, type Rounding } from '@ottla/base'
import { SqlError } from '../errors.ts'
import type { Numeric } from './define.ts'

/** The minimum scale and number of significant digits of a quotient. */
const QUOTIENT_SCALE = 16

type Operation = (left: Numeric, right: Numeric) => Numeric | null

/** Operators for numbers without a declared precision. */
export const EXACT_OPERATORS: Readonly<Record<'+' | '-' | '*' | '/' | '%', Operation>> = {
  '+': plus,
  '-': (left, right) => plus(left, negative(right)),
  '*': (left, right) => compute(left, right, Number(left) * Number(right), (left, right) => left.times(right)),
  '/': divide,
  '%': (left, right) =>
    Number(right) === 0
      ? null
      : compute(left, right, Number(left) % Number(right), (left, right) => left.remainder(right)),
}

export function isNumber(value: unknown): value is Numeric {
  return typeof value === 'number' || typeof value === 'bigint' || value instanceof Decimal
}

export function isExact(number: Numeric): boolean {
  if (typeof number !== 'number' || Number.isSafeInteger(number)) return true
  const size = Math.abs(number)
  return size < 1e15 && size > 1e-15 && Number(number.toPrecision(15)) === number
}

/** A number or a bigint if that preserves the precision. */
export function simplify(decimal: Decimal): Numeric {
  if (!decimal.isInteger) return fitsNumber(String(decimal)) ? Number(decimal) : decimal.trimmed()
  const { unscaled } = decimal.withScale(0)
  return Number.isSafeInteger(Number(unscaled)) ? Number(unscaled) : unscaled
}

export function negative(number: Numeric): Numeric {
  return number instanceof Decimal ? new Decimal(-number.unscaled, number.scale) : -number
}

function plus(left: Numeric, right: Numeric): Numeric | null {
  return compute(left, right, Number(left) + Number(right), (left, right) => left.plus(right))
}

/** A division by zero gives null. */
export function divide(left: Numeric, right: Numeric): Numeric | null {
  const isFloat = (typeof left === 'number' && typeof right === 'number') || !isExact(left) || !isExact(right)
  if (isFloat || Decimal.of(right).unscaled === 0n) return finiteOrNull(Number(left) / Number(right))
  const [first, second] = [Decimal.of(left), Decimal.of(right)]
  const zeros = second.precision - second.scale - Math.min(1, first.precision - first.scale)
  const scale = Math.max(QUOTIENT_SCALE + Math.max(0, zeros), first.scale)
  return withSqlErrors(() => simplify(first.dividedBy(second, scale)))
}

/** Less than 0 if `left` is smaller. As in PostgreSQL, NaN is the largest number, and equal to itself. */
export function compareNumbers(left: Numeric, right: Numeric): number {
  const [first, second] = [Number(left), Number(right)]
  if (Number.isNaN(first) || Number.isNaN(second)) return Number(Number.isNaN(first)) - Number(Number.isNaN(second))
  if (first !== second) return first < second ? -1 : 1
  const isPlain = (typeof left === 'number' && typeof right === 'number') || !Number.isFinite(first)
  return isPlain ? 0 : Decimal.of(left).compare(Decimal.of(right))
}

/** Rounds to `digits` fractional digits. A Decimal stays a Decimal if `digits` is positive. */
export function roundTo(number: Numeric, digits: number, rounding: Rounding): Numeric {
  if (typeof number === 'number' && (!Number.isFinite(number) || (Number.isInteger(number) && digits >= 0))) {
    return number
  }
  const result = withSqlErrors(() => Decimal.of(number).withScale(digits, rounding))
  return number instanceof Decimal && digits > 0 ? result : simplify(result)
}

/** `approximate` is the result for floating-point numbers. */
function compute(
  left: Numeric,
  right: Numeric,
  approximate: number,
  exact: (left: Decimal, right: Decimal) => Decimal,
): Numeric | null {
  if (Number.isSafeInteger(left) && Number.isSafeInteger(right) && Number.isSafeInteger(approximate)) return approximate
  if (!isExact(left) || !isExact(right)) return finiteOrNull(approximate)
  const result = withSqlErrors(() => exact(Decimal.of(left), Decimal.of(right)))
  return left instanceof Decimal || right instanceof Decimal ? result : simplify(result)
}

export function withSqlErrors<T>(work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw error instanceof RangeError ? new SqlError(error.message) : error
  }
}

function finiteOrNull(number: number): number | null {
  return Number.isFinite(number) ? number : null
}
