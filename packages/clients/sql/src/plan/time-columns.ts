/** Recognizes result columns that hold times. Their types do not tell, because ksqlDB's times are BIGINTs. */
import type { Expression } from '../language/syntax.ts'

/** The bound of a window, or the timestamp of a record. */
export type TimeKind = 'window' | 'record'

/** Aggregates that return one of their inputs. */
const SELECTING_AGGREGATES = new Set(['min', 'max', 'earliest_by_offset', 'latest_by_offset'])

/** Also accepts the names that derived sources use, such as `window_start` and the `O_ROWTIME` of a join. */
export function timeKindOfName(name: string): TimeKind | null {
  if (/^window_?(?:start|end)$/i.test(name)) return 'window'
  return /(?:^|_)rowtime$/i.test(name) ? 'record' : null
}

export function timeKindOf(expression: Expression): TimeKind | null {
  if (expression.type === 'column') return timeKindOfName(expression.path.at(-1)!)
  if (expression.type !== 'call' || expression.args.length !== 1) return null
  const inner = timeKindOf(expression.args[0]!)
  if (expression.name === 'from_unixtime') return inner
  return inner !== null && SELECTING_AGGREGATES.has(expression.name) ? 'record' : null
}
