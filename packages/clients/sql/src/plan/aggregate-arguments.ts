import { SqlError } from '../errors.ts'
import type { CallExpression } from '../language/syntax.ts'

/** An aggregate receives one value per row, so a call with several columns is rewritten to combine them. */
export function packArguments(call: CallExpression): CallExpression {
  const { name, args, at } = call
  if (name === 'correlation') {
    if (args.length !== 2) throw new SqlError('correlation requires two arguments: correlation(x, y)', at)
    return { ...call, args: [{ ...call, name: 'a correlation' }] }
  }
  if (name !== 'topk' || args.length <= 2) return call
  const columns = args.slice(0, -1)
  const names = columns.map((_, index) => ({ text: index === 0 ? 'sort_col' : `col${index - 1}`, isQuoted: true, at }))
  return { ...call, name: 'topk rows', args: [{ ...call, name: 'struct', args: columns, names }, args.at(-1)!] }
}
