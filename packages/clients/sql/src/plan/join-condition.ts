/** Compiles the `on` clause of a join: one equality, or several for a composite key. */
import { hasRawKey } from '../catalog/source.ts'
import { SqlError } from '../errors.ts'
import { keyOf } from '../functions/text.ts'
import { conjunctsOf, type Expression, type Join } from '../language/syntax.ts'
import { commonType, typeText, VARIANT } from '../types/type.ts'
import { type Context, expressionIdentity, isRowKey, type KeyPart, nullOnError, ROW_KEY } from './context.ts'
import { compileExpression } from './evaluate.ts'
import type { CompiledExpression } from './fields.ts'
import { implicitName } from './projection.ts'
import type { Rows } from './row.ts'
import type { Scope } from './scope.ts'

/** `left` is the relation joined so far, and `right` is the source being added. */
type Side = 'left' | 'right'

interface Operand extends CompiledExpression<Rows> {
  readonly expression: Expression
  readonly identity: string
}

export interface Equality extends Readonly<Record<Side, Operand>> {
  /** The part of the result's key, if the result is keyed by the condition. */
  readonly key: KeyPart
}

/** `keys` is the key of the left side. Throws SqlError. */
export function compileJoinCondition(
  join: Join,
  sourceIndex: number,
  keys: readonly KeyPart[],
  context: Context,
): Equality[] {
  const compile = (expression: Expression): Operand => {
    const typed = compileExpression(expression, resolverWithKeys(keys, context))
    const evaluate = nullOnError(context, typed, expression.text)
    return { ...typed, evaluate, expression, identity: expressionIdentity(expression, context.scope) }
  }
  const equalities = conjunctsOf(join.on).map((conjunct) => {
    const [left, right] = splitEquality(conjunct, sourceIndex, context.scope).map(compile) as [Operand, Operand]
    return { left, right, key: joinedKey(left, right, join, keys, context) }
  })
  if (equalities.length > 1 && equalities.some(({ key }) => key.identities.includes(ROW_KEY))) {
    throw new SqlError(
      'a join on several equalities must compare a column in each, and cannot be a FULL join',
      join.on.at,
    )
  }
  return equalities
}

function joinedKey(left: Operand, right: Operand, join: Join, keys: readonly KeyPart[], context: Context): KeyPart {
  const commonKeyType = commonType([left.type, right.type])
  // Producers often disagree on whether an id is a number, so 5 matches '5' unless a user has chosen the types.
  if (commonKeyType === null && !context.scope.sources.some(hasRawKey)) {
    throw new SqlError(
      `the join condition compares ${typeText(left.type)} with ${typeText(right.type)}. Cast one side`,
      join.on.at,
    )
  }
  const type = commonKeyType ?? VARIANT
  const evaluate = (rows: Rows) => left.evaluate(rows) ?? right.evaluate(rows)
  const columns = [left, right].filter(({ expression }) => expression.type === 'column')
  // As in ksqlDB, a synthetic key column is added if no column always holds the key.
  if (join.type === 'full' || columns.length === 0) return { type, evaluate, identities: [ROW_KEY], name: ROW_KEY }
  const old = keys.find(({ identities }) => identities.includes(left.identity))
  // ksqlDB lets either column become the key, which fills it in unmatched rows. Database tables follow standard SQL.
  if (join.type !== 'inner' && context.scope.sources.some(({ key }) => key.isRecord === true)) {
    return join.type === 'left' ? preservedKey(left, old?.identities) : preservedKey(right)
  }
  const padded = { inner: [], left: [right.identity], right: old?.identities ?? [] }[join.type]
  return {
    type,
    evaluate,
    identities: [...(old?.identities ?? []), ...columns.map(({ identity }) => identity)],
    paddedIdentities: [...(old?.paddedIdentities ?? []), ...padded],
    name: implicitName(columns[0]!.expression, context)!,
  }
}

/** The key of an outer join, taken from the side whose rows are all kept. */
function preservedKey(
  { type, evaluate, expression, identity }: Operand,
  identities: readonly string[] = [identity],
): KeyPart {
  return { type, evaluate, identities, name: isRowKey(expression) ? ROW_KEY : expression.text }
}

/** The equalities in the order of `keys`, or null unless one side of them is exactly that key. */
export function alignWithKey(equalities: readonly Equality[], side: Side, keys: readonly KeyPart[]): Equality[] | null {
  const aligned = keys.flatMap(
    ({ identities }) => equalities.find((equality) => identities.includes(equality[side].identity)) ?? [],
  )
  return aligned.length === keys.length && new Set(aligned).size === equalities.length ? aligned : null
}

/** Returns a function that computes the topology key of one side. It is null, and never matches, if any part is. */
export function joinKeyOf(equalities: readonly Equality[], side: Side): (rows: Rows) => string {
  return (rows) => {
    const values = equalities.map((equality) => equality[side].evaluate(rows))
    return (values.includes(null) ? null : keyOf(values)) as string
  }
}

/** After a full join, `ROWKEY` is the key. */
export function resolverWithKeys(keys: readonly KeyPart[], { resolver }: Context): Context['resolver'] {
  const key = keys.find(({ identities }) => identities.includes(ROW_KEY))
  return {
    ...resolver,
    resolveSpecial: (expression) => (key && isRowKey(expression) ? key : resolver.resolveSpecial?.(expression)),
  }
}

/** Splits an equality into its left-side and right-side expressions. */
function splitEquality(on: Expression, sourceIndex: number, scope: Scope): [Expression, Expression] {
  if (on.type === 'call' && on.name === '=') {
    const [left, right] = on.args as [Expression, Expression]
    const [leftSources, rightSources] = [left, right].map((side) =>
      sourceIndex > 1 && isRowKey(side) ? new Set([0]) : scope.sourcesOf(side),
    )
    const usesOnlyJoined = (side: ReadonlySet<number>): boolean => side.size === 1 && side.has(sourceIndex)
    const usesOnlyEarlier = (side: ReadonlySet<number>): boolean =>
      side.size > 0 && [...side].every((usedIndex) => usedIndex < sourceIndex)
    if (usesOnlyJoined(rightSources!) && usesOnlyEarlier(leftSources!)) return [left, right]
    if (usesOnlyJoined(leftSources!) && usesOnlyEarlier(rightSources!)) return [right, left]
  }
  const { alias } = scope.sources[sourceIndex]!
  const example = `on ${scope.sources[0]!.alias}.id = ${alias}._key`
  throw new SqlError(
    `ON must compare a column of ${alias} with a column of a preceding source, for example: ${example}. Move other conditions to WHERE`,
    on.at,
  )
}
