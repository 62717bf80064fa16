/**
 * Continues the persistent queries of earlier releases. Their stores, repartition topics and offsets stay where they
 * are, so nothing is read or written twice, and nothing depends on input that retention has deleted. Rewriting the
 * state would also invalidate the row hashes of foreign-key joins. Only this module knows what a dialect means.
 */
import { Decimal } from '@ottla/base'
import type { Serde } from '@ottla/client'
import { SqlError } from '../errors.ts'
import { typedJson } from '../functions/json.ts'
import { reversibleSum } from '../functions/reversible-sum.ts'
import { parse } from '../language/statements.ts'
import type { InsertSelect, Select, Value } from '../language/syntax.ts'
import type { GroupState } from '../plan/group.ts'
import type { RuleName } from '../plan/optimizer.ts'
import { type PlanOptions, planQuery } from '../plan/query.ts'
import type { Row } from '../plan/row.ts'
import { CURRENT_LAYOUT, type StateLayout } from '../plan/state-layout.ts'
import type { Change } from '../plan/table-versions.ts'
import { localRows } from '../run/local-topology.ts'
import { ANY } from '../types/type.ts'
import type { Command, PersistentQuery } from './catalog.ts'
import type { Encoding, Source } from './source.ts'

/** Increase it when the state of a query, or the topology that uses it, changes. Then add the difference here. */
export const DIALECT_VERSION = 11

/**
 * The dialects of releases, newest first.
 *
 * | Dialect | Differs from its successor |
 * | --- | --- |
 * | 10 | windows close by default, and inferred types are checked only for each record |
 * | 5 | state is JSON, joins are not optimized, nulls form no group, and the rows of tables are identified by their key's bytes |
 * | 1 | every group is repartitioned, streams join current rows, and keys are not followed across partitions |
 */
export const RELEASED_DIALECTS: readonly number[] = [10, 5, 1]

const DAY_MS = 86_400_000

/** Converts a command from the command topic. Current commands stay equal. */
export function migrateCommand(command: Command): Command {
  if (command.type === 'insert') return { ...command, query: migrateQuery(command.query) }
  if (command.type !== 'create') return command
  return { ...command, source: migrateSource(command.source), query: command.query && migrateQuery(command.query) }
}

function migrateQuery(query: PersistentQuery): PersistentQuery {
  const { dialect = 1 } = query
  return withPlannableSources({
    ...query,
    dialect,
    sources: query.sources.map(migrateSource),
    sink: migrateSource(query.sink),
    ...(dialect === 1 && { joinsCurrentRows: true }),
    ...(dialect <= 5 && { hasSinglePartition: false }),
  })
}

/** A query that mixes inferred types, as `coalesce(total, 'n/a')` does, continues with columns of any type. */
function withPlannableSources(query: PersistentQuery & { readonly dialect: number }): PersistentQuery {
  const isInferred = ({ value }: Source): boolean => value.format === 'AUTO'
  if (!RELEASED_DIALECTS.includes(query.dialect) || !query.sources.some(isInferred)) return query
  try {
    const { select, ...options } = storedPlanOf(query)
    planQuery(select, { ...options, read: localRows, now: () => 0, onProblem: () => {}, lifetime: 'persistent' })
    return query
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    const loosen = (source: Source): Source => ({
      ...source,
      columns: source.columns.map((column) => ({ ...column, type: ANY })),
    })
    return { ...query, sources: query.sources.map((source) => (isInferred(source) ? loosen(source) : source)) }
  }
}

function migrateSource(source: Source): Source {
  const migrate = (encoding: Encoding): Encoding =>
    encoding.format === 'PROTOBUF' ? { nulls: 'lost', ...encoding } : encoding
  return { ...source, key: migrate(source.key), value: migrate(source.value) }
}

/**
 * For a script without a server, which stores no commands: the command as a release would have written it. Throws
 * SqlError if that cannot be known.
 */
export function commandInDialect(
  command: Extract<Command, { type: 'create' | 'insert' }> & { readonly query: PersistentQuery },
  { dialect, applicationId }: Pick<PersistentQuery, 'applicationId'> & { readonly dialect: number },
): Command {
  const { sources, sink } = command.query
  const captured = sources.find(({ isCaptured }) => isCaptured === true)
  if (dialect <= 5 && captured !== undefined) {
    throw new SqlError(
      `cannot continue this query: an earlier release did not read ${captured.name} as a captured table, so its results have other keys. To compute them again, first run: drop ${sink.kind} ${sink.name} delete topic`,
    )
  }
  return migrateCommand({ ...command, query: { ...command.query, dialect, applicationId } })
}

/** The texts whose checksum is part of the application id. Without a server, nothing else records the dialect. */
export function identifyingTexts(
  { statement, sources, sink, ownsSink }: Pick<PersistentQuery, 'statement' | 'sources' | 'sink' | 'ownsSink'>,
  dialect: number,
): string[] {
  const declarations = [...sources, ...(ownsSink ? [] : [sink])].map(
    // Whether a table is captured decides the encoding of result keys, and an empty topic does not reveal it.
    (source) => (source.isCaptured === true && dialect > 5 ? `${source.statement} captured` : source.statement),
  )
  return [statement, ...declarations, ...(dialect === 1 ? [] : [`dialect ${dialect}`])]
}

export interface StoredPlan extends Pick<PlanOptions, 'sources' | 'disabledRules' | 'hasSinglePartition'> {
  readonly select: Select
  readonly layout: StateLayout
  /** See `ReaderOptions`. */
  readonly identifiesKeysByName?: true
}

/** What the planner needs to arrive at the topology that wrote a query's state. Throws SqlError. */
export function storedPlanOf(query: PersistentQuery): StoredPlan {
  const { id, dialect = 1, statement, sources, disabledRules, hasSinglePartition } = query
  if (dialect !== DIALECT_VERSION && !RELEASED_DIALECTS.includes(dialect)) {
    const origin = dialect > DIALECT_VERSION ? 'a newer version of Ottla' : 'a development build'
    throw new SqlError(`query ${id} uses SQL dialect ${dialect} of ${origin}. Run it with that version`)
  }
  const { select } = parse(statement) as InsertSelect
  const current = { select, sources, disabledRules, hasSinglePartition, layout: CURRENT_LAYOUT }
  if (dialect === DIALECT_VERSION) return current
  const closing = { ...current, select: withClosingWindow(select, sources[0]!), identifiesKeysByName: true as const }
  if (dialect === 10) return closing
  const repartitions: RuleName[] = dialect === 1 || sources.length > 1 ? ['skip-repartitions'] : []
  return {
    ...closing,
    disabledRules: ['push-down-filters', 'prune-columns', ...repartitions],
    layout: jsonLayout(id, dialect),
  }
}

/**
 * The changelog has kept each window for at least a day after its end. An older window may be gone, and reopening it
 * would replace its result with that of the late records alone.
 */
function withClosingWindow(select: Select, { isDeduplicated }: Source): Select {
  const { window, emit } = select
  if (window === null || window.graceMs !== null || window.retentionMs !== null) return select
  if (emit === 'final' || isDeduplicated === true) return select
  return { ...select, window: { ...window, retentionMs: window.sizeMs + DAY_MS } }
}

function jsonLayout(id: string, dialect: number): StateLayout {
  const json = <T>(migrate: (stored: never) => T = (stored) => stored): Serde<T> => ({
    serialize: (value, context) => typedJson.serialize(value, context),
    deserialize: (bytes, context) => migrate(typedJson.deserialize(bytes, context) as never),
  })
  // The repartition topic of a join on another column than the primary key held bare rows.
  const change = json((stored: Change | Row): Change => ('time' in stored ? ['', stored] : stored))
  return {
    sourceSerdes: (scans) => scans.map(() => ({ row: json(), rows: json(), change })),
    contributionSerde: json(),
    groupStateSerde: (initial) =>
      json((group: GroupState): GroupState => {
        if (group.states.length !== initial.length) {
          throw new SqlError(
            `an earlier release shared one state between aggregates of ${id} that differ, so its results were wrong. Drop its table with "delete topic", and create it again`,
          )
        }
        if (dialect > 1) return group
        return { ...group, states: group.states.map((state, index) => retractableState(state, initial[index]!)) }
      }),
    tracksMovedKeys: dialect > 1,
    identifiesRowsByBytes: true,
    hasNullGroups: false,
  }
}

/** Dialect 1 kept the sums and deviations of tables in floating point, where today's states have decimals. */
function retractableState(state: Value, initial: Value): Value {
  if (!Array.isArray(state) || !Array.isArray(initial)) return state
  if (initial[0] instanceof Decimal && typeof state[0] === 'number') {
    const [, sum, , count] = state as [0, number | null, 0, number]
    return (reversibleSum.add(initial, sum ?? 0) as Value[]).with(3, count)
  }
  if (Array.isArray(initial[2]) && typeof state[2] === 'number') {
    const [count, mean, squares] = state as [number, number, number]
    const sums = [count * mean, 0, squares + count * mean ** 2, 0, 0]
    return sums.every(Number.isFinite) ? [count, 0, sums.map((sum) => Decimal.of(sum))] : [count, count, initial[2]]
  }
  return state as Value[]
}
