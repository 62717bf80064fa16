import { declaredName, type Name, type QueryAction, type Start } from '../language/syntax.ts'
import type { Tolerances } from '../losses.ts'
import type { RuleName } from '../plan/optimizer.ts'
import type { Source } from './source.ts'

/** A continuous query that writes to a topic, as plain JSON from which its topology can be rebuilt. */
export interface PersistentQuery extends Tolerances {
  /** As in ksqlDB: `CSAS_LARGE_3`, `CTAS_SALES_4`, `INSERTQUERY_5`. */
  readonly id: string
  /** The text of its `create ... as select` or `insert into ... select`. */
  readonly statement: string
  /** True for `create ... as select`, false for `insert into`. */
  readonly ownsSink: boolean
  /** The `from` and join sources at creation time. Undeclared topics have their sampled columns. */
  readonly sources: readonly Source[]
  readonly sink: Source
  /** The Streams application id, `sql-TOPIC-CHECKSUM`: the group id and the prefix of the internal topics. */
  readonly applicationId: string
  /** The initial position in the first source. */
  readonly start: Start
  /** The value of `DIALECT_VERSION` when the query was created. */
  readonly dialect?: number
  /** True if its author was allowed to copy classified fields. */
  readonly unmask: boolean
  /** The settings in effect when the query was created. Undefined selects the default. */
  readonly commitIntervalMs?: number | undefined
  readonly cacheBytes?: number | undefined
  readonly idleTimeoutMs?: number | undefined
  readonly maxDelayMs?: number | undefined
  readonly joinWaitMs?: number | undefined
  readonly joinsCurrentRows?: boolean
  readonly disabledRules?: readonly RuleName[]
  /** True if the first source had one partition when the query was created. */
  readonly hasSinglePartition?: boolean
  /** The checksums of the versions that it has replaced, oldest first. */
  readonly earlierVersions?: readonly number[]
  /** A paused query keeps its group and serves pull queries, but processes nothing. */
  readonly isPaused?: boolean
}

/** A catalog change, as plain JSON that includes everything inferred from the registry or from records. */
export type Command =
  | {
      readonly type: 'create'
      readonly source: Source
      readonly query: PersistentQuery | null
      readonly replaces: boolean
      /** True if the source is in use and the change is compatible. `query` then succeeds the one with its id. */
      readonly isUpgrade?: boolean
    }
  | { readonly type: 'insert'; readonly query: PersistentQuery }
  | { readonly type: 'drop'; readonly name: string; readonly deletesTopic: boolean }
  /** `resume` also applies the tolerances of its session, so that a query can pass the record that has stopped it. */
  | { readonly type: QueryAction; readonly ids: readonly string[]; readonly tolerances?: Tolerances }

/** The streams, tables and persistent queries that result from a command log. Immutable and free of I/O. */
export class Catalog {
  static readonly EMPTY: Catalog = new Catalog(new Map(), new Map(), new Set(), 0)

  readonly sources: ReadonlyMap<string, Source>
  /** Keyed by id, oldest first. */
  readonly queries: ReadonlyMap<string, PersistentQuery>
  /** The topics of streams that hold the results of a terminated query. */
  readonly formerSinks: ReadonlySet<string>
  /** The number of commands so far. */
  readonly version: number

  private constructor(
    sources: Catalog['sources'],
    queries: Catalog['queries'],
    formerSinks: ReadonlySet<string>,
    version: number,
  ) {
    this.formerSinks = formerSinks
    this.sources = sources
    this.queries = queries
    this.version = version
  }

  static of(commands: Iterable<Command>): Catalog {
    let catalog = Catalog.EMPTY
    for (const command of commands) catalog = catalog.with(command)
    return catalog
  }

  /** An unquoted name is looked up in upper case first, then as written. */
  source(name: Pick<Name, 'text' | 'isQuoted'>): Source | undefined {
    return this.sources.get(declaredName(name)) ?? this.sources.get(name.text)
  }

  /** A view in which the names of these sources refer to topics. */
  without(names: readonly string[]): Catalog {
    if (names.length === 0) return this
    return new Catalog(
      new Map([...this.sources].filter(([name]) => !names.includes(name))),
      this.queries,
      this.formerSinks,
      this.version,
    )
  }

  /** The queries that read or write a source. */
  queriesOf(name: string): { readonly readers: PersistentQuery[]; readonly writers: PersistentQuery[] } {
    const all = [...this.queries.values()]
    return {
      readers: all.filter(({ sources }) => sources.some((source) => source.name === name && source.statement !== '')),
      writers: all.filter(({ sink }) => sink.name === name),
    }
  }

  /** The `create ... as select` query that fills a source. */
  ownerOf(name: string): PersistentQuery | undefined {
    return this.queriesOf(name).writers.find(({ ownsSink }) => ownsSink)
  }

  /** An invalid command only increments the version, so the first of two conflicting writers wins. */
  with(command: Command): Catalog {
    const sources = new Map(this.sources)
    const queries = new Map(this.queries)
    if (this.validate(command) === null) {
      if (command.type === 'create') sources.set(command.source.name, command.source)
      if ('query' in command && command.query !== null) queries.set(command.query.id, command.query)
      if (command.type === 'terminate') {
        for (const id of command.ids) queries.delete(id)
      }
      if (command.type === 'pause' || command.type === 'resume') {
        for (const id of command.ids) {
          queries.set(id, { ...queries.get(id)!, ...command.tolerances, isPaused: command.type === 'pause' })
        }
      }
      if (command.type === 'drop') {
        sources.delete(command.name)
        for (const { id } of this.queriesOf(command.name).writers) queries.delete(id)
      }
    }
    return new Catalog(sources, queries, this.#formerSinksAfter(sources, queries), this.version + 1)
  }

  #formerSinksAfter(sources: Catalog['sources'], queries: Catalog['queries']): Set<string> {
    const ended = [...this.queries.values()].filter(({ id, sink }) => !queries.has(id) && sink.kind === 'stream')
    const declared = new Set(Array.from(sources.values(), ({ topic }) => topic))
    return new Set([...this.formerSinks, ...ended.map(({ sink }) => sink.topic)].filter((topic) => declared.has(topic)))
  }

  /** Why the command cannot be applied, or null. */
  validate(command: Command): string | null {
    if ('ids' in command) {
      const unknown = command.ids.find((id) => !this.queries.has(id))
      return unknown === undefined ? null : `query ${unknown} does not exist. List queries with SHOW QUERIES`
    }
    if (command.type === 'drop') {
      return this.sources.has(command.name)
        ? this.#checkNotInUse(command.name, true)
        : `stream or table ${command.name} does not exist`
    }
    if (command.type === 'create') {
      const { name } = command.source
      const old = this.sources.get(name)
      if (old !== undefined && !command.replaces) return `${old.kind} ${name} already exists. Drop it first`
      if (command.isUpgrade === true) return command.query && this.#validateQuery(command.query, this.ownerOf(name))
      const problem = old === undefined ? null : this.#checkNotInUse(name, false)
      if (problem !== null) return problem
    }
    return command.query && this.#validateQuery(command.query)
  }

  #validateQuery(
    { id, applicationId, sources, sink, ownsSink }: PersistentQuery,
    replaced?: PersistentQuery,
  ): string | null {
    const duplicate = [...this.queries.values()].find(
      (query) => query !== replaced && (query.id === id || query.applicationId === applicationId),
    )
    if (duplicate !== undefined) {
      return duplicate.id === id ? `query ${id} already exists` : `this query is already running as ${duplicate.id}`
    }
    const needed = [...sources.filter(({ statement }) => statement !== ''), ...(ownsSink ? [] : [sink])]
    const changed = needed.find(({ name, statement }) => this.sources.get(name)?.statement !== statement)
    return changed === undefined ? null : `${changed.name} was modified concurrently. Retry the statement`
  }

  #checkNotInUse(name: string, terminatesOwner: boolean): string | null {
    const { readers, writers } = this.queriesOf(name)
    const ids = [...readers, ...writers.filter(({ ownsSink }) => !(ownsSink && terminatesOwner))].map(({ id }) => id)
    return ids.length === 0 ? null : `${name} is in use by ${ids.join(' and ')}. First run: terminate ${ids[0]}`
  }
}
