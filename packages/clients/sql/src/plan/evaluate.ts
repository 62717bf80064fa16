import { SqlError } from '../errors.ts'
import { aggregateNames } from '../functions/aggregates.ts'
import { cast, checkCast, tryCast } from '../functions/casts.ts'
import { findFunction, unknownFunctionError } from '../functions/functions.ts'
import { withSqlErrors } from '../functions/numbers.ts'
import { notTextError } from '../functions/text.ts'
import { Time } from '../functions/time.ts'
import { chargeFor, spendSteps, WorkLimitError } from '../functions/work.ts'
import { type CallExpression, type ColumnExpression, type Expression, type Name } from '../language/syntax.ts'
import { LossError } from '../losses.ts'
import { ANY, BOOLEAN, commonType, structOf, TIMESTAMP } from '../types/type.ts'
import { checkKind, compileCall, resolveFunction } from './calls.ts'
import { type CompiledExpression, compileFieldAccess } from './fields.ts'
import { withImplicitCasts } from './implicit-casts.ts'
import { compileLambdaCall, LAMBDA_FUNCTIONS } from './lambdas.ts'
import { compileOperator, OPERATORS } from './operators.ts'

/** Resolves the column references and context-dependent calls of an expression. */
export interface Resolver<Input> {
  readonly column: (column: ColumnExpression) => CompiledExpression<Input>
  /** Returns undefined for expressions without a special meaning. */
  readonly resolveSpecial?: (expression: Expression) => CompiledExpression<Input> | undefined
  /** The current time in ms. */
  readonly now: () => number
  /** See `Scope.spell`. */
  readonly spell: (name: Name) => string
  /** If set, receives the error of a function or cast. Unless it throws, the call yields null. */
  readonly onCallError?: (text: string, error: SqlError) => void
}

const SPECIAL_FORMS = ['and', 'or', 'case', 'cast', 'try_cast', '->', 'struct', 'lambda', 'explode']

/** The cost of compiling one AST node to a closure. */
const STEPS_PER_NODE = 50

/** Type-checks an expression and compiles it to a closure. Both steps can throw SqlError. */
export function compileExpression<Input>(expression: Expression, resolver: Resolver<Input>): CompiledExpression<Input> {
  spendSteps(STEPS_PER_NODE)
  const special = resolver.resolveSpecial?.(expression)
  if (special !== undefined) return special
  if (expression.type === 'column') return resolver.column(expression)
  if (expression.type === 'value') return { type: expression.of, evaluate: () => expression.value }
  if (expression.type === 'duration') {
    throw new SqlError(
      'an interval can only be added to or subtracted from a time, for example now() - 1 hour',
      expression.at,
    )
  }
  const {
    name,
    args: [first, span],
  } = expression
  if (name === 'now' && first === undefined) return { type: TIMESTAMP, evaluate: () => Time.ofMs(resolver.now()) }
  if ((name === 'unix_timestamp' || name === 'unix_date') && first === undefined) {
    return compileExpression({ ...expression, args: [{ ...expression, name: 'now' }] }, resolver)
  }
  if ((name === '+' || name === '-') && span?.type === 'duration') {
    const ms: Expression = { ...span, type: 'value', of: ANY, value: name === '+' ? span.ms : -span.ms }
    return compileExpression({ ...expression, name: 'add time', args: [first!, ms] }, resolver)
  }
  if (LAMBDA_FUNCTIONS.includes(name)) return compileLambdaCall(expression, resolver, compileExpression)
  // Check the name first, or an unknown aggregate would be reported as an argument error.
  checkName(expression)
  const compile = (arg: Expression): CompiledExpression<Input> => compileExpression(arg, resolver)
  const given = expression.args.map(compile)
  const args = withImplicitCasts(expression, given, compile)
  return containErrors(expression, compileOperation(expression, args, resolver), resolver)
}

function containErrors<Input>(
  { name, text }: CallExpression,
  compiled: CompiledExpression<Input>,
  { onCallError }: Resolver<Input>,
): CompiledExpression<Input> {
  if (onCallError === undefined || (name !== 'cast' && findFunction(name) === undefined)) return compiled
  return {
    ...compiled,
    evaluate: (input) => {
      try {
        return compiled.evaluate(input)
      } catch (error) {
        if (!(error instanceof SqlError) || error instanceof WorkLimitError || error instanceof LossError) throw error
        onCallError(text, error)
        return null
      }
    },
  }
}

/** For `where` and `having`. */
export function compileCondition<Input>(expression: Expression, resolver: Resolver<Input>): CompiledExpression<Input> {
  const typed = compileExpression(expression, resolver)
  checkKind('boolean', typed, expression, 'a condition')
  return typed
}

function compileOperation<Input>(
  call: CallExpression,
  args: readonly CompiledExpression<Input>[],
  { spell }: Resolver<Input>,
): CompiledExpression<Input> {
  const { name, names = [] } = call
  const first = args[0]!
  if (OPERATORS.includes(name)) return compileOperator(call, args)
  if (name === 'and' || name === 'or') return compileLogical(call, first, args[1]!)
  if (name === 'case') return compileCase(call, args)
  if (name === '->') return compileFieldAccess(first, names[0]!, call.args[0]!.text)
  if (name === 'cast' || name === 'try_cast') return compileCast(call, first)
  if (name !== 'struct') return compileCall(call, args, resolveFunction(call, args))
  const fields = args.map((arg, index) => ({ ...arg, name: spell(names[index]!) }))
  const seen = new Set<string>()
  for (const field of fields) {
    if (seen.has(field.name)) throw new SqlError(`duplicate struct field ${field.name}`, call.at)
    seen.add(field.name)
  }
  return {
    type: chargeFor(structOf(fields.map(({ name, type }) => ({ name, type })))),
    evaluate: (input) => Object.fromEntries(fields.map((field) => [field.name, field.evaluate(input)])),
  }
}

function compileCast<Input>(
  { name, to, at, args }: CallExpression,
  { type, evaluate }: CompiledExpression<Input>,
): CompiledExpression<Input> {
  checkCast(type, to!, at)
  const expectsText = type.kind === 'ANY' && to!.kind === 'STRING'
  const convert = name === 'cast' ? cast : tryCast
  return {
    type: to!,
    evaluate: (input) => {
      const value = chargeFor(evaluate(input))
      if (expectsText && Buffer.isBuffer(value)) throw notTextError(args[0]!.text)
      return withSqlErrors(() => convert(value, type, to!))
    },
  }
}

/** Three-valued logic with short-circuit evaluation. */
function compileLogical<Input>(
  { name, args }: CallExpression,
  left: CompiledExpression<Input>,
  right: CompiledExpression<Input>,
): CompiledExpression<Input> {
  for (const [index, side] of [left, right].entries()) checkKind('boolean', side, args[index]!, name)
  const shortCircuitValue = name === 'or'
  return {
    type: BOOLEAN,
    evaluate: (input) => {
      const first = left.evaluate(input)
      if (first === shortCircuitValue) return shortCircuitValue
      const second = right.evaluate(input)
      return second === shortCircuitValue
        ? shortCircuitValue
        : first === null || second === null
          ? null
          : !shortCircuitValue
    },
  }
}

function compileCase<Input>(
  { at }: CallExpression,
  parts: readonly CompiledExpression<Input>[],
): CompiledExpression<Input> {
  const results = parts.filter((_, index) => index % 2 === 1 || index === parts.length - 1)
  const type = commonType(results.map((result) => result.type))
  if (type === null) {
    throw new SqlError('the branches of CASE have different types. Convert them to one type with cast(... as ...)', at)
  }
  return {
    type,
    evaluate: (input) => {
      for (let at = 0; at + 1 < parts.length; at += 2) {
        if (parts[at]!.evaluate(input) === true) return parts[at + 1]!.evaluate(input)
      }
      return parts.length % 2 === 1 ? parts.at(-1)!.evaluate(input) : null
    },
  }
}

function checkName({ name, at }: CallExpression): void {
  if (name === 'lambda') throw new SqlError(`only ${LAMBDA_FUNCTIONS.join(', ')} accept a lambda`, at)
  if (name === 'stddev_samp') {
    throw new SqlError(
      'stddev_samp is not supported, because ksqlDB returns the variance for it. Use stddev_sample(x), or power(stddev_sample(x), 2) for the variance',
      at,
    )
  }
  if (name === 'explode') {
    throw new SqlError('explode is allowed only in the SELECT list of an ungrouped stream query', at)
  }
  if (aggregateNames.includes(name)) {
    throw new SqlError(
      `aggregate ${name} is not allowed in WHERE or inside another aggregate. To filter groups, use HAVING`,
      at,
    )
  }
  if (SPECIAL_FORMS.includes(name) || OPERATORS.includes(name) || findFunction(name) !== undefined) return
  throw unknownFunctionError(name, at)
}
