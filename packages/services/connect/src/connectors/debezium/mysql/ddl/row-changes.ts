import type { Statement } from './history.ts'
import { flatTokens, TokenCursor } from './tokens.ts'

/** The opening words of statements that change only an index, unless more clauses follow. */
const INDEX_STATEMENT =
  /^(?:(?:CREATE|DROP) (?:UNIQUE |FULLTEXT )?INDEX|ALTER TABLE \S+(?: \. \S+)? (?:ADD|DROP) (?:INDEX|KEY|UNIQUE|FULLTEXT)) /

/** Whose rows a DDL statement may change without row events. It errs towards too many, which only costs a refresh. */
export function unloggedRowChanges({ sql, mode }: Statement): 'none' | 'own tables' | 'any table' {
  const words = Array.from(flatTokens(sql, mode), ({ kind, text }) =>
    kind === 'word' || kind === 'symbol' ? text.toUpperCase() : '?',
  ).join(' ')
  if (words.includes(' EXCHANGE PARTITION ')) return 'any table'
  return INDEX_STATEMENT.test(words) && TokenCursor.partsOf(sql, mode).length === 1 ? 'none' : 'own tables'
}
