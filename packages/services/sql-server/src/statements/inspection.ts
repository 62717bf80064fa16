/** `show`, `describe` and `explain` in the shapes of ksqlDB, with only what the caller may see. */
import { partial } from '@ottla/client'
import {
  type Column,
  type InspectionResult,
  inspectCatalog,
  type PersistentQuery,
  rowsOf,
  type Source,
  type SqlType,
  type Statement,
} from '@ottla/sql'
import type { Entity, EntityBody, FieldInfo, QueryInfo, SchemaInfo, SourceInfo } from '@ottla/sql/client'
import type { Call } from '../call.ts'
import { fetchLags, statusOf } from '../queries/status.ts'
import { authorizeReplacement, catalogFor, namesIn } from './names.ts'
import { Rights, topicsOf } from './rights.ts'

type Inspection = Extract<Statement, { type: 'show' | 'describe' | 'describe function' | 'explain' }>

export async function inspectionResponse(
  inspection: Inspection,
  call: Call,
): Promise<EntityBody & Pick<Entity, 'rows'>> {
  const { runners, log } = call.server
  await authorizeReplacement(inspection, log.catalog, call)
  const all = await inspectCatalog(inspection, await catalogFor(namesIn(inspection), call), call.environment)
  const rights = await Rights.of(call.caller.kafka, topicsIn(all))
  const shown = filterVisible(all, rights)
  const lags = await fetchLags(shown.type === 'queries' ? shown.queries : [], call.server.options.kafka)
  const rebuildErrors = await runners.fetchRebuildErrors()
  const infoOf = (query: PersistentQuery): QueryInfo => {
    const { id, statement, sink, sources, applicationId } = query
    const { error: lastError, problems, losses } = runners.stateOf(id)
    const failure = rebuildErrors.has(id) ? (rebuildErrors.get(id) ?? null) : lastError
    const { state, error } = statusOf(query, failure, rights)
    const maySeeCounts = call.caller.id === '' || sources.every(({ topic }) => rights.mayRead(topic))
    // Error messages can contain record values.
    const maySeeErrors = !query.unmask && maySeeCounts
    const isHidden = !maySeeErrors && call.caller.id !== ''
    return {
      id,
      queryString: statement,
      sinks: [sink.name],
      sinkKafkaTopics: [sink.topic],
      queryType: 'PERSISTENT',
      state,
      statusCount: { [state]: 1 },
      applicationId,
      sources: sources.map(({ name }) => name),
      sourceKafkaTopics: sources.map(({ topic }) => topic),
      error: failure !== null && isHidden ? "See the server's log for the reason" : error,
      problems: isHidden ? [] : problems,
      lateRecords: maySeeCounts ? losses.late : null,
      skippedRecords: maySeeCounts ? losses.skipped : null,
      unmatchedRecords: maySeeCounts ? losses.unmatched : null,
      roundedRecords: maySeeCounts ? losses.rounded : null,
      failedExpressions: maySeeCounts ? losses.failed : null,
      lag: maySeeCounts ? (lags.get(id) ?? null) : null,
    }
  }
  const isDraft = inspection.type === 'explain' && 'type' in inspection.subject
  const body = await bodyOf(shown, infoOf, isDraft, call)
  const states = body['@type'] === 'queries' ? body.queries.map(statusColumns) : []
  return { ...body, rows: rowsOf(shown).map((row, index) => ({ ...states[index], ...row })) }
}

function statusColumns({ id, state, lag, error, ...counts }: QueryInfo) {
  return {
    id,
    state,
    lag,
    late: counts.lateRecords,
    skipped: counts.skippedRecords,
    unmatched: counts.unmatchedRecords,
    rounded: counts.roundedRecords,
    failed: counts.failedExpressions,
    error,
  }
}

function topicsIn(found: InspectionResult): string[] {
  if ('sources' in found) return found.sources.map(({ topic }) => topic)
  if (found.type === 'queries') return found.queries.flatMap(topicsOf)
  if (found.type === 'plan') return found.query === null ? [] : topicsOf(found.query)
  return found.type === 'source' ? [found.source.topic, ...[...found.readers, ...found.writers].flatMap(topicsOf)] : []
}

function filterVisible(found: InspectionResult, rights: Rights): InspectionResult {
  const only = (queries: readonly PersistentQuery[]) => queries.filter(({ sink }) => rights.maySee(sink.topic))
  if ('sources' in found) return { ...found, sources: found.sources.filter(({ topic }) => rights.maySee(topic)) }
  if (found.type === 'queries') return { ...found, queries: only(found.queries) }
  const topic = found.type === 'source' ? found.source.topic : found.type === 'plan' && found.query?.sink.topic
  if (typeof topic === 'string' && !rights.maySee(topic)) rights.authorize('READ', topic)
  return found.type === 'source' ? { ...found, readers: only(found.readers), writers: only(found.writers) } : found
}

async function bodyOf(
  found: InspectionResult,
  infoOf: (query: PersistentQuery) => QueryInfo,
  isDraft: boolean,
  call: Call,
): Promise<EntityBody> {
  switch (found.type) {
    case 'streams':
      return { '@type': 'streams', streams: found.sources.map(sourceInfo) }
    case 'tables':
      return { '@type': 'tables', tables: found.sources.map(sourceInfo) }
    case 'queries':
      return { '@type': 'queries', queries: found.queries.map(infoOf) }
    case 'functions':
      return { '@type': 'function_names', functions: found.functions }
    case 'variables':
      return { '@type': 'variables', variables: found.variables }
    case 'function':
      return functionBody(found)
    case 'topics': {
      const topics = found.topics.map(({ name, partitions, replicas }) => ({
        name,
        replicaInfo: Array.from({ length: partitions }, () => replicas),
      }))
      return { '@type': 'kafka_topics', topics }
    }
    case 'source': {
      const { source, readers, writers } = found
      const sourceDescription = {
        ...sourceInfo(source),
        windowType: source.window?.type.toUpperCase() ?? null,
        ...(await fetchTopicSize(source.topic, call)),
        fields: source.columns.map(fieldOf),
        readQueries: readers.map(infoOf),
        writeQueries: writers.map(infoOf),
        timestamp: source.timestamp?.column ?? '',
        statement: source.statement,
      }
      return { '@type': 'sourceDescription', sourceDescription }
    }
    case 'plan': {
      const info = found.query && infoOf(found.query)
      const queryDescription = {
        id: info?.id ?? '',
        statementText: info?.queryString ?? '',
        fields: found.columns.map(fieldOf),
        sources: info?.sources ?? [],
        sinks: info?.sinks ?? [],
        executionPlan: found.executionPlan,
        topology: found.topology,
        state: isDraft ? null : (info?.state ?? null),
        queryErrors: info?.error ? [{ errorMessage: info.error }] : [],
      }
      return { '@type': 'queryDescription', queryDescription }
    }
  }
}

async function fetchTopicSize(topic: string, { caller }: Call): Promise<{ partitions: number; replication: number }> {
  const { succeeded } = await partial(caller.kafka.admin().topics.describe([topic]))
  const partitions = succeeded[0]?.partitions ?? []
  return { partitions: partitions.length, replication: partitions[0]?.replicas.length ?? 0 }
}

function sourceInfo({ kind, name, topic, key, value, window }: Source): SourceInfo {
  const type = kind === 'stream' ? 'STREAM' : 'TABLE'
  return { type, name, topic, keyFormat: key.format, valueFormat: value.format, isWindowed: window !== null }
}

function functionBody(found: Extract<InspectionResult, { type: 'function' }>): EntityBody {
  const { name, type, description, example, overloads } = found.function
  const functions = overloads.map(({ parameters, returnType }) => ({
    arguments: parameters.map((parameter) => ({ ...parameter, description: '' })),
    returnType,
    description,
  }))
  const origin = { author: 'Ottla', version: '', path: 'internal' }
  return { '@type': 'describe_function', name, type, description, ...origin, functions, example }
}

function fieldOf({ name, type, role }: Pick<Column, 'name' | 'type'> & { role?: Column['role'] }): FieldInfo {
  const field = { name, schema: schemaOf(type) }
  return role === undefined || role === 'value' ? field : { ...field, type: role === 'key' ? 'KEY' : 'HEADER' }
}

function schemaOf(type: SqlType): SchemaInfo {
  return {
    type: type.kind,
    fields: type.kind === 'STRUCT' ? type.fields.map(fieldOf) : null,
    memberSchema: 'item' in type ? schemaOf(type.item) : null,
    ...(type.kind === 'DECIMAL' &&
      type.precision !== undefined && { parameters: { precision: type.precision, scale: type.scale ?? 0 } }),
  }
}
