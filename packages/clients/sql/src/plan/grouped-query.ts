import type { Serde } from '@ottla/client'
import {
  type KGroupedStream,
  type KStream,
  type KTable,
  SessionWindows,
  type StoreOptions,
  TimeWindows,
  untilWindowCloses,
  type Windowed,
} from '@ottla/streams'
import { SqlError } from '../errors.ts'
import { DistinctSets } from '../functions/distinct-sets.ts'
import { keyOf, NULL_KEY } from '../functions/text.ts'
import { DAY_MS, Time } from '../functions/time.ts'
import { MAX_STEPS } from '../functions/work.ts'
import type { Select, WindowClause } from '../language/syntax.ts'
import { sizeOf } from '../run/size.ts'
import { isNumeric, type SqlType } from '../types/type.ts'
import { BatchGroups } from './batch-groups.ts'
import { type Context, type KeyPart, keyValues, nullOnError, RESULTS_STORE, withRowBudget } from './context.ts'
import { compileCondition, compileExpression } from './evaluate.ts'
import { type Contribution, type Group, Grouping, type GroupState } from './group.ts'
import type { Relation } from './join.ts'
import type { LogicalPlan, OutputClauses } from './logical.ts'
import { type KeyPartitioner, partitionerFor, repartition } from './partitioning.ts'
import { type Projection, planProjection } from './projection.ts'
import type { Result, Rows, Window } from './row.ts'

const STORE_OPTIONS = { store: RESULTS_STORE, miniBatch: { sizeOf } }
const SKIPPED: Contribution = { values: [], args: [], isSkipped: true }
const CENTURY_MS = 100 * 365 * DAY_MS

export interface PlanOutput extends Omit<Projection<never>, 'row'> {
  readonly results: KStream<string, Result>
  /** Converts a stored value to a result. null if the query has no result store. */
  readonly stored: ((value: unknown, window?: Window) => Result) | null
  /** The result of an aggregate without groups or windows over no rows. */
  readonly emptyResult?: (() => Result) | undefined
  /** If set, `results` stays empty, and this returns the results once all rows are processed. */
  readonly finalResults?: (() => Iterable<readonly [key: string, result: Result]>) | undefined
  /** Locates a key in the result store. Default: the hash of the topology key. */
  readonly partitioner?: KeyPartitioner | undefined
}

/** Computes a row for each group. */
export function planAggregation(
  { clauses, exchange }: LogicalPlan,
  relation: Relation,
  keys: readonly KeyPart[],
  context: Context,
): PlanOutput {
  const { having, emit } = clauses
  const window = windowOf(clauses, relation)
  const grouping = new Grouping(keys, context, 'table' in relation ? 'table' : window === null ? 'stream' : 'windows')
  const steps = stepsPerWindow(window)
  const { columns, passesHaving, stored } = planGroupResults(clauses, keys, grouping, context, steps)
  // A `having` clause that uses window bounds cannot be evaluated on the state alone, which lacks them. A batch
  // must tell a hidden group from no rows at all.
  const alwaysEmits = having === null || context.isBatch === true || /window/i.test(having.text)
  const change =
    (operation: 'add' | 'remove') =>
    (key: string, contribution: Contribution, old: GroupState): GroupState => {
      const state = grouping.change(operation, key, contribution, old)
      if (alwaysEmits || state.wasShown === true) return state
      const passes = withRowBudget(context, () => passesHaving(state), null, steps)
      return passes === true ? { ...state, wasShown: true } : state
    }
  const types = keys.map(({ type }) => type)
  const resultKey = resultKeyFor(types)
  const resultsOf = (key: string, state: GroupState | null, window?: Window): [string, Result][] => {
    const result = state === null ? tombstoneFor(keyValues(key, types, context.scope), window) : stored(state, window)
    const shouldEmit =
      result.row !== null || (emit !== 'final' && (state === null || alwaysEmits || state.wasShown === true))
    return shouldEmit ? [[resultKey(key, window), result]] : []
  }
  const initial = (): GroupState => grouping.initial()
  const value = context.layout.groupStateSerde(initial().states)
  const contribution = (rows: Rows): Contribution => withRowBudget(context, () => grouping.contribution(rows), SKIPPED)
  const partitioner = partitionerFor(exchange, context.scope.sources[0]!)
  const emptyResult = keys.length > 0 ? undefined : () => stored(initial())
  const table = (states: KTable<string, GroupState>): PlanOutput => {
    const results = states.toStream().flatMap((key, state) => resultsOf(key, state), { name: 'select' })
    return { ...columns, results, stored, partitioner, emptyResult }
  }
  if ('table' in relation) {
    const groups = groupTable(relation.table, contribution, context)
    return table(groups.aggregate(initial, change('add'), change('remove'), { ...tableOptions(grouping, keys), value }))
  }
  if (context.isBatch === true && keepsEveryRecord(window)) {
    const groups = batchGroups(grouping, contribution, window, context)
    const finalResults: PlanOutput['finalResults'] = () =>
      Iterator.from(groups).map(({ key, state, window }) => [resultKey(key, window), stored(state, window)])
    const results = relation.stream.process(groups.processor, { name: 'group' })
    return { ...columns, results, stored, finalResults, emptyResult: window === null ? emptyResult : undefined }
  }
  const groups = groupStream(relation.stream, contribution, partitioner, context)
  const auxiliary = grouping.needsStore ? distinctStore(window) : undefined
  const options = { ...STORE_OPTIONS, value, auxiliary, order: grouping.order }
  if (window === null) return table(groups.aggregate(initial, change('add'), options))
  const graceMs = graceOf(window, emit)
  const states = aggregateWindows(groups, window, graceMs, { initial, add: change('add'), grouping, value, auxiliary })
  const results = (emit === 'final' ? states.suppress(untilWindowCloses({ name: 'final' })) : states)
    .toStream()
    .flatMap(({ key, window }, state) => resultsOf(key, state, window), { name: 'select' })
  return { ...columns, results, stored, partitioner }
}

function planGroupResults(
  { items, having, orderBy }: OutputClauses,
  keys: readonly KeyPart[],
  { resolver }: Grouping,
  context: Context,
  steps: number,
) {
  const { row, ...columns } = planProjection(items, context, { resolver, keys, expand: rejectStar })
  const passesHaving =
    having === null ? () => true : nullOnError(context, compileCondition(having, resolver), having.text)
  const order = orderBy.map(({ expression }) =>
    nullOnError(context, compileExpression(expression, resolver), expression.text),
  )
  const stored = (state: unknown, window?: Window): Result => {
    const { values, states } = state as GroupState
    const group: Group = { values, states, window }
    const tombstone = tombstoneFor(values, window)
    const project = (): Result => ({
      ...tombstone,
      row: row(group, values),
      order: order.map((evaluate) => evaluate(group)),
    })
    return withRowBudget(context, () => (passesHaving(group) === true ? project() : tombstone), tombstone, steps)
  }
  return { columns, passesHaving, stored }
}

function windowOf({ window }: OutputClauses, relation: Relation): WindowClause | null {
  if (window !== null && 'table' in relation) {
    throw new SqlError(
      "WINDOW requires a stream, not a table. Group a table by an expression such as format_timestamp(created_at, 'yyyy-MM-dd')",
    )
  }
  return window
}

/** True if each record has fixed windows, for which it cannot be late. */
function keepsEveryRecord(window: WindowClause | null): boolean {
  return window === null || (window.type !== 'session' && window.graceMs === null && window.retentionMs === null)
}

function batchGroups(
  grouping: Grouping,
  contribution: (rows: Rows) => Contribution,
  window: WindowClause | null,
  { layout, onStateChange }: Context,
): BatchGroups {
  const contributionOf = (rows: Rows): Contribution | null => {
    const found = contribution(rows)
    return hasGroup(found, layout) ? found : null
  }
  const windows = window && new TimeWindows({ sizeMs: window.sizeMs, advanceMs: window.advanceMs })
  return new BatchGroups({ grouping, contributionOf, windows, onStateChange })
}

function groupTable(tuples: KTable<string, Rows>, contributionOf: (rows: Rows) => Contribution, { layout }: Context) {
  return tuples
    .mapValues(contributionOf, { name: 'group' })
    .filter((_key, contribution) => hasGroup(contribution, layout), { name: 'has-group' })
    .groupBy((_key, contribution) => [keyOf(contribution.values), contribution], {
      name: 'groups',
      value: layout.contributionSerde,
    })
}

function groupStream(
  tuples: KStream<string, Rows>,
  contributionOf: (rows: Rows) => Contribution,
  partitioner: KeyPartitioner | undefined,
  { layout }: Context,
): KGroupedStream<string, Contribution> {
  const byGroup = (_key: string, rows: Rows): [string, Contribution][] => {
    const contribution = contributionOf(rows)
    return hasGroup(contribution, layout) ? [[keyOf(contribution.values), contribution]] : []
  }
  const keyed = tuples.flatMap(byGroup, { name: 'group', value: layout.contributionSerde })
  return (partitioner ? repartition(keyed, 'groups', partitioner) : keyed).groupByKey({ name: 'groups' })
}

function hasGroup({ isSkipped, values }: Contribution, { hasNullGroups }: Context['layout']): boolean {
  return isSkipped !== true && (hasNullGroups || !values.includes(null))
}

function tableOptions(grouping: Grouping, keys: readonly KeyPart[]): StoreOptions<GroupState> {
  const multisets: Aggregators['auxiliary'] = {
    store: 'values',
    open: (store) => (change) => {
      const { newValue, oldValue } = change as Record<'newValue' | 'oldValue', Contribution | null>
      return { newValue: newValue && { ...newValue, store }, oldValue: oldValue && { ...oldValue, store } }
    },
  }
  return {
    store: RESULTS_STORE,
    auxiliary: grouping.needsStore ? multisets : undefined,
    // Without `group by`, even an empty table has a result.
    isEmpty: ({ rowCount }: GroupState) => rowCount === 0 && keys.length > 0,
  }
}

function tombstoneFor(key: Result['key'], window: Window | undefined): Result {
  return window === undefined ? { row: null, order: [], key } : { row: null, order: [], key, window }
}

function rejectStar(): never {
  throw new SqlError('`*` is not allowed in a grouped query. List the GROUP BY columns and aggregates such as count(*)')
}

/** The windows of a record share its budget. */
function stepsPerWindow(window: WindowClause | null): number {
  return MAX_STEPS / (window === null ? 1 : Math.ceil(window.sizeMs / window.advanceMs))
}

/** The key of a windowed result is a JSON list of the values of the group and the start of the window. */
function resultKeyFor(types: readonly SqlType[]): (key: string, window?: Window) => string {
  const hasNumbers = types.every(isNumeric)
  // Consecutive results mostly share their window, whose text costs more than the rest of a result.
  let last = { start: Number.NaN, text: '' }
  return (key, window) => {
    if (window === undefined) return key
    if (window.start !== last.start) last = { start: window.start, text: String(Time.ofMs(window.start)) }
    const isNumber = hasNumbers && /^-?\d/.test(key)
    const values =
      types.length !== 1 ? key.slice(1, -1) : isNumber ? key : JSON.stringify(key === NULL_KEY ? null : key)
    return `[${values}${types.length === 0 ? '' : ','}"${last.text}"]`
  }
}

function distinctStore(window: WindowClause | null): Aggregators['auxiliary'] {
  return {
    store: 'distinct',
    open: (store) => {
      const sets = new DistinctSets(store, window?.sizeMs ?? null)
      return (contribution, timestamp): Contribution => {
        sets.observe(timestamp)
        return { ...(contribution as Contribution), sets }
      }
    },
  }
}

interface Aggregators {
  readonly value: Serde<GroupState>
  readonly auxiliary: StoreOptions<GroupState>['auxiliary']
  readonly initial: () => GroupState
  readonly add: (key: string, contribution: Contribution, state: GroupState) => GroupState
  readonly grouping: Grouping
}

/** Without a grace period, a window stays open for as long as it is retained, unless `emit final` waits for its end. */
function graceOf({ graceMs, retentionMs, sizeMs }: WindowClause, emit: Select['emit']): number {
  return graceMs ?? (emit === 'final' ? 0 : retentionMs === null ? CENTURY_MS : retentionMs - sizeMs)
}

function aggregateWindows(
  groups: KGroupedStream<string, Contribution>,
  window: WindowClause,
  graceMs: number,
  { initial, add, grouping, value, auxiliary }: Aggregators,
): KTable<Windowed<string>, GroupState> {
  const { type, sizeMs, advanceMs, retentionMs } = window
  // Pull queries find a final window for at least a day.
  const defaultRetentionMs = Math.max(sizeMs + graceMs, window.graceMs === null ? DAY_MS : 0)
  const options = {
    ...STORE_OPTIONS,
    value,
    auxiliary,
    order: grouping.order,
    retentionMs: retentionMs ?? defaultRetentionMs,
  }
  const merge = (_key: string, left: GroupState, right: GroupState): GroupState => grouping.merge(left, right)
  return type === 'session'
    ? groups.windowedBy(new SessionWindows({ gapMs: sizeMs, graceMs })).aggregate(initial, add, merge, options)
    : groups.windowedBy(new TimeWindows({ sizeMs, advanceMs, graceMs })).aggregate(initial, add, options)
}
