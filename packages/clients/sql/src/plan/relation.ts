/** Builds the topology of the operators below the root of a logical plan. */
import { SqlError } from '../errors.ts'
import { MAX_STEPS, withStepLimit } from '../functions/work.ts'
import type { Expression, Join } from '../language/syntax.ts'
import { type Context, expressionIdentity, nullOnError } from './context.ts'
import { compileCondition, compileExpression } from './evaluate.ts'
import { firstRelation, type KeyedRelation, keysOf, planJoin } from './join.ts'
import { resolverWithKeys } from './join-condition.ts'
import { nodesOf, type RelationNode } from './logical.ts'
import type { Rows } from './row.ts'
import type { Scope } from './scope.ts'

type Predicate = (rows: Rows) => boolean

/** `consumer` is the nearest join above the node. */
export function planRelation(node: RelationNode, context: Context, consumer?: Join): KeyedRelation {
  const { scope } = context
  if (node.type === 'scan') {
    const isByValues = consumer !== undefined && (!scope.hasRawKey || isOnSourceKey(consumer, scope))
    return { relation: firstRelation(context, isByValues ? 'values' : 'id'), keys: keysOf(0, scope) }
  }
  if (node.type === 'join') return planJoin(planRelation(node.input, context, node.join), node, context)
  const input = planRelation(node.input, context, consumer)
  if (node.type === 'prefilter') {
    const joinCount = nodesOf(node).filter(({ type }) => type === 'join').length
    return filter(input, prefilterOf(node.conditions, context), `join-${joinCount + 1}-prefilter`)
  }
  const resolver = resolverWithKeys(input.keys, context)
  return filter(input, predicateOf(node.condition, { ...context, resolver }), 'where')
}

function isOnSourceKey({ on }: Join, scope: Scope): boolean {
  const [sourceKey] = keysOf(0, scope)
  return on.type === 'call' && on.args.some((side) => sourceKey?.identities.includes(expressionIdentity(side, scope)))
}

function filter({ relation, keys }: KeyedRelation, passes: Predicate, name: string): KeyedRelation {
  const test = (_key: string, rows: Rows): boolean => passes(rows)
  if ('stream' in relation) return { relation: { stream: relation.stream.filter(test, { name }) }, keys }
  return { relation: { table: relation.table.filter(test, { name }) }, keys }
}

export function predicateOf(condition: Expression, context: Context): Predicate {
  const test = nullOnError(context, compileCondition(condition, context.resolver), condition.text)
  return (rows) => test(rows) === true
}

function prefilterOf(conditions: readonly Expression[], { resolver, onSteps }: Context): Predicate {
  const { onCallError: _reports, ...silent } = resolver
  const compiled = conditions.map((condition) => compileExpression(condition, silent))
  const mayPass: Predicate = (rows) =>
    compiled.every(({ evaluate }) => {
      const result = evaluate(rows)
      return result !== false && result !== null
    })
  return (rows) => {
    try {
      return withStepLimit(() => mayPass(rows), MAX_STEPS, onSteps)
    } catch (error) {
      if (error instanceof SqlError) return true
      throw error
    }
  }
}
