/** Parses scripts and locates their errors. This module loads the SQL engine, so import it on demand. */
import { LocatedSqlError, parseScript, SqlError, type Statement, tokenize } from '@ottla/sql'
import { StatementError } from '../http/route.ts'

/** Throws StatementError. */
export function parseStatements(script: string): Statement[] {
  try {
    return parseScript(script)
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    throw new StatementError(error.message, error instanceof LocatedSqlError ? error.offset : null)
  }
}

/** Converts an offset in the statement at `index`. Returns null if variables have changed the statement's text. */
export function offsetInScript(script: string, index: number, statement: Statement, offset: number): number | null {
  const tokens = tokenize(script)
  const isBoundary = (position: number): boolean =>
    position < 0 || (tokens[position]!.type === 'symbol' && tokens[position]!.text === ';')
  const starts = tokens.filter(
    ({ text }, index) => isBoundary(index - 1) && !isBoundary(index) && !/^(?:un)?define$/i.test(text),
  )
  const start = starts[index]?.at
  if (start === undefined || !script.startsWith(statement.text, start)) return null
  // For `explain`, the planner sees only the inner statement.
  const planned = statement.type === 'explain' ? statement.subject.text : statement.text
  return start + statement.text.length - planned.length + offset
}
