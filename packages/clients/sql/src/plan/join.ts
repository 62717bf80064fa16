/** Plans joins. Records are repartitioned by the join key, so the topics need not be co-partitioned. */
import { JoinWindows, type KStream, type KTable } from '@ottla/streams'
import { hasRawKey, isDatedByCapture, keyColumns, type Source } from '../catalog/source.ts'
import { SqlError } from '../errors.ts'
import { keyOf } from '../functions/text.ts'
import type { Join } from '../language/syntax.ts'
import { transactionTimeOf, withLatestCaptureTime } from './capture-time.ts'
import type { Context, KeyPart } from './context.ts'
import { alignWithKey, compileJoinCondition, type Equality, joinKeyOf } from './join-condition.ts'
import { lookupTable, newestRows } from './join-table.ts'
import type { JoinNode } from './logical.ts'
import { lookupKeyOf, partitionerFor, repartition } from './partitioning.ts'
import type { Row, Rows } from './row.ts'
import { columnIdentity, type Scope } from './scope.ts'

export type Relation = { readonly stream: KStream<string, Rows> } | { readonly table: KTable<string, Rows> }

export interface KeyedRelation {
  readonly relation: Relation
  readonly keys: readonly KeyPart[]
}

/** A join stores every record of its window, which therefore closes after a day. A later record stops the query. */
const DAY_MS = 86_400_000

/** The longest ordinary time from the start of a database transaction until its rows are in Kafka. */
const CAPTURE_DELAY_MS = 60_000

/** A right join is a left join with its sides swapped. */
const JOIN_METHODS = { inner: 'join', left: 'leftJoin', right: 'leftJoin', full: 'outerJoin' } as const

const isInnerOrLeft = ({ type }: Join): boolean => type === 'inner' || type === 'left'

/** The key columns of the source at index `sourceIndex`. */
export function keysOf(sourceIndex: number, scope: Scope): KeyPart[] {
  const source = scope.sources[sourceIndex]!
  const names = hasRawKey(source) ? ['_KEY'] : keyColumns(source).map(({ name }) => name)
  return names.map((name) => ({
    ...scope.columnOf(sourceIndex, name),
    name,
    identities: [columnIdentity(sourceIndex, name)],
  }))
}

/** Reads the `from` source. `by` selects whether table rows are keyed by `Row.id`, or by their key values. */
export function firstRelation(context: Context, by: 'id' | 'values'): Relation {
  const { scope, read } = context
  const options = { name: 'rows', value: context.serdesOf(0).rows }
  if (scope.sources[0]!.kind === 'stream') {
    return { stream: read(0).flatMapValues((row): Rows[] => (row.value === null ? [] : [[row]]), options) }
  }
  const key = (row: Row): string => (row.id === null || by === 'id' ? row.id! : keyOf(row.key))
  const table = newestRows({ sourceIndex: 0, name: 'from', keyOf: key }, context)
  return { table: table.mapValues((row): Rows => [row], options) }
}

/** Joins the right side of the node to the relation. */
export function planJoin(
  { relation, keys }: KeyedRelation,
  { join, right: { sourceIndex }, exchange }: JoinNode,
  context: Context,
): KeyedRelation {
  const { scope, read } = context
  const source = scope.sources[sourceIndex]!
  const name = `join-${sourceIndex}`
  const refuse = (problem: string): never => refuseJoin(join, problem)
  if (source.window !== null || scope.sources[0]!.window !== null) refuse('a windowed source cannot be joined')
  if (join.within !== null && ('table' in relation || source.kind === 'table')) {
    refuse('WITHIN applies only to stream-stream joins')
  }
  if ('table' in relation) return joinTables(relation.table, keys, join, sourceIndex, context)
  const equalities = compileJoinCondition(join, sourceIndex, keys, context)
  const { joiner, swappedJoiner } = joinersFor(sourceIndex)
  const leftKey = reportingNulls(joinKeyOf(equalities, 'left'), join.type === 'left' || join.type === 'full', context)
  const rightKeyOfRows = joinKeyOf(equalities, 'right')
  const rightKey = (row: Row): string => rightKeyOfRows(joiner(null, row))
  const joinedKeys = equalities.map(({ key }) => key)
  const method = JOIN_METHODS[join.type]
  const serdes = context.serdesOf(sourceIndex)
  const left = relation.stream.selectKey((_key, rows) => leftKey(rows), { name: `${name}-with` })
  if (join.within !== null) {
    const { beforeMs, afterMs, graceMs } = join.within
    const streamKey = reportingNulls(rightKey, !isInnerOrLeft(join), context)
    const byKey = (_key: string, row: Row): [string, Row][] => (row.value === null ? [] : [[streamKey(row), row]])
    const right = read(sourceIndex).flatMap(byKey, { name: `${name}-key`, value: serdes.row })
    const onUnmatched = (side: 'left' | 'right'): void => {
      const other = side === 'left' ? source : scope.sources[0]!
      const advice = 'To keep such records, widen the window or use an outer join'
      context.onProblem(`a record found no match in ${other.name}. ${advice}`, 'unmatched')
    }
    const options = {
      name,
      store: name,
      ...(join.type === 'inner' && context.isBatch !== true && { onUnmatched }),
    }
    const stream =
      join.type === 'right'
        ? right.leftJoin(left, swappedJoiner, joinWindows(afterMs, beforeMs, graceMs, context), options)
        : left[method as 'outerJoin'](right, joiner, joinWindows(beforeMs, afterMs, graceMs, context), options)
    return { relation: { stream: withLatestCaptureTime(stream, scope.sources, name, serdes.rows) }, keys: joinedKeys }
  }
  if (source.kind === 'stream' && !hasRawKey(source)) {
    refuse(`a stream-stream join requires a join window, for example: join ${source.name} within 1 hour on ...`)
  }
  if (!isInnerOrLeft(join)) refuse('a stream-table join must be an INNER or LEFT join')
  const isOnKey = alignWithKey(equalities, 'right', keysOf(sourceIndex, scope)) !== null
  const partitioner = partitionerFor(exchange, scope.sources[0]!)
  const options = lookupOptions(name, sourceIndex, isOnKey, context)
  const usesCaptureTime = options.transactionTime !== undefined
  const ambiguousKeys = context.isBatch === true ? new Set<string>() : undefined
  const input = { sourceIndex, name, keyOf: rightKey, usesCaptureTime, partitioner, ambiguousKeys }
  const table = lookupTable(input, isOnKey, context)
  const lookupJoiner = (rows: Rows | null, row: Row | null): Rows => {
    if (row !== null && ambiguousKeys?.has(rightKey(row)) === true) reportAmbiguousMatch(source, context)
    return joiner(rows, row)
  }
  const stream = repartition(left, name, partitioner)[method as 'leftJoin'](table, lookupJoiner, {
    ...options,
    value: serdes.rows,
    lookupKey: partitioner && lookupKeyOf(scope.sources[0]!, partitioner),
  })
  return { relation: { stream }, keys: joinedKeys }
}

/** A database would return every match, whereas a lookup returns one. */
function reportAmbiguousMatch({ name, kind }: Source, { onLoss }: Context): void {
  const advice =
    kind === 'table' ? 'Join on its key' : 'To join all of them, add a window such as "within 36500 days" before "on"'
  onLoss('joinsNewestMatch', `several rows of ${name} match. ${advice}`, `joined only the newest match in ${name}`)
}

function refuseJoin(join: Join, problem: string): never {
  throw new SqlError(problem, join.source.name.at)
}

function joinersFor(sourceIndex: number) {
  const nullRows: Rows = Array.from({ length: sourceIndex }, () => null)
  const joiner = (rows: Rows | null, other: Row | null): Rows => [...(rows ?? nullRows), other]
  return { joiner, swappedJoiner: (other: Row, rows: Rows | null): Rows => joiner(rows, other) }
}

/** The condition must cover the key of one side. The result has a row for each row of the other side, and its key. */
function joinTables(
  left: KTable<string, Rows>,
  leftKeys: readonly KeyPart[],
  join: Join,
  sourceIndex: number,
  context: Context,
): KeyedRelation {
  const { kind, alias } = context.scope.sources[sourceIndex]!
  if (kind !== 'table') refuseJoin(join, 'a table cannot be joined with a stream. Put the stream after "from"')
  const name = `join-${sourceIndex}`
  const method = JOIN_METHODS[join.type]
  const { joiner, swappedJoiner } = joinersFor(sourceIndex)
  const options = { name, value: context.serdesOf(sourceIndex).rows }
  const isLast = sourceIndex === context.scope.sources.length - 1
  const ignored = isLast || context.ignoredUpdates?.isPruned === true ? context.ignoredUpdates : undefined
  const rightKeys = keysOf(sourceIndex, context.scope)
  const equalities = compileJoinCondition(join, sourceIndex, leftKeys, context)
  const onRightKey = alignWithKey(equalities, 'right', rightKeys)
  // A column that an earlier outer join has left null must not match, although its row has a key.
  const isPadded = equalities.some((equality) =>
    leftKeys.some((key) => key.paddedIdentities?.includes(equality.left.identity)),
  )
  const onLeftKey = isPadded ? null : alignWithKey(equalities, 'left', leftKeys)
  const rightTable = (key: (rows: Rows) => string): KTable<string, Row> =>
    newestRows({ sourceIndex, name, keyOf: (row) => key(joiner(null, row)) }, context)
  if (onLeftKey !== null && onRightKey !== null) {
    const table = joinOnBothKeys(left, onLeftKey, join, sourceIndex, context)
    return { relation: { table }, keys: onLeftKey.map(({ key }) => key) }
  }
  if (onRightKey !== null) {
    if (!isInnerOrLeft(join)) refuseJoin(join, 'a foreign-key join must be an INNER or LEFT join')
    const foreignKey = joinKeyOf(onRightKey, 'left')
    const right = rightTable(joinKeyOf(onRightKey, 'right'))
    const table = left[method as 'leftJoin'](right, (_key, rows) => foreignKey(rows), joiner, {
      ...options,
      isUnchanged: ignored?.ofRow(sourceIndex),
    })
    return { relation: { table }, keys: leftKeys }
  }
  if (onLeftKey === null || rightKeys.length === 0 || context.scope.sources.some(hasRawKey)) {
    refuseJoin(
      join,
      `a table-table join must use the primary key of the right table: ${rightKeys.map((key) => key.name).join(' and ')}`,
    )
  }
  if (join.type === 'left' || join.type === 'full') {
    refuseJoin(
      join,
      `a one-to-many join cannot keep unmatched rows, because its key is that of ${alias}. Use an INNER join, or first group ${alias} by the join column in a table of its own`,
    )
  }
  const foreignKey = joinKeyOf(onLeftKey, 'right')
  const right = rightTable((rows) => keyOf(rows[sourceIndex]!.key))
  const table = right[method as 'leftJoin'](left, (_key, row) => foreignKey(joiner(null, row)), swappedJoiner, {
    ...options,
    isUnchanged: ignored?.ofRows,
  })
  return { relation: { table }, keys: rightKeys }
}

function joinOnBothKeys(
  left: KTable<string, Rows>,
  equalities: readonly Equality[],
  join: Join,
  sourceIndex: number,
  context: Context,
): KTable<string, Rows> {
  const name = `join-${sourceIndex}`
  const { joiner } = joinersFor(sourceIndex)
  const options = { name, value: context.serdesOf(sourceIndex).rows }
  const keyValuesOf = (row: Row) => equalities.map(({ right }) => right.evaluate(joiner(null, row)))
  const canMatch = (row: Row): boolean => !keyValuesOf(row).includes(null)
  // The null group of an aggregate is a row that matches nothing, whereas a record without a key is not a row.
  const isKept = (row: Row): boolean => canMatch(row) || (!isInnerOrLeft(join) && row.id !== null)
  const rightKey = (row: Row): string => (isKept(row) ? keyOf(keyValuesOf(row)) : null) as string
  const right = newestRows({ sourceIndex, name, keyOf: rightKey }, context)
  if (join.type === 'right') {
    return right.leftJoin(left, (row, rows) => joiner(canMatch(row) ? rows : null, row), options)
  }
  if (join.type !== 'full') return left[JOIN_METHODS[join.type] as 'leftJoin'](right, joiner, options)
  const fullJoiner = (rows: Rows | null, row: Row | null): Rows => {
    if (rows === null || row === null || canMatch(row)) return joiner(rows, row)
    const problem = `a row of ${context.scope.sources[sourceIndex]!.name}: both sides of a FULL join have a null key, and the result can hold only one. Replace nulls with coalesce`
    context.onLoss('skipsBadRecords', `cannot keep ${problem}`, `skipped ${problem}`)
    return joiner(rows, null)
  }
  return left.outerJoin(right, fullJoiner, options)
}

/** Counts the records that a join omits for their null key, which the repartitioning drops before they reach it. */
function reportingNulls<T>(
  keyOfInput: (input: T) => string,
  isKept: boolean,
  { isBatch, onProblem }: Context,
): (input: T) => string {
  if (isKept || isBatch === true) return keyOfInput
  return (input) => {
    const key = keyOfInput(input)
    if (key === null) onProblem('a record found no match, because its join key is null', 'unmatched')
    return key
  }
}

function lookupOptions(name: string, sourceIndex: number, isOnKey: boolean, context: Context) {
  const { firstVersionTime, scope, onProblem, isBatch } = context
  const table = scope.sources[sourceIndex]!
  const backdated = `a record joined a newer row of ${table.name}, which has no version for its time. If compaction has removed it, raise min.compaction.lag.ms of ${table.topic}`
  const unmatched = `a record found no match in ${table.name}. To keep such records, use a LEFT JOIN`
  // A timestamp column states when a row becomes valid. A Kafka timestamp only says when it was captured.
  const hasValidTime = table.timestamp !== null || table.topic === scope.sources[0]!.topic
  // A row has always had its primary key, but any other column may have had another value.
  const backdateMs = isOnKey ? Infinity : table.isCaptured === true ? CAPTURE_DELAY_MS : 0
  // A column such as created_at is set before the commit, so it predates the updates of its own transaction.
  const usesCaptureTime = !hasValidTime && isDatedByCapture(table)
  return {
    name,
    awaitsTable: true,
    transactionTime: usesCaptureTime ? (rows: Rows) => transactionTimeOf(rows, scope.sources) : undefined,
    firstVersionTime: firstVersionTime && (() => firstVersionTime(sourceIndex)),
    backdateMs: hasValidTime ? 0 : backdateMs,
    onBackdated: (ms: number): void => {
      if (ms > CAPTURE_DELAY_MS) onProblem(backdated)
    },
    onUnmatched: isBatch === true ? undefined : () => onProblem(unmatched, 'unmatched'),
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
