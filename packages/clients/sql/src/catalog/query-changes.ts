/** Decides whether a new version of a query can continue with the offsets, stores and repartition topics of the old. */
import { type ProblemListener, SqlError } from '../errors.ts'
import { aggregateNames } from '../functions/aggregates.ts'
import { withStepLimit } from '../functions/work.ts'
import { type Expression, isStar, mentionsColumn, type Select, type SelectItem } from '../language/syntax.ts'
import { expressionIdentity } from '../plan/context.ts'
import { exchangesOf, hasGroups, scansOf } from '../plan/logical.ts'
import { planQuery, type QueryPlan } from '../plan/query.ts'
import { usedColumns } from '../plan/rules/prune-columns.ts'
import { Scope } from '../plan/scope.ts'
import { localRows } from '../run/local-topology.ts'
import { findByName, typeText } from '../types/type.ts'
import type { PersistentQuery } from './catalog.ts'
import { storedPlanOf } from './migration.ts'
import { hasRawKey, nonKeyColumns, type Source } from './source.ts'
import { describeChange, incompatibleSinkChange, type Trait } from './source-changes.ts'

/** Throws SqlError with the first incompatible difference. */
export function checkUpgrade(before: PersistentQuery, after: PersistentQuery, onProblem: ProblemListener): void {
  if (before.unmask && !after.unmask) {
    throw new SqlError(`${before.id} copies tagged fields, so its replacement also requires --unmask`)
  }
  const [old, next] = [versionOf(before), versionOf(after)]
  const problem = describeChange(traitsOf(old), traitsOf(next)) ?? incompatibleSinkChange(before.sink, after.sink)
  if (problem !== null) throw new UpgradeError(before, problem)
  checkPrunedColumns(old, next, onProblem)
  if (after.unmask && !before.unmask && after.sources.length > 1) {
    onProblem(
      'a tagged column that the query has not used so far may be null in the rows that the join has already stored, until they change or you rebuild it',
    )
  }
}

/**
 * The records in repartition topics and join windows lack the columns that the old version pruned. A null is acceptable
 * only in an appended result column, where all earlier results have one too.
 */
function checkPrunedColumns(old: Version, next: Version, onProblem: ProblemListener): void {
  const { logical, columns } = next.plan
  const essential = withoutAppendedColumns(logical.clauses.items, columns.length - old.plan.columns.length)
  const required = usedColumns({ ...logical, clauses: { ...logical.clauses, items: essential } }, next.scope)
  for (const { sourceIndex, columns: kept } of scansOf(old.plan.logical)) {
    const source = old.query.sources[sourceIndex]!
    const keptNext = scansOf(logical)[sourceIndex]!.columns
    const missing = nonKeyColumns(source)
      .map(({ name }) => name)
      .filter((name) => kept?.includes(name) === false && keptNext?.includes(name) !== false)
    const needed = missing.find((name) => required[sourceIndex]!.includes(name))
    if (needed !== undefined) {
      throw new SqlError(
        `${old.query.id} cannot be replaced in place: its join has not stored the unused column ${needed} of ${source.name}. First replace it with its current text after "set 'ottla.join.columns' = 'all'", and wait until it has caught up and its join windows have passed`,
      )
    }
    if (missing.length > 0) {
      onProblem(`the records of ${source.name} that the join has already buffered have null in ${missing.join(', ')}`)
    }
  }
}

/** Removes the plain columns among the last `count` items. Only those after the last `*` have known positions. */
function withoutAppendedColumns(items: Select['items'], count: number): Select['items'] {
  const first = Math.max(items.length - count, items.findLastIndex(isStar) + 1)
  return items.filter((item, index) => index < first || (item as SelectItem).expression.type !== 'column')
}

/** The sources with which to plan `select` as the next version of a query. Throws SqlError. */
export function upgradedSources(
  query: PersistentQuery,
  select: Select,
  current: readonly Source[],
  onProblem: ProblemListener,
): Source[] {
  const traits = (sources: readonly Source[]): Trait[] => [
    {
      name: 'the sources',
      text: sources
        .map(({ statement, kind, name }) => `${statement === '' ? 'undeclared ' : ''}${kind} ${name}`)
        .join(', '),
    },
    { name: 'the topics of the sources', text: sources.map(({ topic }) => topic).join(', ') },
  ]
  const problem = describeChange(traits(query.sources), traits(current))
  if (problem !== null) throw new UpgradeError(query, problem)
  return current.map((source, index) => {
    const { columns } = query.sources[index]!
    const names = new Set(columns.map(({ name }) => name))
    const added = source.columns.filter(({ name }) => !names.has(name))
    // The state was computed with the types of the first sample, which a later sample must not change.
    if (source.value.format === 'AUTO') return { ...source, columns: names.size === 0 ? [] : [...columns, ...added] }
    if (added.length > 0 && hasGroups(select) && mentionsColumn(select, ['_VALUE'])) {
      throw new UpgradeError(query, `its groups were computed from a _value without the new column ${added[0]!.name}`)
    }
    if (select.joins.length === 0) return source
    const selectsAll = select.items.some((item) => isStar(item) && item.struct === null)
    const used = added.filter(({ name }) => selectsAll || mentionsColumn(select, [name.toUpperCase()]))
    for (const { name } of used) {
      onProblem(
        `${name} is null in the rows of ${source.name} that the join has already stored, until they change. If they have values, create the query again instead`,
      )
    }
    // The other new columns stay out, so that the replacement that first uses one gets this warning.
    return { ...source, columns: source.columns.filter((column) => names.has(column.name) || used.includes(column)) }
  })
}

export class UpgradeError extends SqlError {
  /** The difference, without the advice. */
  readonly problem: string

  constructor({ id, sink: { name, topic } }: PersistentQuery, problem: string) {
    // A topic with a name of its own may have other writers, and a new query can take it over.
    const deletion = topic === name ? `, and then delete its results with \`ottla topic delete ${topic}\`` : ''
    super(
      `${id} cannot be replaced in place: ${problem}. Use another name, or terminate ${id} first, which discards its state and offsets${deletion}`,
    )
    this.problem = problem
  }
}

interface Version {
  readonly query: PersistentQuery
  readonly scope: Scope
  readonly plan: QueryPlan
  /** By identity, in the order of their states. */
  readonly aggregates: ReadonlyMap<string, Expression>
}

function versionOf(query: PersistentQuery): Version {
  const { select, ...options } = storedPlanOf(query)
  const scope = new Scope(select, query.sources)
  const aggregates = new Map<string, Expression>()
  const plan = planQuery(select, {
    ...options,
    read: localRows,
    now: () => 0,
    onProblem: () => {},
    onAggregate: (call) => void aggregates.set(expressionIdentity(call, scope), call),
    lifetime: 'persistent',
  })
  return { query, scope, plan, aggregates }
}

function traitsOf({ query: { sources, joinsCurrentRows }, scope, plan, aggregates }: Version): Trait[] {
  const { select } = plan
  const { joins, groupBy, partitionBy, having, where, emit, start } = select
  const { stores, internalTopics } = plan.builder.build()
  const clause = (name: string, expressions: readonly Expression[]): Trait => ({
    name,
    text: expressions.map(({ text }) => `\`${text}\``).join(', '),
    identity: withStepLimit(() =>
      JSON.stringify(expressions.map((expression) => expressionIdentity(expression, scope))),
    ),
  })
  // To retract a row, these queries evaluate the filter on its old value again, and need the same result as before.
  const retracts = sources[0]!.kind === 'table' && joins.length + groupBy.length + aggregates.size > 0
  const looksUpTable = sources[0]!.kind === 'stream' && joins.some(({ within }) => within === null)
  return [
    { name: 'the start position', text: typeof start === 'object' && start ? `${start.agoMs} ms ago` : (start ?? '') },
    { name: 'the join', text: joins.map(joinText).join(', ') },
    clause(
      'the join condition',
      joins.map(({ on }) => on),
    ),
    { name: "'ottla.table.join'", text: looksUpTable && joinsCurrentRows === true ? 'current' : 'temporal' },
    { name: 'the pseudocolumns that the join stores', text: storedPseudoColumns(select, sources).join(', ') },
    clause('"group by"', groupBy),
    clause('"partition by"', partitionBy),
    { name: 'the window', text: windowText(select) },
    { name: '"emit"', text: emit ?? 'changes' },
    // Each group remembers whether it has passed, to decide whether it needs a tombstone.
    clause('"having"', having === null ? [] : [having]),
    clause('the aggregates, which are stored in order,', [...aggregates.values()]),
    clause('"where" over a joined or grouped table', retracts && where !== null ? [where] : []),
    {
      name: 'the column types in calculations whose results are stored',
      text: [
        ...groupBy,
        ...joins.map(({ on }) => on),
        ...(retracts ? [...aggregates.values(), where ?? []].flat() : []),
      ]
        .flatMap((expression) => typeSensitiveColumns(expression, sources))
        .join(', '),
    },
    { name: 'the partitioning of the state', text: exchangesOf(plan.logical).join(', ') },
    { name: 'the state stores', text: [...stores.keys()].sort().join(', ') },
    { name: 'the repartition topics', text: [...internalTopics].sort().join(', ') },
  ]
}

/** The results of these calls stay the same if an argument's type is widened. A quotient, for example, gains digits. */
const TYPE_INDEPENDENT_CALLS = new Set([
  ...aggregateNames,
  ...'+ - * = <> < <= > >= in and or not case coalesce'.split(' '),
  'is null',
])

function typeSensitiveColumns(expression: Expression, sources: readonly Source[], isSensitive = false): string[] {
  if (expression.type === 'call') {
    const areArgsSensitive = isSensitive || !TYPE_INDEPENDENT_CALLS.has(expression.name)
    return expression.args.flatMap((arg) => typeSensitiveColumns(arg, sources, areArgsSensitive))
  }
  if (expression.type !== 'column' || !isSensitive) return []
  return sources
    .flatMap(({ columns }) => findByName(columns, expression.path.at(-1)!) ?? [])
    .map(({ name, type }) => `${name} ${typeText(type)}`)
}

/** Rows carry these only if the query mentions them. See `RecordReader`. */
function storedPseudoColumns(select: Select, sources: readonly Source[]): string[] {
  if (select.joins.length === 0) return []
  const optional = ['_HEADERS', '_SIZE', ...(sources.some(hasRawKey) ? ['_KEY'] : [])]
  return optional.filter((name) => mentionsColumn(select, [name]))
}

function joinText({ type, within }: Select['joins'][number]): string {
  if (within === null) return type
  const grace = within.graceMs === null ? '' : ` grace period ${within.graceMs} ms`
  return `${type} within (${within.beforeMs} ms, ${within.afterMs} ms)${grace}`
}

function windowText({ window }: Select): string {
  if (window === null) return ''
  const { type, sizeMs, advanceMs, retentionMs, graceMs } = window
  const parts = [
    `${sizeMs} ms`,
    type === 'hopping' && `advance by ${advanceMs} ms`,
    retentionMs !== null && `retention ${retentionMs} ms`,
    graceMs !== null && `grace period ${graceMs} ms`,
  ]
  return `${type} (${parts.filter(Boolean).join(', ')})`
}
