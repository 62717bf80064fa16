/** Collects the rows of a single SELECT for `ottla mcp`. */
import type { McpOptions } from '@ottla/mcp'
import { Catalog, type Environment, type JsonObject, jsonText, parse, Query, SqlError } from '@ottla/sql'
import type { ClusterOptions } from '../connection/cluster.ts'
import { fetchCatalog, findSqlServer, type ServerOption } from './server-session.ts'
import { changelogView } from './views.ts'

const MAX_QUERY_MEMORY_BYTES = 256 * 1024 * 1024

/** A number that JavaScript would round becomes a string, as in the other results. */
function exactNumberReviver(_: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === 'number' &&
    String(value) !== context?.source &&
    /\d{16}/.test(context!.source!.replace('.', ''))
    ? context!.source
    : value
}

export async function selectedRows(
  access: Pick<Environment, 'kafka' | 'registry' | 'isRegistryConfigured'>,
  options: ClusterOptions & ServerOption,
  ...[text, { limit, signal, checkTopic }]: Parameters<McpOptions['sql']>
): ReturnType<McpOptions['sql']> {
  const statement = parse(text)
  if (statement.type !== 'select') throw new Error('Only SELECT is allowed here')
  const { select } = statement
  const notes = new Set<string>()
  const server = await findSqlServer(access.kafka, options, false, (message) => void notes.add(message))
  const catalog = server === null ? Catalog.EMPTY : await fetchCatalog(server, signal)
  for (const { name } of [select.from, ...select.joins.map(({ source }) => source)]) {
    checkTopic(catalog.source(name)?.topic ?? name.text)
  }
  const onMask = (topic: string): void => void notes.add(`The tagged fields of ${topic} are masked in this query`)
  const onProblem = (message: string): void => void notes.add(message)
  let keptBytes = 0
  const onMemory = (bytes: number): void => {
    if (bytes + keptBytes > MAX_QUERY_MEMORY_BYTES) {
      throw new SqlError('the query exceeded its memory limit. Select fewer or smaller rows')
    }
  }
  const query = await Query.open(statement, catalog, { ...access, onMask, onProblem }, { exit: true, onMemory })
  const rows: object[] = []
  const limitReached = new AbortController()
  const keep = async (more: readonly JsonObject[]): Promise<void> => {
    for (const row of more.slice(0, limit + 1 - rows.length)) {
      const json = jsonText(row)
      keptBytes += json.length
      onMemory(0)
      rows.push(JSON.parse(json, exactNumberReviver) as object)
    }
    if (rows.length > limit) limitReached.abort()
  }
  await query.run(changelogView(keep, query), AbortSignal.any([signal, limitReached.signal]))
  signal.throwIfAborted()
  return { rows: rows.slice(0, limit), hasMore: rows.length > limit, notes: [...notes] }
}
