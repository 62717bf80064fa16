import { hasRawKey, nonKeyColumns } from '../../catalog/source.ts'
import { columnsIn, type Expression, isStar } from '../../language/syntax.ts'
import { type LogicalPlan, nodesOf, rewrite, type ScanNode } from '../logical.ts'
import type { Scope } from '../scope.ts'
import type { Rule } from './rule.ts'

/**
 * Keeps unused columns out of internal topics and stores. They are still read, because a record with an invalid value
 * in any column is skipped.
 */
export const pruneColumns: Rule = (plan, { scope, isPersistent }) => {
  const readsTable = scope.sources[0]!.kind === 'table'
  const aggregatesTable = readsTable && plan.type === 'aggregate'
  if (scope.sources.length === 1 && !aggregatesTable) return plan
  const used = usedColumns(plan, scope)
  const prune = (scan: ScanNode): ScanNode => {
    const source = scope.sources[scan.sourceIndex]!
    // `create or replace` may select more columns of a joined table, whose rows never arrive again.
    const mayNeedMore = isPersistent && source.kind === 'table' && !aggregatesTable
    return !hasRawKey(source) && !mayNeedMore ? { ...scan, columns: used[scan.sourceIndex]! } : scan
  }
  return rewrite(plan, (node) => {
    if (node.type === 'scan') return prune(node)
    return node.type === 'join' ? { ...node, right: prune(node.right) } : node
  })
}

/** By source index, the names of the value columns that the plan may read. */
export function usedColumns(plan: LogicalPlan, scope: Scope): string[][] {
  const references = scope.sources.map(() => new Set<string>())
  for (const column of expressionsOf(plan).flatMap(columnsIn)) {
    const found = scope.find(column)
    if (found !== null) references[found.at]!.add(found.name)
  }
  const stars = plan.clauses.items.filter(isStar).filter(({ struct }) => struct === null)
  return scope.sources.map((source, index) => {
    const names = references[index]!
    const usesAll =
      names.has('_VALUE') ||
      names.has('_value') ||
      stars.some((star) => star.source === null || scope.sourceNamed(star.source) === index)
    return nonKeyColumns(source)
      .map(({ name }) => name)
      .filter((name) => usesAll || names.has(name))
  })
}

function expressionsOf(plan: LogicalPlan): Expression[] {
  const { items, groupBy, partitionBy, having, orderBy } = plan.clauses
  return [
    ...nodesOf(plan).map((node) =>
      node.type === 'join' ? node.join.on : node.type === 'filter' ? node.condition : null,
    ),
    ...items.map((item) => (isStar(item) ? item.struct : item.expression)),
    ...orderBy.map(({ expression }) => expression),
    ...groupBy,
    ...partitionBy,
    having,
  ].filter((expression) => expression !== null)
}
