/** An expression of SQL over one record of an undeclared topic. The console uses it for filters and columns. */

import { undeclaredSource } from './catalog/source.ts'
import { SqlError, withSourceLocation } from './errors.ts'
import { chargeFor, WorkLimitError, withStepLimit } from './functions/work.ts'
import { Cursor } from './language/cursor.ts'
import { parseExpression } from './language/expressions.ts'
import type { Expression, Value } from './language/syntax.ts'
import { compileCondition, compileExpression } from './plan/evaluate.ts'
import type { Row } from './plan/row.ts'
import { Scope } from './plan/scope.ts'

export { stringOrBytes } from './functions/text.ts'
export { parseTime, Time } from './functions/time.ts'
export { type Expression, type Row, SqlError, type Value, WorkLimitError }

export interface RecordExpression {
  readonly tree: Expression
  /** It reads only the parts of the row that it names. Throws SqlError if a value has the wrong type. */
  readonly evaluate: (row: Row) => Value
}

interface Options {
  readonly isCondition: boolean
  /** The current time in ms. */
  readonly now: () => number
}

/** There is no sample, so any column name is accepted. Throws SqlError with the source location. */
export function recordExpression(text: string, { isCondition, now }: Options): RecordExpression {
  return withSourceLocation(text, () => {
    const cursor = new Cursor(text)
    const tree = parseExpression(cursor)
    if (cursor.next.type !== 'end') cursor.fail('"and", "or" or the end', "status = 'failed' and total > 1000")
    const name = { text: '', isQuoted: true, at: 0 }
    const scope = new Scope({ from: { name, alias: name, isTable: false }, joins: [] }, [undeclaredSource('', [])])
    const column = scope.column.bind(scope)
    const { evaluate } = withStepLimit(() =>
      (isCondition ? compileCondition : compileExpression)(tree, { column, now, spell: scope.spell }),
    )
    return { tree, evaluate: (row) => withStepLimit(() => chargeFor(evaluate([row]))) }
  })
}
