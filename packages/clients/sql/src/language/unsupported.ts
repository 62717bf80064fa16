import { SqlError } from '../errors.ts'
import type { Cursor } from './cursor.ts'

const SPLIT_QUERY_ADVICE = 'Create a stream or table from the inner query, and select from that'
const UNION_MESSAGE = 'UNION is not supported. Use "insert into ... select" to merge streams'

/** Standard SQL that this dialect lacks, by the tokens that identify it. `?` is any token. */
const UNSUPPORTED_FEATURES: Readonly<Record<string, string>> = {
  '( select': `subqueries are not supported. ${SPLIT_QUERY_ADVICE}`,
  'with ? as (': `common table expressions (WITH) are not supported. ${SPLIT_QUERY_ADVICE}`,
  ') over': 'window functions (OVER) are not supported. Use "group by" with a "window" clause, or topk',
  'filter ( where': 'FILTER (WHERE ...) is not supported. For example, use count(case when total > 100 then 1 end)',
  'union select': UNION_MESSAGE,
  'union all': UNION_MESSAGE,
  'union distinct': UNION_MESSAGE,
  'intersect select': 'INTERSECT is not supported. Use a join',
  'except select': 'EXCEPT is not supported. Use a left join',
  'using (': 'JOIN ... USING is not supported. Write the condition with "on"',
  'grouping sets': 'GROUPING SETS is not supported. Use cube_explode',
}

/**
 * Explains a syntax error that is caused by such a feature. Its keywords are not reserved, so the parser may already
 * have consumed two tokens of it, for example as an alias.
 */
export function unsupportedFeature(cursor: Cursor): SqlError | null {
  for (const [tokens, message] of Object.entries(UNSUPPORTED_FEATURES)) {
    const startsAt = (start: number): boolean =>
      tokens.split(' ').every((token, index) => token === '?' || cursor.isAt(token, start + index))
    if ([0, -1, -2].some(startsAt)) return new SqlError(message, cursor.next.at)
  }
  return null
}
