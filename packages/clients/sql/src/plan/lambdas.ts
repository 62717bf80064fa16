/** `transform`, `filter` and `reduce`, for arrays and maps. */

import { SqlError } from '../errors.ts'
import { asText } from '../functions/text.ts'
import { chargeFor, spendSteps } from '../functions/work.ts'
import type { CallExpression, Expression, Value } from '../language/syntax.ts'
import { ANY, arrayOf, commonType, itemOf, type SqlType, STRING } from '../types/type.ts'
import { checkKind, coerceArgument } from './calls.ts'
import type { compileExpression, Resolver } from './evaluate.ts'
import { type CompiledExpression, compileFieldAccess } from './fields.ts'
import type { JsonObject } from './row.ts'

export const LAMBDA_FUNCTIONS: readonly string[] = ['transform', 'filter', 'reduce']

const USAGE_EXAMPLES =
  'transform(array, x => ...), transform(map, (k, v) => ..., (k, v) => ...), filter(array, x => ...), reduce(array, 0, (sum, x) => ...)'

interface Lambda<Input> {
  readonly type: SqlType
  readonly run: (input: Input, values: readonly Value[]) => Value
}

export function compileLambdaCall<Input>(
  call: CallExpression,
  resolver: Resolver<Input>,
  compile: typeof compileExpression,
): CompiledExpression<Input> {
  const { name, args, at } = call
  const usageError = new SqlError(`invalid arguments for ${name}. Examples: ${USAGE_EXAMPLES}`, at)
  if (args.length < 2) throw usageError
  const collection = compile(args[0]!, resolver)
  const last = args.at(-1)!
  const isMap = last.type === 'call' && last.names?.length === (name === 'reduce' ? 3 : 2)
  const kind = isMap ? 'map' : 'array'
  checkKind(kind, collection, args[0]!, name)
  if (args.length !== (name === 'reduce' || (name === 'transform' && isMap) ? 3 : 2)) throw usageError
  const item = isMap ? [STRING, itemOf(collection.type)] : [itemOf(collection.type)]
  const lambda = (expression: Expression, types: readonly SqlType[]): Lambda<Input> => {
    if (expression.type !== 'call' || expression.name !== 'lambda' || expression.names!.length !== types.length) {
      throw usageError
    }
    return bindLambda(expression, types, resolver, compile)
  }
  /** `use` receives the lambda arguments of each item. */
  const compileOverItems = (
    type: SqlType,
    use: (input: Input, items: Value[][]) => Value,
    ifNull: (input: Input) => Value = () => null,
  ): CompiledExpression<Input> => ({
    type,
    evaluate: (input) => {
      const given = collection.evaluate(input)
      if (given === null) return ifNull(input)
      const value = coerceArgument(kind, given, args[0]!, name)
      const items = isMap ? Object.entries(value as JsonObject) : (value as readonly Value[]).map((item) => [item])
      return use(input, items)
    },
  })
  const collect = (items: Value[][]): Value =>
    isMap ? Object.fromEntries(items.map(([key, value]) => [asText(key!), value!])) : items.map(([item]) => item!)
  if (name === 'reduce') {
    const first = compile(args[1]!, resolver)
    // The result may be wider than the first state: 0 plus a double is a double.
    const state = commonType([first.type, lambda(last, [first.type, ...item]).type]) ?? ANY
    const { type, run } = lambda(last, [state, ...item])
    return compileOverItems(
      // Without items, the result is the initial state, so the type must cover that too.
      commonType([state, type]) ?? type,
      (input, items) =>
        items.reduce((accumulator: Value, item) => run(input, [accumulator, ...item]), first.evaluate(input)),
      first.evaluate,
    )
  }
  const lambdas = args.slice(1).map((arg) => lambda(arg, item))
  if (name === 'filter') {
    return compileOverItems(collection.type, (input, items) =>
      collect(items.filter((item) => lambdas[0]!.run(input, item) === true)),
    )
  }
  const type: SqlType = isMap
    ? { kind: 'MAP', key: lambdas[0]!.type, item: lambdas[1]!.type }
    : arrayOf(lambdas[0]!.type)
  return compileOverItems(type, (input, items) =>
    collect(items.map((item) => lambdas.map(({ run }) => run(input, item)))),
  )
}

function bindLambda<Input>(
  { names, args }: CallExpression,
  types: readonly SqlType[],
  resolver: Resolver<Input>,
  compile: typeof compileExpression,
): Lambda<Input> {
  // Evaluation is synchronous, so all calls can share this variable.
  let current: readonly Value[] = []
  const indexOf = (name: string): number => names!.findIndex(({ text }) => text.toUpperCase() === name.toUpperCase())
  const usesParameter = (expression: Expression): boolean => {
    spendSteps(1)
    if (expression.type === 'column') return indexOf(expression.path[0]) >= 0
    return expression.type === 'call' && expression.args.some(usesParameter)
  }
  const resolveSpecial = (expression: Expression): CompiledExpression<Input> | undefined => {
    if (!usesParameter(expression)) return resolver.resolveSpecial?.(expression)
    if (expression.type !== 'column') return undefined
    const [name, ...inner] = expression.path
    const index = indexOf(name)
    const parameter: CompiledExpression<Input> = { type: types[index]!, evaluate: () => current[index]! }
    return inner.reduce((outer, text) => compileFieldAccess(outer, { text, at: expression.at }, name), parameter)
  }
  const { type, evaluate } = compile(args[0]!, { ...resolver, resolveSpecial })
  return {
    type,
    run: (input, values) => {
      current = values
      spendSteps(4 + args[0]!.text.length / 16)
      return chargeFor(evaluate(input))
    },
  }
}
