import type { TableId } from '../../table-filter.ts'
import type { Statement } from './history.ts'
import { flatTokens } from './tokens.ts'

/** Keyed by the first word of a statement: the token that ends the list of its tables. */
const TABLE_LIST_TERMINATORS: ReadonlyMap<string, RegExp> = new Map([
  ['INSERT', /^(?:\(|VALUES?|SELECT|SET)$/],
  ['REPLACE', /^(?:\(|VALUES?|SELECT|SET)$/],
  ['UPDATE', /^SET$/],
  ['DELETE', /^WHERE$/],
])
const KEYWORDS = new Set(['INTO', 'FROM', 'IGNORE', 'LOW_PRIORITY', 'HIGH_PRIORITY', 'DELAYED'])

/** The tables that a DML statement may write to. For a join, the result also contains aliases and columns. */
export function writtenTables({ sql, mode, database }: Statement): readonly TableId[] {
  const names: TableId[] = []
  let end: RegExp | undefined
  let isQualified = false
  for (const { kind, text } of flatTokens(sql, mode)) {
    const keyword = kind === 'name' || isQualified ? '' : text.toUpperCase()
    if (end === undefined) {
      end = TABLE_LIST_TERMINATORS.get(keyword)
      if (end === undefined) break
    } else if (end.test(keyword)) {
      break
    } else if ((kind === 'word' || kind === 'name') && !KEYWORDS.has(keyword)) {
      names.push([(isQualified ? names.pop()?.[1] : undefined) ?? database, text])
    }
    isQualified = kind === 'symbol' && text === '.'
  }
  return names
}
