/** Gives the operands of `in`, `array[...]` and similar lists a common type. As in ksqlDB, only literals are cast. */
import { SqlError } from '../errors.ts'
import { textOf } from '../functions/casts.ts'
import { parseTime, type Time } from '../functions/time.ts'
import { chargeFor, spendSteps } from '../functions/work.ts'
import { literalType } from '../language/expressions.ts'
import type { CallExpression, Expression, Value } from '../language/syntax.ts'
import { numberOf } from '../types/coerce.ts'
import {
  ANY,
  commonType,
  findByName,
  isNumeric,
  isTime,
  itemOf,
  type SqlType,
  structOf,
  typeText,
} from '../types/type.ts'
import type { CompiledExpression } from './fields.ts'
import { isObject } from './row.ts'

const LIST_FORMS = ['in', 'array', 'map', 'greatest', 'least', 'coalesce', 'ifnull']

/** Returns the arguments of a call after implicit casts. Throws SqlError if their types cannot be reconciled. */
export function withImplicitCasts<Input>(
  call: CallExpression,
  args: readonly CompiledExpression<Input>[],
  compile: (expression: Expression) => CompiledExpression<Input>,
): readonly CompiledExpression<Input>[] {
  if (!LIST_FORMS.includes(call.name)) return args
  const isOperand = (_: unknown, index: number): boolean => call.name !== 'map' || index % 2 === 1
  const typesOf = (all: typeof args): SqlType[] => all.filter(isOperand).map(({ type }) => type)
  if (commonType(typesOf(args)) !== null) return args
  const candidates = [...args.keys()].filter((index) => isOperand(null, index) && args[index]!.type.kind !== 'ANY')
  const target = args[candidates.find((index) => call.args[index]!.type !== 'value') ?? candidates[0]!]!.type
  const converted = call.args.map((arg, index) =>
    isOperand(arg, index) ? compile(castLiterals(arg, target)) : args[index]!,
  )
  const type = typesOf(converted).reduce<SqlType | null>((merged, other) => merged && mergeTypes(merged, other), ANY)
  if (type === null) {
    // Comparisons allow more combinations, such as ROWTIME with a string, and report the others themselves.
    if (call.name === 'in') return converted
    const found = [...new Set(typesOf(converted).map(typeText))].join(', ')
    throw new SqlError(
      `the values of ${call.name} have no common type: ${found}. Convert them with cast(... as ...)`,
      call.at,
    )
  }
  return converted.map((arg, index) =>
    isOperand(arg, index)
      ? { type: chargeFor(type), evaluate: (input) => addMissingFields(arg.evaluate(input), type) }
      : arg,
  )
}

/** Also descends into constructors. A literal that does not have the form of the type is unchanged. */
function castLiterals(expression: Expression, to: SqlType): Expression {
  if (expression.type === 'value') {
    const { value, of } = expression
    if (typeof value === 'string') return { ...expression, ...parseLiteral(value.trim(), to) }
    return value !== null && to.kind === 'STRING' ? { ...expression, value: textOf(value, of), of: to } : expression
  }
  if (expression.type !== 'call' || expression.name !== to.kind.toLowerCase()) return expression
  const typeAt = (index: number): SqlType => {
    if (to.kind !== 'STRUCT') return to.kind === 'MAP' && index % 2 === 0 ? to.key : itemOf(to)
    spendSteps(to.fields.length)
    return findByName(to.fields, expression.names![index]!.text)?.type ?? ANY
  }
  return { ...expression, args: expression.args.map((arg, index) => castLiterals(arg, typeAt(index))) }
}

function parseLiteral(text: string, to: SqlType): { readonly value: Value; readonly of: SqlType } | null {
  if (isNumeric(to)) {
    const value = numberOf(text)
    // The number keeps its own precision, so that '1.5' does not match the integer 1.
    return value === null ? null : { value, of: literalType(String(value).replace('-', '')) }
  }
  if (isTime(to)) {
    const time = parseTime(text)
    if (time === null || (time.kind === 'time') !== (to.kind === 'TIME')) return null
    const value = time.as(to.kind.toLowerCase() as Time['kind'])
    return value.nanos === time.nanos ? { value, of: to } : null
  }
  if (to.kind !== 'BOOLEAN' || text === '') return null
  const word = ['true', 'yes', 'false', 'no'].find((candidate) => candidate.startsWith(text.toLowerCase()))
  return word === undefined ? null : { value: word === 'true' || word === 'yes', of: to }
}

/** Like `commonType`, but two structs yield one with the fields of both. */
function mergeTypes(left: SqlType, right: SqlType): SqlType | null {
  if ('item' in left && left.kind === right.kind) {
    const item = mergeTypes(left.item, itemOf(right))
    return item && { ...left, item }
  }
  if (left.kind !== 'STRUCT' || right.kind !== 'STRUCT') return commonType([left, right])
  spendSteps(left.fields.length + right.fields.length)
  const fields = new Map(left.fields.map((field) => [field.name, field]))
  for (const { name, type } of right.fields) {
    const merged = mergeTypes(fields.get(name)?.type ?? ANY, type)
    if (merged === null) return null
    fields.set(name, { name, type: merged })
  }
  return structOf([...fields.values()])
}

function addMissingFields(value: Value, type: SqlType): Value {
  spendSteps(1)
  if (Array.isArray(value)) return value.map((item: Value) => addMissingFields(item, itemOf(type)))
  if (!isObject(value)) return value
  const fields = type.kind === 'STRUCT' ? type.fields : Object.keys(value).map((name) => ({ name, type: itemOf(type) }))
  return Object.fromEntries(
    fields.map(({ name, type }) => [name, addMissingFields(Object.hasOwn(value, name) ? value[name]! : null, type)]),
  )
}
