/** Routes for SQL. The SQL server executes and authorizes the statements. */

import { jsonObject, validateInput } from '@ottla/http'
import { tokenExpiryMs } from '@ottla/http/auth'
import type { Statement } from '@ottla/sql'
import { type Entity, type FieldInfo, SqlClient, SqlServerError } from '@ottla/sql/client'
import * as v from 'valibot'
import { authorizeTopic } from '../http/authorize.ts'
import { flagField } from '../http/fields.ts'
import { ApiError, type Call, type Route, StatementError } from '../http/route.ts'
import { resolveAddress } from '../service-address.ts'
import { streamProgress, tableOf } from '../sql/results.ts'
import type { SqlCheck, SqlField, SqlFields, SqlPage, SqlProgress } from '../sql-types.ts'
import { timeLagOf, totalLag } from '../watch/group-status.ts'
import { completeChange } from './topics.ts'

const TIMEOUT_MS = 15_000
/** The SQL server's `error_code` for rejected credentials. */
const UNAUTHORIZED = 40_100
/** A topic name or a quoted identifier, which cannot carry a second statement. */
const SOURCE_NAME = /^(?:[\w.-]+|`[^`]+`|"[^"]+")$/
const StatementsField = v.pipe(v.string(), v.maxLength(100_000))
const DraftBody = jsonObject({ statements: StatementsField })
const ScriptBody = jsonObject({ statements: StatementsField, unmask: flagField, mayDelete: flagField })

export const sqlRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/api/sql',
    permission: 'read',
    summary: 'The persistent queries of the SQL server with their lag, and its streams and tables',
    responseType: 'SqlPage',
    run: (call) => sqlPage(call).catch(rethrowAsApiError),
  },
  {
    method: 'POST',
    path: '/api/sql',
    // `authorizeScript` checks each statement.
    permission: 'read',
    summary:
      'Runs `statements`, of which only the last can be a select. `unmask` shows tagged fields. `drop ... delete topic` needs `mayDelete`',
    responseType: 'SqlProgress',
    isStream: true,
    body: ScriptBody,
    run: async function* (call) {
      try {
        yield* runScript(call)
      } catch (error) {
        rethrowAsApiError(error)
      }
    },
  },
  {
    method: 'DELETE',
    path: '/api/sql/sources/{source}',
    permission: 'write',
    summary: 'Drops a stream or table. Its topic is kept',
    responseType: 'Done',
    plan: async (call) => {
      const { kind, topic, columns } = await requireSource(call)
      const { queries } = await sqlPage(call).catch(rethrowAsApiError)
      const ids = queries.filter(({ writes }) => writes.includes(topic)).map(({ id }) => id)
      const effects = [`Drops the ${kind}. The topic ${topic} and its records are kept.`]
      const warnings = ids.map((id) => `The query ${id} writes to this topic. Dropping its result terminates it.`)
      return { effects, warnings, basis: [kind, topic, columns, ids] }
    },
    run: async (call) => {
      const { kind, name } = await requireSource(call)
      const client = await createSqlClient(call)
      await client
        .execute(`drop ${kind} "${name.replaceAll('"', '""')}"`, { signal: call.signal })
        .catch(rethrowAsApiError)
      return await completeChange(call, `SQL ${kind} dropped`, { name })
    },
  },
  {
    method: 'POST',
    path: '/api/sql/check',
    permission: 'read',
    summary: 'Checks the syntax of `statements` without running them',
    responseType: 'SqlCheck',
    body: DraftBody,
    run: checkSyntax,
  },
  {
    method: 'GET',
    path: '/api/sql/columns',
    permission: 'read',
    summary: 'The columns of a stream or table, or those inferred from the latest records of a topic',
    query: { source: 'The name as written in a statement, including any quotes' },
    responseType: 'SqlFields',
    run: (call) => describeColumns(call).catch(rethrowAsApiError),
  },
]

async function createSqlClient({ sql, authorizer, watcher }: Call): Promise<SqlClient> {
  if (sql !== null) {
    const { clusterId } = (await watcher.latest()).cluster
    return new SqlClient({ ...(await resolveAddress(sql)), clusterId })
  }
  const advice =
    authorizer === null ? 'start the console with --sql NAME=URL' : 'start the broker with its URL in OTTLA_SQL'
  throw new ApiError(404, 'NO_SQL_SERVER', `No SQL server is configured for this cluster: ${advice}`)
}

function rethrowAsApiError(error: unknown): never {
  if (error instanceof SqlServerError && error.code === 0) {
    throw new ApiError(502, 'NO_SQL_SERVER', `${error.message}. Start one with \`ottla sql server\``)
  }
  throw error instanceof SqlServerError ? new StatementError(error.message, null) : error
}

async function sqlPage(call: Call): Promise<SqlPage> {
  const client = await createSqlClient(call)
  const signal = AbortSignal.any([call.signal, AbortSignal.timeout(TIMEOUT_MS)])
  const [[response], sources, snapshot] = await Promise.all([
    client.execute('show queries;', { signal }),
    client.sources(signal),
    call.watcher.latest(),
  ])
  const { queries } = response as Extract<Entity, { '@type': 'queries' }>
  return {
    sources: sources.map(({ name, kind, topic, columns }) => ({
      name,
      kind,
      topic,
      columns: columns.map((column) => column.name),
    })),
    queries: queries.map((query) => {
      const { id, queryString, error, problems, sourceKafkaTopics, sinkKafkaTopics, applicationId } = query
      const group = snapshot.groups.get(applicationId)
      const unread = group === undefined || group.lag?.length === 0 ? query.lag : totalLag(group)
      return {
        id,
        statement: queryString,
        isPaused: query.state === 'PAUSED',
        lateRecords: query.lateRecords,
        skippedRecords: query.skippedRecords,
        unmatchedRecords: query.unmatchedRecords,
        roundedRecords: query.roundedRecords,
        failedExpressions: query.failedExpressions,
        failure: error,
        problem: problems.at(-1) ?? null,
        reads: sourceKafkaTopics,
        writes: sinkKafkaTopics,
        group: applicationId,
        unread: unread === null ? null : String(unread),
        lagMs: group === undefined ? null : timeLagOf(group),
        perSecond: call.watcher.history.speed(`read ${applicationId}`, snapshot.time),
      }
    }),
  }
}

async function checkSyntax({ body, cpu }: Call): Promise<SqlCheck> {
  const { statements } = validateInput(DraftBody, body)
  const { parseStatements } = await import('../sql/script.ts')
  try {
    await cpu.run(() => parseStatements(statements))
    return { syntaxError: null }
  } catch (error) {
    if (!(error instanceof StatementError)) throw error
    return { syntaxError: { message: error.message, offset: error.offset } }
  }
}

async function describeColumns(call: Call): Promise<SqlFields> {
  const source = call.query.get('source') ?? ''
  if (!SOURCE_NAME.test(source)) {
    throw new ApiError(400, 'INVALID_REQUEST', '`source` must be the name of a stream, table or topic')
  }
  const { authorizeSources } = await import('../sql/authorize.ts')
  await authorizeSources(call, [source.replace(/^[`"]|[`"]$/g, '')], () => listSources(call))
  const client = await createSqlClient(call)
  const signal = AbortSignal.any([call.signal, AbortSignal.timeout(TIMEOUT_MS)])
  const [entity] = await client.execute(`describe ${source}`, { signal })
  return { fields: entity?.['@type'] === 'sourceDescription' ? entity.sourceDescription.fields.map(fieldOf) : [] }
}

async function listSources(call: Call): ReturnType<SqlClient['sources']> {
  const client = await createSqlClient(call)
  return await client.sources(AbortSignal.any([call.signal, AbortSignal.timeout(TIMEOUT_MS)]))
}

async function requireSource(call: Call): Promise<Awaited<ReturnType<SqlClient['sources']>>[number]> {
  const source = (await listSources(call).catch(rethrowAsApiError)).find(({ name }) => name === call.path['source'])
  if (source === undefined) throw new ApiError(404, 'NOT_FOUND', `There is no stream or table ${call.path['source']!}`)
  await authorizeTopic(call, source.topic, 'change')
  return source
}

function fieldOf({ name, schema }: FieldInfo): SqlField {
  return { name, type: schema.type, fields: schema.fields?.map(fieldOf) ?? [] }
}

async function* runScript(call: Call): AsyncGenerator<SqlProgress, void> {
  const { statements: script, unmask, mayDelete } = validateInput(ScriptBody, call.body)
  const { offsetInScript, parseStatements } = await import('../sql/script.ts')
  const statements = await call.cpu.run(() => parseStatements(script))
  if (statements.length === 0) throw new ApiError(400, 'INVALID_REQUEST', 'Enter a statement, such as: show topics')
  if (statements.slice(0, -1).some(({ type }) => type === 'select')) {
    throw new ApiError(400, 'INVALID_REQUEST', 'The page shows one result, so only the last statement can be a SELECT')
  }
  const { authorizeScript, isChange } = await import('../sql/authorize.ts')
  const outcome = Promise.withResolvers<string | null>()
  await authorizeScript(call, { statements, unmask, outcome: outcome.promise }, () => listSources(call))
  const deleted = statements.flatMap((statement) =>
    statement.type === 'drop' && statement.deletesTopic ? statement.name.text : [],
  )
  if (deleted.length > 0 && !mayDelete) {
    throw new ApiError(409, 'DELETES_TOPIC', `This deletes the topic of ${deleted.join(' and ')} with all its records.`)
  }
  const properties: Record<string, string> = unmask ? { 'ottla.unmask': 'true' } : {}
  const writes = statements.some(({ type }) => type === 'create' || type.startsWith('insert'))
  const lastChange = statements.findLast(isChange)
  let hasChanged = false
  const fail = (code: string): void => outcome.resolve(hasChanged ? 'PARTIALLY_APPLIED' : code)
  call.signal.addEventListener('abort', () => fail('INTERRUPTED'), { once: true })
  for (const [index, statement] of statements.entries()) {
    try {
      // A script can outlast a bearer token.
      const client = await createSqlClient(call)
      if (statement.type === 'select' && writes) {
        const { sourceNamesOf } = await import('@ottla/sql')
        const sources = sourceNamesOf(statement.select).map(({ text }) => text)
        await client.caughtUp(call.signal, sources)
      }
      if (statement.type === 'select') return yield* select(call, statement.text, properties)
      const progress = await execute(call, client, statement, properties)
      hasChanged ||= isChange(statement)
      if (statement === lastChange) outcome.resolve(null)
      yield progress
    } catch (error) {
      fail('STATEMENT_FAILED')
      if (!(error instanceof SqlServerError) || error.offset === null) throw error
      throw new StatementError(error.message, offsetInScript(script, index, statement, error.offset))
    }
  }
}

/** The SQL server cannot renew the bearer token of a running query, so a live query restarts with the next token. */
async function* select(
  call: Call,
  text: string,
  properties: Record<string, string>,
): AsyncGenerator<SqlProgress, void> {
  const { sql, clock, signal } = call
  for (;;) {
    const token = typeof sql === 'string' ? undefined : await sql?.token()
    const client = await createSqlClient(call)
    let isCaughtUp = false
    try {
      for await (const progress of streamProgress(client.query(text, { properties, signal }), clock)) {
        isCaughtUp ||= progress.result?.isCaughtUp === true
        yield progress
      }
      return
    } catch (error) {
      if (token === undefined || !(error instanceof SqlServerError)) throw error
      // A JWT's expiry can also surface as a timeout. An opaque token reveals it only by being rejected.
      const hasExpired = clock.now() >= tokenExpiryMs(token) || (isCaughtUp && error.code === UNAUTHORIZED)
      if (!hasExpired) throw error
      // A query that needs more than one token to catch up would restart forever.
      if (!isCaughtUp) {
        throw new StatementError(
          'Your access token expired before the query had read the existing records. Run it again, or use a persistent query',
          null,
        )
      }
    }
    yield { note: 'The query was restarted because its access token expired.' }
  }
}

/** `set` and `unset` update `properties`. */
async function execute(
  { signal, logger, watcher }: Call,
  client: SqlClient,
  statement: Statement,
  properties: Record<string, string>,
): Promise<SqlProgress> {
  const [entity] = await client.execute(statement.text, { properties, signal })
  if (statement.type === 'set') {
    if (statement.value === null) delete properties[statement.name]
    else properties[statement.name] = statement.value
  } else if (entity?.rows === undefined) {
    // The statement is not logged, because it may contain record values.
    logger.log('info', 'console: SQL statement executed', { statement: statement.type })
    watcher.invalidate()
  }
  return progressOfEntity(entity)
}

function progressOfEntity(entity: Entity | undefined): SqlProgress {
  if (entity?.['@type'] === 'currentStatus') {
    return {
      note: [entity.commandStatus.message, ...entity.warnings.map(({ message }) => `Warning: ${message}`)].join('\n'),
    }
  }
  if (entity?.['@type'] === 'warning_entity') return { note: entity.message }
  if (entity?.rows === undefined) return { note: 'Done' }
  const result = {
    ...tableOf(entity.rows),
    total: entity.rows.length,
    kind: 'whole',
    isTable: false,
    isCaughtUp: true,
  } as const
  if (entity['@type'] !== 'queryDescription') return { result }
  const { executionPlan, topology } = entity.queryDescription
  return { result, note: `${executionPlan}\n\n${topology}` }
}
