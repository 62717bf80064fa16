import { sleep } from '@ottla/base'
import { partial } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { SCHEMA_TYPES, type Source, sourceNamesOf, typeText } from '@ottla/sql'
import { type QueryInfo, SqlClient, SqlServerError } from '@ottla/sql/client'
import { messageOf } from '../error.ts'
import type { Project } from '../read/project.ts'
import { asReplacement, type DeclaredStatement, inputsOf, isSameDefinition } from '../read/statements.ts'
import { haveRecords } from './topics.ts'
import type { Draft } from './types.ts'

/** How long a connector gets to create a topic and describe its records. */
const CONNECTOR_TIMEOUT_MS = 60_000
/** How long a query that had failed is watched after its replacement. */
const RECOVERY_TIMEOUT_MS = 60_000
const POLL_INTERVAL_MS = 250

/** Resolves to the application ids of the queries that the plan ends. */
export async function planStatements(project: Project, draft: Draft): Promise<string[]> {
  const { statements } = project
  const sql = typeof draft.sql === 'string' ? new SqlClient({ url: draft.sql }) : await draft.sql()
  const sources = await sql.sources()
  const queries = await listQueries(sql)
  const sinks = queries.flatMap((query) => query.sinks)
  const pending = new Set<string>()
  const retyped = new Set<string>()
  for (const statement of statements) {
    const { location, name, create, settings } = statement
    const existing = sources.find((source) => source.name === name)
    const isComplete = create.select === null || sinks.includes(name)
    // A query keeps the column types with which it was planned until it is replaced, even by the same text.
    if (isRetyped(statement, existing, retyped)) retyped.add(name)
    const failed = queries.find((query) => query.state === 'ERROR' && query.queryString === existing?.statement)
    if (failed !== undefined) draft.notes.push(`${failed.id} has failed: ${failed.error}`)
    const isCurrent = isComplete && failed === undefined && !retyped.has(name)
    if (existing !== undefined && isCurrent && isSameDefinition(existing.statement, create.text)) continue
    // A new query keeps its text, from which it derives the application id of any state that the cluster has.
    const text = existing === undefined ? create.text : asReplacement(create.text)
    const isPlannable = inputsOf(statement).every(
      (input) => !pending.has(input) && sources.some(({ name }) => name === input),
    )
    if (create.select !== null && isPlannable) {
      await sql.execute(`${settings}explain ${text};`).catch((error: unknown) => {
        if (!(error instanceof SqlServerError) || error.code === 0) throw error
        draft.problems.push(`${location}: ${create.kind} ${name}: ${error.message}`)
      })
    }
    pending.add(name)
    const apply = async (): Promise<void> => {
      if (project.connectors.length > 0) await untilProduced(statement, project, draft)
      for (const { warnings } of await sql.execute(`${settings}${text};`)) {
        for (const { message } of warnings) draft.onWarning?.(`${create.kind} ${name}: ${message}`)
      }
    }
    const action = existing === undefined ? 'create' : 'update'
    const verify = async (): Promise<string | null> => (failed ? await checkRecovery(sql, failed, draft) : null)
    draft.changes.push({ action, kind: create.kind, name, details: create.text.split('\n'), apply, verify })
  }
  const dropped = draft.prune === true ? sources.filter(({ name }) => !statements.some((own) => own.name === name)) : []
  for (const { kind, name } of dropped) {
    const details = sinks.includes(name) ? ['with its query and its state'] : []
    draft.changes.push({ action: 'delete', kind, name, details, apply: () => drop(sql, kind, name) })
  }
  return queries.flatMap((query) => (dropped.some(({ name }) => query.sinks.includes(name)) ? query.applicationId : []))
}

async function listQueries(sql: SqlClient): Promise<readonly QueryInfo[]> {
  const [shown] = await sql.execute('show queries;')
  return shown?.['@type'] === 'queries' ? shown.queries : []
}

/** A replacement starts as `RUNNING`, and shows only by catching up that it has passed the cause of the failure. */
async function checkRecovery(sql: SqlClient, { id, sinks }: QueryInfo, draft: Draft): Promise<string | null> {
  const timeout = new AbortController()
  const timer = draft.kafka.engine.world.clock.schedule(RECOVERY_TIMEOUT_MS, () => timeout.abort())
  try {
    await sql.caughtUp(timeout.signal, sinks)
    return null
  } catch (error) {
    const failure = (await listQueries(sql)).find((query) => query.id === id)?.error ?? null
    if (failure !== null) return `${id} has failed again: ${failure}`
    const reason = timeout.signal.aborted ? 'it has not caught up yet. Check it with SHOW QUERIES' : messageOf(error)
    return `cannot tell whether ${id} has recovered: ${reason}`
  } finally {
    timer.cancel()
  }
}

/** True if the statement changes the type of a column, or reads one of `retyped`. */
function isRetyped(statement: DeclaredStatement, existing: Source | undefined, retyped: ReadonlySet<string>): boolean {
  if (inputsOf(statement).some((input) => retyped.has(input))) return true
  return statement.create.columns.some(({ name, type }) =>
    existing?.columns.some((old) => old.name === name && typeText(old.type) !== typeText(type)),
  )
}

function drop(sql: SqlClient, kind: string, name: string): Promise<unknown> {
  return sql.execute(`drop ${kind} "${name.replaceAll('"', '""')}";`)
}

/**
 * Waits for the topics that the statement reads and that a connector may still have to create, and for the schema or
 * the first record from which it takes their columns. After the timeout, the statement's error says what is missing.
 */
async function untilProduced({ topic, create }: DeclaredStatement, project: Project, draft: Draft): Promise<void> {
  const { select, columns, properties } = create
  const isReady = async (): Promise<boolean> => {
    if (select !== null) {
      const declared = new Set(project.statements.map(({ name }) => name))
      const topics = sourceNamesOf(select).filter(
        ({ text }) => !declared.has(text) && !declared.has(text.toUpperCase()),
      )
      return await haveRecords(
        topics.map(({ text }) => text),
        draft,
      )
    }
    const hasColumns = columns.some(({ role }) => role === 'value')
    if (hasColumns && ('PARTITIONS' in properties || project.topics.some(({ name }) => name === topic))) return true
    if ((await partial(draft.kafka.admin().topics.describe(topic))).succeeded.length === 0) return false
    const format = (properties['VALUE_FORMAT'] ?? properties['FORMAT'] ?? '').toUpperCase()
    if (!(format in SCHEMA_TYPES)) return hasColumns || (await haveRecords([topic], draft))
    return (await new RegistryClient(draft.registry ?? draft.registryUrl).latestVersion(`${topic}-value`)) !== null
  }
  const { clock } = draft.kafka.engine.world
  const deadline = clock.monotonic() + CONNECTOR_TIMEOUT_MS
  while (!(await isReady()) && clock.monotonic() < deadline) await sleep(clock, POLL_INTERVAL_MS)
}
