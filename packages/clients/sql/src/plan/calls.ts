/** Checks function arguments: at plan time, or per record if their type varies. */

import { SqlError } from '../errors.ts'
import { describeValue } from '../functions/comparisons.ts'
import type { Kind, SqlFunction } from '../functions/define.ts'
import { findFunction } from '../functions/functions.ts'
import { isNumber, withSqlErrors } from '../functions/numbers.ts'
import { notTextError } from '../functions/text.ts'
import { Time, timeOf } from '../functions/time.ts'
import { chargeFor, spendSteps } from '../functions/work.ts'
import type { CallExpression, Expression, Value } from '../language/syntax.ts'
import { isNumeric, isOpen, isTime, type SqlType, typeText } from '../types/type.ts'
import type { CompiledExpression } from './fields.ts'
import { isObject } from './row.ts'

const KIND_CHECKS: Readonly<Record<Kind, readonly [(type: SqlType) => boolean, (value: Value) => boolean]>> = {
  any: [() => true, () => true],
  number: [isNumeric, isNumber],
  text: [(type) => type.kind === 'STRING' || isTime(type), (value) => typeof value === 'string'],
  boolean: [({ kind }) => kind === 'BOOLEAN', (value) => typeof value === 'boolean'],
  time: [(type) => isTime(type) || isNumeric(type) || type.kind === 'STRING', (value) => value instanceof Time],
  bytes: [({ kind }) => kind === 'BYTES', (value) => Buffer.isBuffer(value)],
  array: [({ kind }) => kind === 'ARRAY', Array.isArray],
  map: [(type) => type.kind === 'MAP' || isOpen(type), isObject],
}

/** Functions whose cost is independent of their first argument's size. */
const CONSTANT_COST_FUNCTIONS = ['[]', 'is null', 'array_length']

/** Selects the definition for the argument types. Throws SqlError for an invalid literal. */
export function resolveFunction(call: CallExpression, args: readonly CompiledExpression<never>[]): SqlFunction {
  const definition = findFunction(call.name)!
  definition.checkLiterals?.(call.args.map((arg) => (arg.type === 'value' ? arg.value : undefined)))
  return definition.overload?.(args.map(({ type }) => type)) ?? definition
}

export function compileCall<Input>(
  call: CallExpression,
  args: readonly CompiledExpression<Input>[],
  definition: SqlFunction,
): CompiledExpression<Input> {
  checkArity(call, definition)
  const { params, returns, run, acceptsNull } = definition
  const kinds = args.map((_, index) => (params[index] ?? params.at(-1)!).replace('?', '') as Kind)
  for (const [index, arg] of args.entries()) checkKind(kinds[index]!, arg, call.args[index]!, call.name)
  const isCheap = CONSTANT_COST_FUNCTIONS.includes(call.name)
  const operands = args.map(({ evaluate }, index) => ({
    evaluate,
    isFree: isCheap && index === 0,
    hasKind: KIND_CHECKS[kinds[index]!][1],
    convert: (value: Value) => coerceArgument(kinds[index]!, value, call.args[index]!, call.name),
  }))
  return {
    type: typeof returns === 'function' ? returns(args.map(({ type }) => type)) : returns,
    evaluate: (input) => {
      const values: Value[] = []
      spendSteps(2)
      for (const { evaluate, isFree, hasKind, convert } of operands) {
        const value = isFree ? evaluate(input) : chargeFor(evaluate(input))
        if (value === null && !acceptsNull) return null
        values.push(value === null || hasKind(value) ? value : convert(value))
      }
      const result = withSqlErrors(() => run(...values))
      return isCheap ? result : chargeFor(result)
    },
  }
}

/** Throws SqlError if a declared type is not of this kind. `functionName` appears in the message. */
export function checkKind(
  kind: Kind,
  { type }: CompiledExpression<never>,
  expression: Expression,
  functionName: string,
): void {
  if (type.kind === 'ANY' || KIND_CHECKS[kind][0](type)) return
  throw new SqlError(
    `\`${expression.text}\` has type ${typeText(type)}, ${describeExpected(kind, expression, functionName)}`,
    expression.at,
  )
}

export function coerceArgument(kind: Kind, value: Value, expression: Expression, functionName: string): Value {
  if (KIND_CHECKS[kind][1](value)) return value
  if (kind === 'text' && value instanceof Time) return String(value)
  if (kind === 'bytes' && typeof value === 'string') return Buffer.from(value)
  const time = kind === 'time' ? timeOf(value) : null
  if (time !== null) return time
  if (kind === 'text' && Buffer.isBuffer(value)) throw notTextError(expression.text)
  throw new SqlError(
    `\`${expression.text}\` is ${describeValue(value)}, ${describeExpected(kind, expression, functionName)}`,
  )
}

function describeExpected(kind: Kind, { text }: Expression, functionName: string): string {
  if (kind === 'array' || kind === 'bytes') {
    return `but ${functionName} requires ${kind === 'array' ? 'an array' : 'bytes'}`
  }
  const advice = kind === 'map' ? '' : `. For example, use cast(${text} as ${kind === 'time' ? 'timestamp' : kind})`
  return `but ${functionName} requires a ${kind}${advice}`
}

function checkArity({ name, args, at, isDistinct }: CallExpression, { params, isVariadic }: SqlFunction): void {
  const minArgs = name === 'array' || name === 'map' ? 0 : params.filter((param) => !param.endsWith('?')).length
  if (isDistinct) throw new SqlError(`${name} does not support DISTINCT`, at)
  if (args.length >= minArgs && (isVariadic || args.length <= params.length)) return
  const expected = params.map((param) => (param.endsWith('?') ? `[${param.slice(0, -1)}]` : param)).join(', ')
  throw new SqlError(`invalid arguments for ${name}. Expected ${name}(${expected}${isVariadic ? ', ...' : ''})`, at)
}
