import { define, defineOpen, type SqlFunction } from './define.ts'
import { shortest } from './json.ts'

export const numberFunctions: Readonly<Record<string, SqlFunction>> = {
  '+': exact(
    (left, right) => left + right,
    (left, right) => left + right,
  ),
  '-': exact(
    (left, right) => left - right,
    (left, right) => left - right,
  ),
  '*': exact(
    (left, right) => left * right,
    (left, right) => left * right,
  ),
  '/': define(['number', 'number'], (left, right) => finite(Number(left) / Number(right))),
  '%': exact(
    (left, right) => left % right,
    (left, right) => (right === 0n ? null : left % right),
  ),
  negative: define(['number'], (number) => -number),
  abs: define(['number'], (number) => (number < 0 ? -number : number)),
  ceil: define(['number'], (number) => (typeof number === 'bigint' ? number : Math.ceil(number))),
  floor: define(['number'], (number) => (typeof number === 'bigint' ? number : Math.floor(number))),
  sqrt: define(['number'], (number) => finite(Math.sqrt(Number(number)))),
  power: define(['number', 'number'], (base, exponent) => finite(Number(base) ** Number(exponent))),
  round: define(['number', 'number?'], (number, digits = 0) => {
    if (typeof number === 'bigint') return number
    // Moving the point in the text is exact: 1.005 * 100 is not.
    const moved = Math.round(Number(`${Math.abs(number)}e${digits}`))
    return Number.isNaN(moved) ? number : Math.sign(number) * Number(`${moved}e${-digits}`)
  }),
  greatest: defineOpen('any', (...values) => values.reduce((one, other) => (other! > one! ? other : one))),
  least: defineOpen('any', (...values) => values.reduce((one, other) => (other! < one! ? other : one))),
}

/** Integers beyond 2^53 need `large`. Otherwise the result would lose digits. */
function exact(
  small: (left: number, right: number) => number,
  large: (left: bigint, right: bigint) => bigint | null,
): SqlFunction {
  return define(['number', 'number'], (left, right) => {
    const result = small(Number(left), Number(right))
    const isLarge = typeof left === 'bigint' || typeof right === 'bigint' || Math.abs(result) > Number.MAX_SAFE_INTEGER
    if (!isLarge || !isWhole(left) || !isWhole(right)) return finite(result)
    const found = large(BigInt(left), BigInt(right))
    return found === null ? null : shortest(found)
  })
}

function isWhole(number: number | bigint): boolean {
  return typeof number === 'bigint' || Number.isSafeInteger(number)
}

/** The result of a division by zero is null. JSON has no other number for it. */
function finite(number: number): number | null {
  return Number.isFinite(number) ? number : null
}
