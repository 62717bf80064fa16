/** `explode(items)` makes a row for each item. */

import { maxOf } from '@ottla/base/arrays'
import { SqlError } from '../errors.ts'
import { spendSteps } from '../functions/work.ts'
import { type CallExpression, type Expression, isStar, type Select, type Value } from '../language/syntax.ts'
import { itemOf } from '../types/type.ts'
import { checkKind, coerceArgument } from './calls.ts'
import { type Context, nullOnError } from './context.ts'
import { compileExpression, type Resolver } from './evaluate.ts'
import type { Row, Rows } from './row.ts'

const STEPS_PER_ROW = 30

interface ExplodePlan {
  /** As in ksqlDB, multiple arrays are zipped and padded with nulls. */
  readonly rows: (rows: Rows) => Rows[]
  readonly resolver: Resolver<Rows>
}

/** The items are carried in an extra row after the source rows. null if the query has no `explode`. */
export function planExplode({ items }: Pick<Select, 'items'>, context: Context): ExplodePlan | null {
  const calls = items.flatMap((item) => (isStar(item) ? [] : callsIn(item.expression)))
  if (calls.length === 0) return null
  const arrays = calls.map(({ args: [arg, ...others], at }) => {
    if (arg === undefined || others.length > 0) throw new SqlError('explode requires one array: explode(items)', at)
    const typed = compileExpression(arg, context.resolver)
    checkKind('array', typed, arg, 'explode')
    const read = nullOnError(context, typed, arg.text)
    return {
      ...typed,
      items: (rows: Rows) => coerceArgument('array', read(rows) ?? [], arg, 'explode') as readonly Value[],
    }
  })
  const itemsRowIndex = context.scope.sources.length
  return {
    rows: (rows) => {
      const all = arrays.map((array) => array.items(rows))
      const length = maxOf(all.map((items) => items.length))
      spendSteps(length * (STEPS_PER_ROW + all.length))
      return Array.from({ length }, (_, index) => [
        ...rows,
        { value: all.map((items) => items[index] ?? null) } as unknown as Row,
      ])
    },
    resolver: {
      ...context.resolver,
      resolveSpecial: (expression) => {
        const at = calls.indexOf(expression as CallExpression)
        if (at < 0) return context.resolver.resolveSpecial?.(expression)
        return {
          type: itemOf(arrays[at]!.type),
          evaluate: (rows) => (rows[itemsRowIndex]!.value as readonly Value[])[at]!,
        }
      },
    },
  }
}

function callsIn(expression: Expression): CallExpression[] {
  if (expression.type !== 'call') return []
  return expression.name === 'explode' ? [expression] : expression.args.flatMap(callsIn)
}
