import { maxOf } from '@ottla/base/arrays'
import { hasRawKey } from '../../catalog/source.ts'
import { conjunctsOf, type Expression } from '../../language/syntax.ts'
import { isRowKey } from '../context.ts'
import { type RelationNode, rewrite } from '../logical.ts'
import { OPERATORS } from '../operators.ts'
import type { Scope } from '../scope.ts'
import type { Rule } from './rule.ts'

/** A pushed condition is evaluated twice, so it must be deterministic and cheap. */
const PUSHABLE_CALLS = new Set([...OPERATORS, 'and', 'or', 'not', 'is null', 'is distinct', 'like', 'coalesce', '->'])

/**
 * Copies the conjuncts of a filter below the stream-table joins whose tables they do not read. Such a join neither
 * stores nor pads its stream. The filter itself stays, because it reports errors, and because a repartition topic can
 * hold rows from before `create or replace`.
 */
export const pushDownFilters: Rule = (plan, { scope }) => {
  // Over undeclared topics, an error stops the query, and a prefilter would hide it.
  if (scope.sources[0]!.kind !== 'stream' || scope.sources.some(hasRawKey)) return plan
  return rewrite(plan, (node) => {
    if (node.type !== 'filter') return node
    let { input } = node
    for (const condition of conjunctsOf(node.condition)) {
      const lastSource = lastSourceOf(condition, scope)
      if (canPass(input, lastSource)) input = push(condition, lastSource, input)
    }
    return { ...node, input }
  })
}

/** The highest source index that an expression reads, or Infinity if it cannot move. */
function lastSourceOf(expression: Expression, scope: Scope): number {
  if (expression.type === 'column') return isRowKey(expression) ? Infinity : (scope.find(expression)?.at ?? Infinity)
  if (expression.type !== 'call') return 0
  if (!PUSHABLE_CALLS.has(expression.name)) return Infinity
  return maxOf(expression.args.map((arg) => lastSourceOf(arg, scope)))
}

function canPass(node: RelationNode, lastSource: number): boolean {
  if (node.type === 'prefilter') return canPass(node.input, lastSource)
  return node.type === 'join' && node.join.within === null && node.right.sourceIndex > lastSource
}

function push(condition: Expression, lastSource: number, node: RelationNode): RelationNode {
  if (node.type !== 'scan' && canPass(node, lastSource)) {
    return { ...node, input: push(condition, lastSource, node.input) }
  }
  if (node.type === 'prefilter') return { ...node, conditions: [...node.conditions, condition] }
  return { type: 'prefilter', input: node, conditions: [condition] }
}
