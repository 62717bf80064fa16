import { string } from '@ottla/client'
import { type KStream, keyValueStore, type Processor, StreamsBuilder, StreamsError } from '@ottla/streams'
import { type Source, valueColumns } from '../catalog/source.ts'
import { type ProblemListener, SqlError } from '../errors.ts'
import { typedJson } from '../functions/json.ts'
import { keyOf, keyText } from '../functions/text.ts'
import { WorkLimitError, withStepLimit } from '../functions/work.ts'
import {
  type Expression,
  isStar,
  mentionsColumn,
  type Select,
  type SourceKind,
  type Value,
} from '../language/syntax.ts'
import { lossHandler, type Tolerances } from '../losses.ts'
import {
  type Context,
  expressionIdentity,
  fitResult,
  type KeyPart,
  keyValues,
  nullOnError,
  RESULTS_STORE,
  reportFailure,
  withRowBudget,
} from './context.ts'
import { deduplicate } from './deduplication.ts'
import { compileExpression, type Resolver } from './evaluate.ts'
import { explainPlan } from './explain.ts'
import { planExplode } from './explode.ts'
import { type PlanOutput, planAggregation } from './grouped-query.ts'
import { ignoredUpdatesOf } from './ignored-updates.ts'
import { keysOf, type Relation } from './join.ts'
import { resolverWithKeys } from './join-condition.ts'
import { type LogicalPlan, logicalPlanOf, type OutputClauses, scansOf } from './logical.ts'
import { originOf, type Update, withoutSuperseded } from './moved-keys.ts'
import { optimize, type RuleName } from './optimizer.ts'
import { type KeyPartitioner, partitionerFor, repartition } from './partitioning.ts'
import { allColumns, implicitName, planProjection } from './projection.ts'
import { planRelation, predicateOf } from './relation.ts'
import type { Result, Row, Rows } from './row.ts'
import type { SourceSerdes } from './row-serdes.ts'
import { columnIdentity, Scope } from './scope.ts'
import { CURRENT_LAYOUT, type StateLayout } from './state-layout.ts'

/** Describes the rows of a query. */
export type ResultMetadata = Pick<QueryPlan, 'kind' | 'columns' | 'timeKinds'>

/** In a table, a result replaces the last one with the same key. In a stream, each result is a new row. */
export interface QueryPlan extends PlanOutput {
  readonly builder: StreamsBuilder
  /** The optimized plan that the topology implements. */
  readonly logical: LogicalPlan
  /** Formats `logical` for `explain`. */
  readonly explain: () => string
  /** The query with implied clauses added, such as window ordering. */
  readonly select: Select
  readonly kind: SourceKind
  readonly window: Source['window']
  /** True for a windowed result without an explicit `order by`. */
  readonly isChronological: boolean
  /** The name of each key component, for error messages. */
  readonly keyLabels: readonly string[]
}

export interface PlanOptions {
  /** The source of `from`, and that of each join. */
  readonly sources: readonly Source[]
  /** Reads the source at index `sourceIndex`. */
  readonly read: (builder: StreamsBuilder, sourceIndex: number) => KStream<string, Row>
  readonly now: () => number
  /** Receives non-fatal errors. */
  readonly onProblem: ProblemListener
  /** Default: none. */
  readonly tolerances?: Tolerances
  /** Receives the cost of each evaluation. Throwing anything but SqlError aborts the query. */
  readonly onSteps?: ((steps: number) => void) | undefined
  /**
   * If set, a stream joins the version of a table that was valid at each record's time. Returns the time at which the
   * history of the source at index `at` begins. Older records join the current version.
   */
  readonly firstVersionTime?: Context['firstVersionTime']
  /** Receives each use of an aggregate. States are stored in the order of first use. */
  readonly onAggregate?: Context['onAggregate']
  readonly onStateChange?: Context['onStateChange']
  readonly disabledRules?: readonly RuleName[] | undefined
  /** See `RuleContext`. */
  readonly hasSinglePartition?: boolean | undefined
  /** Default: the current one. */
  readonly layout?: StateLayout
  /** A query that `ends` may use `order by` on a stream. A `persistent` query materializes its table. */
  readonly lifetime: 'ends' | 'continuous' | 'persistent'
}

/** Builds a topology that computes the query. Throws SqlError. */
export function planQuery(parsed: Select, options: PlanOptions): QueryPlan {
  try {
    return withStepLimit(() => plan(parsed, options))
  } catch (error) {
    if (error instanceof WorkLimitError) throw new SqlError('the query is too large. Split it into several queries')
    // For example, a window of the size 0.
    throw error instanceof StreamsError ? new SqlError(error.message) : error
  }
}

function contextFor(select: Select, logical: LogicalPlan, scope: Scope, options: PlanOptions): Context {
  const { sources, read, onProblem, onSteps, lifetime, firstVersionTime, layout = CURRENT_LAYOUT } = options
  const builder = new StreamsBuilder({ value: typedJson })
  if (lifetime !== 'persistent') builder.assumeSingleTask()
  const onLoss = lossHandler(options.tolerances ?? {}, onProblem)
  const resolver: Resolver<Rows> = {
    column: (column) => scope.column(column),
    now: options.now,
    spell: scope.spell,
    onCallError: (text, error) => reportFailure(onLoss, text, error),
  }
  const isBatch = lifetime === 'ends' && logical.clauses.emit === null
  let serdes: SourceSerdes[] | undefined
  return {
    isPersistent: lifetime === 'persistent',
    tracksMovedKeys: lifetime === 'persistent' && layout.tracksMovedKeys,
    layout,
    ignoredUpdates: lifetime === 'persistent' ? ignoredUpdatesOf(select, logical, scope) : undefined,
    serdesOf: (sourceIndex) => (serdes ??= layout.sourceSerdes(scansOf(logical), scope.sources))[sourceIndex]!,
    builder,
    scope,
    resolver,
    read: (sourceIndex) => {
      const rows = read(builder, sourceIndex)
      const { kind, isDeduplicated } = sources[sourceIndex]!
      return kind === 'stream' && isDeduplicated === true ? deduplicate(rows, `seen-keys-${sourceIndex}`) : rows
    },
    onProblem,
    onLoss,
    onSteps,
    onAggregate: options.onAggregate,
    onStateChange: options.onStateChange,
    isBatch,
    firstVersionTime,
  }
}

function plan(parsed: Select, options: PlanOptions): QueryPlan {
  const { sources, lifetime, disabledRules, hasSinglePartition = false } = options
  const scope = new Scope(parsed, sources)
  const select = scope.hasRawKey ? withWindowStart(parsed) : parsed
  const first = scope.sources[0]!
  const isPersistent = lifetime === 'persistent'
  const ruleContext = { scope, isPersistent, hasSinglePartition }
  const storesTable = isPersistent && first.kind === 'table' && first.window === null
  const logical = optimize(logicalPlanOf(select, storesTable), ruleContext, disabledRules)
  const isGrouped = logical.type === 'aggregate'
  const kind = isGrouped ? 'table' : first.kind
  checkClauses(select, kind, lifetime)
  const window = isGrouped ? select.window && { type: select.window.type, sizeMs: select.window.sizeMs } : first.window
  const context = contextFor(select, logical, scope, options)
  const { output, keys } = planRoot(logical, context, mentionsColumn(select, ['_VALUE']))
  return {
    ...output,
    builder: context.builder,
    logical,
    explain: () => explainPlan(logical, ruleContext),
    select,
    kind,
    window,
    isChronological: window !== null && parsed.orderBy.length === 0,
    keyLabels: keys.map(({ name }) => name),
  }
}

function planRoot(
  root: LogicalPlan,
  base: Context,
  readsTombstones: boolean,
): { output: PlanOutput; keys: readonly KeyPart[] } {
  const { groupBy, partitionBy } = root.clauses
  if (root.type === 'project' && base.scope.sources.length === 1) {
    const keys = partitionBy.length > 0 ? keysFor(partitionBy, base) : keysOf(0, base.scope)
    return { output: planStateless(root, keys, base, readsTombstones), keys }
  }
  const input = planRelation(root.input, base)
  const context = { ...base, resolver: resolverWithKeys(input.keys, base) }
  if (root.type === 'aggregate') {
    const keys = keysFor(groupBy, context)
    return { output: planAggregation(root, input.relation, keys, context), keys }
  }
  const keys = partitionBy.length > 0 ? keysFor(partitionBy, context) : input.keys
  return { output: projectJoined(root.clauses, input.relation, keys, context), keys }
}

function projectJoined(
  clauses: OutputClauses,
  relation: Relation,
  keys: readonly KeyPart[],
  context: Context,
): PlanOutput {
  const { scope, isPersistent } = context
  const { resultsOf, ...columns } = rowResults(clauses, keys, context, scope.sources[0]!.kind)
  if ('stream' in relation) {
    const results = relation.stream.flatMap((_key, rows) => resultsOf(rows).map(toKeyValue), { name: 'select' })
    return { ...columns, results, stored: null }
  }
  const tombstone = (key: string): Result => ({
    row: null,
    order: [],
    key: keyValues(
      key,
      keys.map(({ type }) => type),
      scope,
    ),
  })
  const changes = relation.table
    .toStream()
    .mapValues((rows, key) => (rows === null ? undefined : resultsOf(rows)[0]) ?? tombstone(key), { name: 'select' })
  return { ...columns, ...(isPersistent === true ? materialize(changes) : { results: changes, stored: null }) }
}

/** A query over one source without groups, as a single step. It needs no state, also for a table. */
function planStateless(
  { input, clauses, exchange }: LogicalPlan,
  keys: readonly KeyPart[],
  context: Context,
  readsTombstones: boolean,
): PlanOutput {
  const source = context.scope.sources[0]!
  const { kind } = source
  const { resultsOf, ...columns } = rowResults(clauses, keys, context, kind)
  const passesWhere = input.type === 'filter' ? predicateOf(input.condition, context) : () => true
  const keepsKey = clauses.partitionBy.length === 0
  const withKeyFields = ({ row: columns, order, key }: Result, row: Row): Result => {
    const result = keepsKey ? { row: columns, order, key, id: row.keyBytes ?? row.id } : { row: columns, order, key }
    return row.window === undefined ? result : { ...result, window: row.window }
  }
  const tombstone = (row: Row): Result[] => [
    withKeyFields({ row: null, order: [], key: keys.map((key) => key.evaluate([row])) }, row),
  ]
  const resultsFor = (row: Row): Result[] => {
    if (kind === 'table' && row.id === null) return []
    // As in ksqlDB, a tombstone passes through a stream, unless there is a "where". Only `_value` makes it a row.
    if (row.value === null && kind === 'stream' && !readsTombstones) {
      return input.type === 'filter' ? [] : tombstone(row)
    }
    if ((row.value === null && kind === 'table') || !passesWhere([row])) return kind === 'table' ? tombstone(row) : []
    return resultsOf([row]).map((result) => withKeyFields(result, row))
  }
  const isStored = exchange !== null
  const keyFor = (result: Result, { id, keyBytes }: Row): [string, Result] => {
    if (!keepsKey) return toKeyValue(result)
    if (isStored && !context.scope.hasRawKey) return [keyOf(result.key), result]
    return [isStored && keyBytes === undefined ? keyText(Buffer.from(id ?? '', 'latin1')) : (id ?? ''), result]
  }
  const project = (row: Row): [string, Result][] => resultsFor(row).map((result) => keyFor(result, row))
  if (isStored) {
    const partitioner = partitionerFor(exchange, source)
    return { ...columns, ...materialize(partitionedChanges(project, partitioner, context)), partitioner }
  }
  return { ...columns, results: context.read(0).flatMap((_key, row) => project(row), { name: 'select' }), stored: null }
}

/** Projects the rows of a table, and brings all changes of a key to one task. */
function partitionedChanges(
  project: (row: Row) => [string, Result][],
  partitioner: KeyPartitioner | undefined,
  context: Context,
): KStream<string, Result> {
  const partitioned = <V>(select: (row: Row) => [string, V][]): KStream<string, V> =>
    repartition(
      context.read(0).flatMap((_key, row) => select(row), { name: 'select' }),
      'rows',
      partitioner,
    )
  if (!context.tracksMovedKeys) return partitioned(project)
  const updates = partitioned<Update & { result: Result }>((row) =>
    project(row).map(([key, result]) => [key, { result, origin: originOf(row), isDeletion: row.value === null }]),
  )
  const current = withoutSuperseded(updates, (update) => update, 'rows', context.onProblem)
  return current.mapValues(({ result }) => result, { name: 'result' })
}

function toKeyValue(result: Result): [string, Result] {
  return [(result.key.every((value) => value === null) ? null : keyOf(result.key)) as string, result]
}

/** Materializes a table, suppressing tombstones for absent rows. */
function materialize(changes: KStream<string, Result>): Pick<PlanOutput, 'results' | 'stored'> {
  const store = keyValueStore(RESULTS_STORE, { key: string(), value: typedJson })
  const keep: Processor<string, Result, string, Result> = (context) => {
    const rows = context.getStateStore(store)
    return ({ key, value }) => {
      if (value.row === null && rows.get(key) === null) return
      rows.put(key, value.row === null ? null : value)
      context.forward({ key, value })
    }
  }
  return { results: changes.processValues(keep, { name: 'keep', stores: [store] }), stored: (value) => value as Result }
}

function rowResults(clauses: OutputClauses, keys: readonly KeyPart[], context: Context, kind: SourceKind) {
  const exploding = kind === 'stream' ? planExplode(clauses, context) : null
  const resolver = exploding?.resolver ?? context.resolver
  const { row, ...columns } = planProjection(clauses.items, context, {
    resolver,
    keys,
    expand: (star) => allColumns(star, context, keys, clauses.items.length === 1),
  })
  const order = clauses.orderBy.map(({ expression }) =>
    nullOnError(context, compileExpression(expression, resolver), expression.text),
  )
  const computeResults = (rows: Rows): Result[] => {
    const key = keys.map((part) => part.evaluate(rows))
    return (exploding?.rows(rows) ?? [rows]).map((input) => ({
      row: row(input, key),
      order: order.map((by) => by(input)),
      key,
    }))
  }
  return { ...columns, resultsOf: (rows: Rows): Result[] => withRowBudget(context, () => computeResults(rows), []) }
}

/** `partition by null` has no key. */
function keysFor(by: readonly Expression[], context: Context): KeyPart[] {
  const values = new Set(valueColumns(context.scope.sources[0]!).map(({ name }) => columnIdentity(0, name)))
  const usesValue = (node: Expression): boolean =>
    node.type === 'call' ? node.args.some(usesValue) : values.has(expressionIdentity(node, context.scope))
  return by
    .filter((expression) => expression.type !== 'value' || expression.value !== null)
    .map((expression, index) => {
      const typed = compileExpression(expression, context.resolver)
      const name = implicitName(expression, context) ?? `KSQL_COL_${index}`
      // A tombstone has no value columns to compute a key from.
      const readsValue = usesValue(expression)
      const evaluate = (rows: Rows): Value =>
        readsValue && rows[0]?.value === null
          ? null
          : fitResult(typed.evaluate(rows), typed.type, expression.text, context)
      return {
        ...typed,
        evaluate: nullOnError(context, { ...typed, evaluate }, expression.text),
        name,
        identities: [expressionIdentity(expression, context.scope)],
      }
    })
}

function checkClauses(select: Select, kind: SourceKind, lifetime: PlanOptions['lifetime']): void {
  const { emit, window, partitionBy, orderBy } = select
  if (emit === 'final' && window === null) {
    throw new SqlError('"emit final" requires a window, for example: window tumbling (1 minute)')
  }
  if (kind === 'table' && partitionBy.length > 0) {
    throw new SqlError(
      'PARTITION BY applies only to streams. A table derives its key from its source or its GROUP BY clause',
      partitionBy[0]!.at,
    )
  }
  if (kind === 'stream' && orderBy.length > 0 && lifetime !== 'ends') {
    const advice = 'Or omit "emit changes" to sort the existing rows'
    throw new SqlError(`a stream is unbounded, so "order by" requires "group by". ${advice}`, orderBy[0]!.expression.at)
  }
}

/** The rows of an undeclared topic have no key columns, so the result of a window needs a column with its time. */
function withWindowStart(select: Select): Select {
  const { items, window, orderBy } = select
  const start = { type: 'column', path: ['window_start'], isQuoted: false, at: 0, text: 'window_start' } as const
  if (window === null) return select
  const hasStart = items.some((item) => !isStar(item) && /^window_?start$/i.test(item.expression.text))
  return {
    ...select,
    items: hasStart ? items : [{ expression: start, name: null }, ...items],
    orderBy: [...orderBy, { expression: start, isDescending: false }],
  }
}
