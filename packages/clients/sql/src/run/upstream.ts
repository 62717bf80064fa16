/** The persistent queries that feed the sources of another query. */

import { type Kafka, KafkaError } from '@ottla/client'
import type { KStream, StreamsBuilder, Upstream, UpstreamApplication } from '@ottla/streams'
import { Catalog, type PersistentQuery } from '../catalog/catalog.ts'
import { storedPlanOf } from '../catalog/migration.ts'
import { isDatedByCapture, type Source } from '../catalog/source.ts'
import { planQuery, type QueryPlan } from '../plan/query.ts'
import type { Row } from '../plan/row.ts'
import type { Environment } from './environment.ts'

const plans = new WeakMap<PersistentQuery, QueryPlan>()
const applications = new WeakMap<PersistentQuery, UpstreamApplication>()

export function upstreamOf(
  reader: PersistentQuery,
  { kafka, onProblem, currentCatalog = () => Catalog.EMPTY }: Environment,
): Upstream {
  const cache = new WeakMap<Catalog, Map<string, UpstreamApplication[]>>()
  return {
    writersOf: (topic) => {
      const catalog = currentCatalog()
      if (!cache.has(catalog)) cache.set(catalog, new Map())
      const byTopic = cache.get(catalog)!
      if (!byTopic.has(topic)) {
        const dependents = dependentsOf(reader, catalog)
        byTopic.set(
          topic,
          writersOf([topic], catalog)
            .filter(({ id }) => !dependents.has(id))
            .map(applicationOf),
        )
      }
      return byTopic.get(topic)!
    },
    isInterleaved: (topic) => isInterleaved(topic, currentCatalog(), kafka),
    isCaptured: (topic) =>
      [reader, ...currentCatalog().queries.values()].some(({ sources }) =>
        sources.some((source) => source.topic === topic && source.isCaptured === true),
      ),
    onLongWait: (topic) =>
      onProblem(`waiting for the queries that write to ${topic}. Check whether they are behind, paused or failing`),
  }
}

/**
 * False if a stream's records keep the order of their producers, or of the one partition from which they are copied.
 */
export async function isInterleaved(topic: string, catalog: Catalog, kafka: Kafka): Promise<boolean> {
  const writers = writersOf([topic], catalog)
  if (catalog.formerSinks.has(topic)) return true
  if (writers.at(-1)?.sink.kind !== 'stream') return false
  if (writers.some(({ sources }) => catalog.formerSinks.has(sources[0]!.topic))) return true
  // The target of an `insert into` is likely to get further writers, whose backlogs must not be late.
  const hasInserts = writers.some(({ ownsSink }) => !ownsSink)
  if (hasInserts || mergesStreams(writers)) return true
  return await readsSeveralPartitions(writers, kafka)
}

function mergesStreams(writers: readonly PersistentQuery[]): boolean {
  const sinks = new Set(writers.map(({ sink }) => sink.topic))
  const joinsStreams = writers.some(({ sources }) => sources.filter(({ kind }) => kind === 'stream').length > 1)
  return joinsStreams || sinks.size < writers.length
}

async function readsSeveralPartitions(writers: readonly PersistentQuery[], kafka: Kafka): Promise<boolean> {
  try {
    const inputs = await kafka.engine.topics(writers.flatMap(({ sources }) => sources.map((source) => source.topic)))
    return inputs.some(({ partitions }) => partitions.length > 1)
  } catch (error) {
    // A user may read a topic without being allowed to describe its origins.
    if (error instanceof KafkaError) return true
    throw error
  }
}

/** True if a query is paused, or may have to wait for one that is. */
export function dependsOnPaused(query: PersistentQuery, catalog: Catalog): boolean {
  return [query, ...query.sources.flatMap(({ topic }) => writersOf([topic], catalog))].some(({ isPaused }) => isPaused)
}

/** Warns about each table that makes a query's temporal joins depend on timing. */
export async function reportUnstableHistories(
  sources: readonly Source[],
  catalog: Catalog,
  { kafka, onProblem }: Environment,
): Promise<void> {
  for await (const problem of unstableHistories(sources, catalog, kafka)) onProblem(problem)
}

/** Warns about each derived table in which a captured record cannot find the version of its own transaction. */
export function reportLostTransactions(
  [stream, ...joined]: readonly Source[],
  catalog: Catalog,
  { onProblem }: Environment,
  lifetime: 'persistent' | 'transient',
): void {
  const derivesFromCapture = ({ topic }: Source): boolean =>
    writersOf([topic], catalog).some(({ sources }) => sources.some(({ isCaptured }) => isCaptured === true))
  if (stream!.kind !== 'stream' || !(stream!.isCaptured === true || derivesFromCapture(stream!))) return
  for (const table of joined.filter((source) => source.kind === 'table' && derivesFromCapture(source))) {
    const problem = `a record may not join the version of ${table.name} from its own database transaction`
    const isCached = writersOf([table.topic], catalog).some(({ cacheBytes = 0 }) => cacheBytes > 0)
    if (!isDatedByCapture(table) || isCached) {
      onProblem(
        `${problem}, because that table is derived with an aggregate, a join, a timestamp column or a cache. Join the captured table itself, or a filter or projection of it`,
      )
    } else if (lifetime === 'transient') {
      onProblem(`${problem}, because a push query does not wait for other queries. Use a persistent query`)
    }
  }
}

/** A history that depends on timing is not worth storing, so such a query joins the current rows by default. */
export async function withDefaultJoinMode(
  query: PersistentQuery,
  catalog: Catalog,
  { kafka, onProblem }: Environment,
): Promise<PersistentQuery> {
  if (query.joinsCurrentRows !== undefined) return query
  for await (const problem of unstableHistories(query.sources, catalog, kafka)) {
    onProblem(
      `${problem}. This query joins the current rows, as ksqlDB does. To choose, set 'ottla.table.join' to 'current' or 'temporal'`,
    )
    return { ...query, joinsCurrentRows: true }
  }
  return query
}

/**
 * A table that combines several partitions converges to the same rows in every run, but its intermediate versions
 * depend on the order in which they were read.
 */
async function* unstableHistories(sources: readonly Source[], catalog: Catalog, kafka: Kafka): AsyncGenerator<string> {
  if (sources[0]!.kind !== 'stream') return
  for (const { name, topic, kind } of sources.slice(1)) {
    const writers = writersOf([topic], catalog)
    // A table can also be joined by the name of its topic.
    if (kind !== 'table' && writers.at(-1)?.sink.kind !== 'table') continue
    const joinsTables = writers.some((writer) => writer.sources.length > 1 && writer.sources[0]!.kind === 'table')
    if (
      joinsTables ||
      mergesStreams(writers) ||
      (writers.some(mixesPartitions) && (await readsSeveralPartitions(writers, kafka)))
    ) {
      yield `the history of ${name} depends on the order in which its query reads its input, so this join may produce different results on a backlog than on live data. For reproducible results, join the sources of ${name} directly, or group by their key`
    }
  }
}

function mixesPartitions(query: PersistentQuery): boolean {
  const { select, kind, logical } = planOf(query)
  const isGrouped = select.groupBy.length > 0 || kind !== query.sources[0]!.kind
  return (
    !query.ownsSink ||
    select.joins.length > 0 ||
    select.partitionBy.length > 0 ||
    (isGrouped && logical.exchange !== 'source key')
  )
}

/**
 * All queries, or those `feeding` the named sources or topics, each after those that feed it. The order within a cycle
 * is arbitrary.
 */
export function queriesInDataFlowOrder(catalog: Catalog, feeding?: readonly string[]): PersistentQuery[] {
  const names = feeding && new Set(feeding.map((name) => name.toUpperCase()))
  const isNamed = (name: string): boolean => names?.has(name.toUpperCase()) ?? true
  const sources = [...catalog.sources.values(), ...Array.from(catalog.queries.values(), ({ sink }) => sink)]
  return writersOf(
    sources.filter(({ name, topic }) => isNamed(name) || isNamed(topic)).map(({ topic }) => topic),
    catalog,
  )
}

/** The queries that feed these topics, directly or not, each after those that feed it. */
function writersOf(topics: readonly string[], catalog: Catalog): PersistentQuery[] {
  const sorted: PersistentQuery[] = []
  const visited = new Set<string>()
  const visit = (name: string): void => {
    if (visited.has(name)) return
    visited.add(name)
    for (const query of catalog.queries.values()) {
      if (query.sink.topic !== name) continue
      for (const source of query.sources) visit(source.topic)
      sorted.push(query)
    }
  }
  for (const topic of topics) visit(topic)
  return sorted
}

/** The ids of a query and of all that read its results, directly or not. */
function dependentsOf(query: PersistentQuery, catalog: Catalog): Set<string> {
  const found = new Set([query])
  for (const { sink } of found) {
    for (const other of catalog.queries.values()) {
      if (other.sources.some(({ topic }) => topic === sink.topic)) found.add(other)
    }
  }
  return new Set(Array.from(found, ({ id }) => id))
}

/** The topology never runs. It only shows the topics through which the query's records pass. */
function applicationOf(query: PersistentQuery): UpstreamApplication {
  const known = applications.get(query)
  if (known !== undefined) return known
  const application = { applicationId: query.applicationId, topology: planOf(query).builder.build() }
  applications.set(query, application)
  return application
}

function planOf(query: PersistentQuery): QueryPlan {
  if (!plans.has(query)) plans.set(query, buildPlan(query))
  return plans.get(query)!
}

function buildPlan(query: PersistentQuery): QueryPlan {
  const streams = new Map<string, KStream<string, Row>>()
  const read = (builder: StreamsBuilder, sourceIndex: number): KStream<string, Row> => {
    const { topic } = query.sources[sourceIndex]!
    if (!streams.has(topic)) streams.set(topic, builder.stream(topic) as KStream<string, Row>)
    return streams.get(topic)!
  }
  const { select, ...options } = storedPlanOf(query)
  return planQuery(select, {
    ...options,
    read,
    now: () => 0,
    onProblem: () => {},
    lifetime: 'persistent',
  })
}
