/** Plans joins. Both sides are repartitioned, so their topics need not be co-partitioned. */
import { JoinWindows, type KStream, type KTable } from '@ottla/streams'
import { isTyped, keyColumns } from '../catalog/source.ts'
import { SqlError } from '../errors.ts'
import { keyOf, keyText } from '../functions/text.ts'
import type { Expression, Join } from '../language/syntax.ts'
import { commonType, typeText } from '../types/type.ts'
import { type Context, expressionIdentity, isRowKey, type KeyPart, nullOnError, ROW_KEY } from './context.ts'
import { compileExpression } from './evaluate.ts'
import { lookupTable, newestRows } from './join-table.ts'
import { implicitName } from './projection.ts'
import type { Row, Rows } from './row.ts'
import { columnIdentity, type Scope } from './scope.ts'

export type Relation = { readonly stream: KStream<string, Rows> } | { readonly table: KTable<string, Rows> }

export interface KeyedRelation {
  readonly relation: Relation
  readonly keys: readonly KeyPart[]
}

/** As in ksqlDB, a join window without a grace period stays open for a day. */
const DAY_MS = 86_400_000

/** A right join is a left join with its sides swapped. */
const JOIN_METHODS = { inner: 'join', left: 'leftJoin', right: 'leftJoin', full: 'outerJoin' } as const

const isInnerOrLeft = ({ type }: Join): boolean => type === 'inner' || type === 'left'

/** The key columns of the source at index `sourceIndex`. */
export function keysOf(sourceIndex: number, scope: Scope): KeyPart[] {
  const source = scope.sources[sourceIndex]!
  const names = isTyped(source) ? keyColumns(source).map(({ name }) => name) : ['_KEY']
  return names.map((name) => ({
    ...scope.columnOf(sourceIndex, name),
    name,
    identities: [columnIdentity(sourceIndex, name)],
  }))
}

/** Reads the `from` source. `by` selects whether table rows are keyed by raw key bytes or decoded key values. */
export function firstRelation(context: Context, by: 'bytes' | 'values'): Relation {
  const { scope, read } = context
  if (scope.sources[0]!.kind === 'stream') return { stream: read(0).mapValues((row): Rows => [row], { name: 'rows' }) }
  const key = (row: Row): string => (row.id === null || by === 'bytes' ? row.id! : keyOf(row.key))
  return { table: newestRows(read(0), key, 'from', context).mapValues((row): Rows => [row], { name: 'rows' }) }
}

/** Joins the source at index `sourceIndex` to the relation. */
export function planJoin(
  { relation, keys }: KeyedRelation,
  join: Join,
  sourceIndex: number,
  context: Context,
): KeyedRelation {
  const { scope, read } = context
  const source = scope.sources[sourceIndex]!
  const name = `join-${sourceIndex}`
  const refuse = (problem: string): never => {
    throw new SqlError(problem, join.source.name.at)
  }
  if (source.window !== null || scope.sources[0]!.window !== null) refuse('a windowed source cannot be joined')
  const { leftSide, rightSide, key } = compileSides(join, sourceIndex, keys, context)
  const nullRows: Rows = Array.from({ length: sourceIndex }, () => null)
  const rightKey = (row: Row): string => rightSide.text([...nullRows, row])
  const joiner = (rows: Rows | null, other: Row | null): Rows => [...(rows ?? nullRows), other]
  const swappedJoiner = (other: Row, rows: Rows | null): Rows => joiner(rows, other)
  const method = JOIN_METHODS[join.type]
  const rightKeys = keysOf(sourceIndex, scope)
  const isOnKey = rightKeys.length === 1 && rightKeys[0]!.identities.includes(rightSide.identity)
  if (join.within !== null && ('table' in relation || source.kind === 'table')) {
    refuse('WITHIN applies only to stream-stream joins')
  }
  if ('table' in relation) {
    if (source.kind !== 'table') refuse('a table cannot be joined with a stream. Put the stream after "from"')
    if (!isOnKey) refuse(`a table-table join must use the primary key of the right table: ${rightKeys[0]!.name}`)
    const left = relation.table
    const right = newestRows(read(sourceIndex), rightKey, name, context)
    if (key.isUnchanged) {
      const table =
        join.type === 'right'
          ? right.leftJoin(left, swappedJoiner, { name })
          : left[method as 'outerJoin'](right, joiner, { name })
      return { relation: { table }, keys: [key] }
    }
    if (!isInnerOrLeft(join)) refuse('a foreign-key join must be an INNER or LEFT join')
    return {
      relation: { table: left[method as 'leftJoin'](right, (_key, rows) => leftSide.text(rows), joiner, { name }) },
      keys,
    }
  }
  const left = relation.stream.selectKey((_key, rows) => leftSide.text(rows), { name: `${name}-with` })
  if (join.within !== null) {
    const { beforeMs, afterMs, graceMs } = join.within
    const right = read(sourceIndex)
      .filter((_key, row) => row.value !== null, { name: `${name}-has-value` })
      .selectKey((_key, row) => rightKey(row), { name: `${name}-key` })
    const options = { name, store: name }
    const stream =
      join.type === 'right'
        ? right.leftJoin(left, swappedJoiner, joinWindows(afterMs, beforeMs, graceMs, context), options)
        : left[method as 'outerJoin'](right, joiner, joinWindows(beforeMs, afterMs, graceMs, context), options)
    return { relation: { stream }, keys: [key] }
  }
  if (source.kind === 'stream' && isTyped(source)) {
    refuse(`a stream-stream join requires a join window, for example: join ${source.name} within 1 hour on ...`)
  }
  if (!isInnerOrLeft(join)) refuse('a stream-table join must be an INNER or LEFT join')
  const table = lookupTable(read(sourceIndex), rightKey, name, { isTable: source.kind === 'table', isOnKey }, context)
  const stream = left[method as 'leftJoin'](table, joiner, lookupOptions(name, sourceIndex, context))
  return { relation: { stream }, keys: [key] }
}

function lookupOptions(name: string, sourceIndex: number, { firstVersionTime, scope, onProblem }: Context) {
  const table = scope.sources[sourceIndex]!
  const problem = `a record found no match in ${table.name}, because it is older than every version of its row. If compaction has removed earlier versions, raise min.compaction.lag.ms of ${table.topic}, or set 'ottla.table.join' = 'current'`
  return {
    name,
    awaitsTable: true,
    firstVersionTime: firstVersionTime && (() => firstVersionTime(sourceIndex)),
    // A timestamp column states when a row becomes valid, so older records are expected to miss it.
    onOnlyNewerVersions: table.timestamp === null ? () => onProblem(problem) : undefined,
  }
}

function joinWindows(
  beforeMs: number,
  afterMs: number,
  graceMs: number | null,
  { isBatch = false }: Context,
): JoinWindows {
  const windows = new JoinWindows({ beforeMs, afterMs, graceMs: graceMs ?? Math.max(0, DAY_MS - beforeMs - afterMs) })
  return Object.assign(windows, { isEager: graceMs === null && !isBatch })
}

interface Side {
  readonly identity: string
  /** The join key. null never matches. */
  readonly text: (rows: Rows) => string
}

interface Sides {
  /** The relation joined so far. */
  readonly leftSide: Side
  /** The source being added. */
  readonly rightSide: Side
  /** The key after the join. `isUnchanged` is true if the left side is already keyed by it. */
  readonly key: KeyPart & { readonly isUnchanged: boolean }
}

function compileSides(join: Join, sourceIndex: number, keys: readonly KeyPart[], context: Context): Sides {
  const { scope } = context
  const [leftSide, rightSide] = splitCondition(join, sourceIndex, scope).map((expression) => {
    const typed = compileExpression(expression, resolverWithKeys(keys, context))
    const evaluate = nullOnError(context, typed, expression.text)
    const text = (rows: Rows): string => {
      const value = evaluate(rows)
      return (value === null ? null : keyText(value)) as string
    }
    return { ...typed, evaluate, text, expression, identity: expressionIdentity(expression, scope) }
  }) as [Side & KeyPart & { expression: Expression }, Side & KeyPart & { expression: Expression }]
  const type = commonType([leftSide.type, rightSide.type])
  if (type === null && !leftSide.isSampled && !rightSide.isSampled) {
    throw new SqlError(
      `the join condition compares ${typeText(leftSide.type)} with ${typeText(rightSide.type)}. Cast one side`,
      join.on.at,
    )
  }
  const old = keys.length === 1 && keys[0]!.identities.includes(leftSide.identity) ? keys[0]! : null
  const columns = [leftSide, rightSide].filter(({ expression }) => expression.type === 'column')
  // As in ksqlDB, a synthetic key column is added if no column always holds the key.
  const needsSyntheticKey = join.type === 'full' || columns.length === 0
  const identities = needsSyntheticKey
    ? [ROW_KEY]
    : [...(old?.identities ?? []), ...columns.map((side) => side.identity)]
  const name = needsSyntheticKey ? ROW_KEY : implicitName(columns[0]!.expression, context)!
  const evaluate = (rows: Rows) => leftSide.evaluate(rows) ?? rightSide.evaluate(rows)
  return {
    leftSide,
    rightSide,
    key: { type: type ?? leftSide.type, evaluate, identities, name, isUnchanged: old !== null },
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

/** Splits the `on` equality into its left-side and right-side expressions. */
function splitCondition({ on }: Join, sourceIndex: number, scope: Scope): [Expression, Expression] {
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
