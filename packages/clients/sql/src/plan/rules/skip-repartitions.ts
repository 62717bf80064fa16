import { hasRawKey, isDatedByCapture } from '../../catalog/source.ts'
import type { Expression } from '../../language/syntax.ts'
import { expressionIdentity } from '../context.ts'
import { keysOf } from '../join.ts'
import { type JoinNode, type LogicalPlan, rewrite } from '../logical.ts'
import { sourcePartitioner } from '../partitioning.ts'
import type { Scope } from '../scope.ts'
import type { Rule, RuleContext } from './rule.ts'

/**
 * Finds the operators whose input is probably in the right partition already. Nothing can prove that for a topic,
 * because its producers choose their partitioners, so these operators check each record.
 */
export const skipRepartitions: Rule = (plan, context) => {
  const { scope, isPersistent } = context
  if (!isPersistent) return plan
  if (scope.sources.length === 1) return { ...plan, exchange: exchangeOfRoot(plan, context) }
  return rewrite(plan, (node) =>
    node.type === 'join' && looksUpSourceKey(node, scope) ? { ...node, exchange: 'source key' } : node,
  )
}

function exchangeOfRoot(
  { type, clauses: { groupBy }, exchange }: LogicalPlan,
  { scope, hasSinglePartition }: RuleContext,
): LogicalPlan['exchange'] {
  const source = scope.sources[0]!
  // An aggregate of a table repartitions retractions, not source records.
  if (exchange === null || (type === 'aggregate' && source.kind === 'table')) return exchange
  const keepsKey = type === 'project' || (groupBy.length === 1 && isKeyOf(0, groupBy[0]!, scope))
  if (keepsKey && sourcePartitioner(source) !== undefined) return 'source key'
  return hasSinglePartition ? 'single partition' : exchange
}

/** True for the first join of a stream with a table, on the keys of both. */
function looksUpSourceKey({ right, join: { on } }: JoinNode, scope: Scope): boolean {
  const [stream, table] = [scope.sources[0]!, scope.sources[1]!]
  if (right.sourceIndex !== 1 || stream.kind !== 'stream' || table.kind !== 'table') return false
  if (stream.key.format !== 'KAFKA' || hasRawKey(table) || sourcePartitioner(stream) === undefined) return false
  // The table barrier admits records up to the high watermark. In a captured topic, that includes open transactions
  // whose table updates are not written yet.
  if (isDatedByCapture(table)) return false
  // The stream's topic waits for the table, which would also hold back another source that reads this topic.
  if (scope.sources.slice(1).some(({ topic }) => topic === stream.topic)) return false
  // The stream's partitioner also places the table's keys, so it must be able to encode them.
  if (keysOf(0, scope)[0]!.type.kind !== keysOf(1, scope)[0]?.type.kind) return false
  if (on.type !== 'call' || on.name !== '=') return false
  return [0, 1].every((sourceIndex) => on.args.some((side) => isKeyOf(sourceIndex, side, scope)))
}

function isKeyOf(sourceIndex: number, expression: Expression, scope: Scope): boolean {
  const keys = keysOf(sourceIndex, scope)
  return keys.length === 1 && keys[0]!.identities.includes(expressionIdentity(expression, scope))
}
