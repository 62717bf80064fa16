/** Operators that are overloaded by operand type. */

import { SqlError } from '../errors.ts'
import { type Operator, resolveOperation } from '../functions/arithmetic.ts'
import { castAdvice, compareValues } from '../functions/comparisons.ts'
import { define } from '../functions/define.ts'
import { joinStrings } from '../functions/strings.ts'
import { Time } from '../functions/time.ts'
import { chargeFor } from '../functions/work.ts'
import type { CallExpression, Value } from '../language/syntax.ts'
import { BOOLEAN, commonType, isNumeric, isTime, type SqlType, STRING, typeText } from '../types/type.ts'
import { compileCall } from './calls.ts'
import type { CompiledExpression } from './fields.ts'

const COMPARISONS: Readonly<Record<string, (order: number) => boolean>> = {
  '=': (sign) => sign === 0,
  in: (sign) => sign === 0,
  '<>': (sign) => sign !== 0,
  '<': (sign) => sign < 0,
  '<=': (sign) => sign <= 0,
  '>': (sign) => sign > 0,
  '>=': (sign) => sign >= 0,
}

export const OPERATORS: readonly string[] = [...Object.keys(COMPARISONS), '+', '-', '*', '/', '%']

const CONCAT = define(['text', 'text'], STRING, (left, right) => joinStrings([left, right]))

export function compileOperator<Input>(
  call: CallExpression,
  args: readonly CompiledExpression<Input>[],
): CompiledExpression<Input> {
  const [left, right] = args as [CompiledExpression<Input>, CompiledExpression<Input>]
  if (Object.hasOwn(COMPARISONS, call.name)) return compileComparison(call, left, args.slice(1))
  if (call.name === '+' && [left, right].some(({ type }) => type.kind === 'STRING')) {
    return compileCall(call, args, CONCAT)
  }
  const { type, run } = resolveOperation(call.name as Operator, left.type, right.type)
  return compileCall(call, args, define(['number', 'number'], type, run))
}

/** A comparison with null is null. `in` has several right operands. */
function compileComparison<Input>(
  call: CallExpression,
  left: CompiledExpression<Input>,
  others: readonly CompiledExpression<Input>[],
): CompiledExpression<Input> {
  const test = COMPARISONS[call.name]!
  const sides = others.map((right) => ({ evaluate: right.evaluate, compare: createComparator(call, left, right) }))
  return {
    type: BOOLEAN,
    evaluate: (input) => {
      const first = left.evaluate(input)
      if (first === null) return null
      let result: null | false = false
      for (const { evaluate, compare } of sides) {
        const second = evaluate(input)
        if (second === null) result = null
        else if (test(compare(chargeFor(first), chargeFor(second)))) return true
      }
      return result
    },
  }
}

function createComparator(
  call: CallExpression,
  left: CompiledExpression<never>,
  right: CompiledExpression<never>,
): (left: Value, right: Value) => number {
  const [first, second] = [left.type, right.type]
  // `rowtime > '2026-03-01T10:00:00'`
  const isRowTime = (index: number): boolean => {
    const operand = call.args[index]!
    return operand.type === 'column' && /^(?:rowtime|windowstart|windowend)$/i.test(operand.path.at(-1)!)
  }
  if (second.kind === 'STRING' && isRowTime(0)) return (a, b) => compareValues(toTimestamp(a), b)
  if (first.kind === 'STRING' && isRowTime(1)) return (a, b) => compareValues(a, toTimestamp(b))
  if (commonType([first, second]) !== null || isTimeComparison(first, second) || isTimeComparison(second, first)) {
    return compareValues
  }
  throw new SqlError(
    `${typeText(first)} cannot be compared with ${typeText(second)}. ${castAdvice(kindName(first), kindName(second))}`,
    call.at,
  )
}

const kindName = (type: SqlType): string => (isNumeric(type) ? 'number' : type.kind.toLowerCase())

const toTimestamp = (ms: Value): Value => Time.ofMs(Number(ms))

function isTimeComparison(left: SqlType, right: SqlType): boolean {
  return isTime(left) && (isTime(right) || isNumeric(right) || right.kind === 'STRING')
}
