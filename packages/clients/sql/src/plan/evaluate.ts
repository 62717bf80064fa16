import { SqlError } from '../errors.ts'
import { aggregateNames } from '../functions/aggregates.ts'
import type { Kind, SqlFunction } from '../functions/define.ts'
import { functionNamed, functionNames } from '../functions/functions.ts'
import { isNumber } from '../functions/numbers.ts'
import { described } from '../functions/other.ts'
import { Time, timeOf } from '../functions/time.ts'
import type { CallExpression, ColumnExpression, Expression, Value } from '../language/syntax.ts'

export type Evaluate<Input> = (input: Input) => Value

/** How the names and some calls of an expression get their values. */
export interface Meaning<Input> {
  readonly column: (column: ColumnExpression) => Evaluate<Input>
  /** Returns undefined for expressions without a special meaning. */
  readonly special?: (expression: Expression) => Evaluate<Input> | undefined
  /** The current time in ms. */
  readonly now: () => number
}

/** Makes a function that computes the expression. */
export function evaluator<Input>(expression: Expression, meaning: Meaning<Input>): Evaluate<Input> {
  const special = meaning.special?.(expression)
  if (special !== undefined) return special
  if (expression.type === 'column') return meaning.column(expression)
  if (expression.type === 'value') return () => expression.value
  if (expression.type === 'duration') {
    throw new SqlError('a time span can only be added to a time or taken from it: now() - 1 hour', expression.at)
  }
  const { name } = expression
  if (name === 'now' && expression.args.length === 0) return () => Time.ofMs(meaning.now())
  const span = expression.args[1]
  if ((name === '+' || name === '-') && span?.type === 'duration') {
    const ms: Expression = { ...span, type: 'value', value: name === '+' ? span.ms : -span.ms }
    return evaluator({ ...expression, name: 'add time', args: [expression.args[0]!, ms] }, meaning)
  }
  // An unknown aggregate would first fail for its arguments.
  checkName(expression)
  const args = expression.args.map((arg) => evaluator(arg, meaning))
  if (name === 'and' || name === 'or') return logic(name === 'or', args as [Evaluate<Input>, Evaluate<Input>])
  if (name === 'case') return choice(args)
  return called(expression, args)
}

/** Ends at the first side that decides. A null decides nothing, but the result is then null. */
function logic<Input>(decides: boolean, [left, right]: readonly [Evaluate<Input>, Evaluate<Input>]): Evaluate<Input> {
  return (input) => {
    const first = left(input)
    if (first === decides) return decides
    const second = right(input)
    return second === decides ? decides : first === null || second === null ? null : !decides
  }
}

function choice<Input>(parts: readonly Evaluate<Input>[]): Evaluate<Input> {
  return (input) => {
    for (let at = 0; at + 1 < parts.length; at += 2) if (parts[at]!(input) === true) return parts[at + 1]!(input)
    return parts.length % 2 === 1 ? parts.at(-1)!(input) : null
  }
}

function checkName({ name, at }: CallExpression): void {
  if (['and', 'or', 'case', ...aggregateNames].includes(name) || functionNamed(name) !== undefined) return
  throw new SqlError(`there is no function ${name}. There are ${[...functionNames, ...aggregateNames].join(', ')}`, at)
}

function called<Input>(expression: CallExpression, args: readonly Evaluate<Input>[]): Evaluate<Input> {
  const found = functionNamed(expression.name)
  if (found === undefined) {
    const advice = 'To choose groups, use "having"'
    throw new SqlError(
      `${expression.name} cannot be in "where" or inside of another aggregate. ${advice}`,
      expression.at,
    )
  }
  checkCount(expression, found)
  const { params, run, takesNull } = found
  const kinds = args.map((_, at) => (params[at] ?? params.at(-1)!).replace('?', '') as Kind)
  return (input) => {
    const values: Value[] = []
    for (const [at, arg] of args.entries()) {
      const value = arg(input)
      if (value === null && !takesNull) return null
      values.push(value === null ? null : fitting(kinds[at]!, value, expression, at))
    }
    return run(...values)
  }
}

function checkCount({ name, args, at, isDistinct }: CallExpression, { params, isOpen }: SqlFunction): void {
  const least = params.filter((param) => !param.endsWith('?')).length
  if (isDistinct) throw new SqlError(`${name} cannot have "distinct"`, at)
  if (args.length >= least && (isOpen || args.length <= params.length)) return
  const wanted = params.map((param) => (param.endsWith('?') ? `[${param.slice(0, -1)}]` : param)).join(', ')
  throw new SqlError(`${name} needs other arguments: ${name}(${wanted}${isOpen ? ', ...' : ''})`, at)
}

const CASTS: Readonly<Record<string, string>> = { time: 'timestamp' }

function fitting(kind: Kind, value: Value, { name, args }: CallExpression, at: number): Value {
  if (kind === 'any' || typeof value === (kind === 'text' ? 'string' : kind)) return value
  if (kind === 'number' && isNumber(value)) return value
  if (kind === 'text' && value instanceof Time) return String(value)
  const time = kind === 'time' ? timeOf(value) : null
  if (time !== null) return time
  const { text } = args[at]!
  const advice = `Write for example cast(${text} as ${CASTS[kind] ?? kind})`
  throw new SqlError(`\`${text}\` is ${described(value)}, but ${name} needs a ${kind}. ${advice}`)
}
