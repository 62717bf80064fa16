/** `+ - * / %`. As in ksqlDB, operand types decide: integer division truncates, and doubles round. */
import { Decimal } from '@ottla/base'
import { BIGINT, DOUBLE, decimal, digitsOf, INTEGER, isInteger, NUMBER, type SqlType } from '../types/type.ts'
import type { Numeric } from './define.ts'
import { EXACT_OPERATORS, simplify, withSqlErrors } from './numbers.ts'

export type Operator = keyof typeof EXACT_OPERATORS
type Digits = NonNullable<ReturnType<typeof digitsOf>>

interface Operation {
  readonly type: SqlType
  /** null after a division of exact numbers by zero. */
  readonly run: (left: Numeric, right: Numeric) => Numeric | null
}

const FLOAT_OPERATORS: Readonly<Record<Operator, (left: number, right: number) => number>> = {
  '+': (left, right) => left + right,
  '-': (left, right) => left - right,
  '*': (left, right) => left * right,
  '/': (left, right) => left / right,
  '%': (left, right) => left % right,
}

export function resolveOperation(operator: Operator, left: SqlType, right: SqlType): Operation {
  if (left.kind === 'DOUBLE' || right.kind === 'DOUBLE') {
    return { type: DOUBLE, run: (left, right) => FLOAT_OPERATORS[operator](Number(left), Number(right)) }
  }
  if (isInteger(left) && isInteger(right)) {
    const type = left.kind === 'BIGINT' || right.kind === 'BIGINT' ? BIGINT : INTEGER
    return { type, run: operator === '/' ? quotient : EXACT_OPERATORS[operator] }
  }
  const [leftDigits, rightDigits] = [digitsOf(left), digitsOf(right)]
  if (leftDigits === null || rightDigits === null) return { type: NUMBER, run: EXACT_OPERATORS[operator] }
  const [precision, scale] = resultDigits(operator, leftDigits, rightDigits)
  const run: Operation['run'] = (first, second) => {
    const [left, right] = [Decimal.of(first), Decimal.of(second)]
    if (operator === '/') return right.unscaled === 0n ? null : left.dividedBy(right, scale)
    const exact = EXACT_OPERATORS[operator](left, right)
    if (exact === null) return null
    // A captured column can have more digits than its type, and only the final result may round them.
    const result = Decimal.of(exact)
    return withSqlErrors(() => result.withScale(Math.max(scale, result.scale)))
  }
  return { type: decimal(precision, scale), run }
}

function quotient(left: Numeric, right: Numeric): Numeric | null {
  if (Number(right) === 0) return null
  if (typeof left === 'number' && typeof right === 'number') return (left - (left % right)) / right + 0
  const whole = (number: Numeric): bigint => Decimal.of(number).withScale(0).unscaled
  return simplify(Decimal.of(whole(left) / whole(right)))
}

function resultDigits(operator: Operator, [p1, s1]: Digits, [p2, s2]: Digits): Digits {
  if (operator === '*') return [p1 + p2 + 1, s1 + s2]
  const scale = operator === '/' ? Math.max(6, s1 + p2 + 1) : Math.max(s1, s2)
  if (operator === '/') return [p1 - s1 + s2 + scale, scale]
  return [(operator === '%' ? Math.min(p1 - s1, p2 - s2) : Math.max(p1 - s1, p2 - s2) + 1) + scale, scale]
}
