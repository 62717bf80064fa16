/** `create`, `insert into ... select`, `drop`, `pause`, `resume` and `terminate`. */
import {
  type Catalog,
  type Change,
  type Command,
  checkUnmask,
  deleteTopic,
  mayReadAllSubjects,
  type PersistentQuery,
  prepareCommand,
  reportUnstableHistories,
  type Source,
  SqlError,
} from '@ottla/sql'
import type { Entity, EntityBody } from '@ottla/sql/client'
import type { Call } from '../call.ts'
import { FORBIDDEN, ServerError, serverError } from '../errors.ts'
import type { Limits } from '../limits.ts'
import { grantsFor, schemaGrantsFor } from '../queries/grants.ts'
import { watchRestarts } from '../queries/restarts.ts'
import { isSameVersion } from '../queries/runners.ts'
import { isAuthorOf } from './authors.ts'
import { type Entry, statusOf } from './command-log.ts'
import { authorizeReplacement, catalogFor, createShadowedTopicLookup, namesIn, refuseCaseVariant } from './names.ts'
import { planRecomputation, type Recomputation } from './recomputation.ts'
import { Rights, topicsOf } from './rights.ts'

const MAX_ATTEMPTS = 10

type Authorization = Pick<Entry, 'grants' | 'shadows' | 'readsAllSubjects' | 'schemaGrants'>

export async function executeChange(
  statement: Change,
  call: Call,
): Promise<EntityBody & Partial<Pick<Entity, 'warnings'>>> {
  const { log, runners, options, limits } = call.server
  for (let tries = 0; tries < MAX_ATTEMPTS; tries++) {
    await runners.cleanUp(0)
    const { catalog } = log
    const visible = await catalogFor(namesIn(statement), call, catalog)
    await authorizeReplacement(statement, catalog, call)
    let authorization: Authorization = {}
    let recomputation = null as Recomputation | null
    const warnings: { message: string }[] = []
    const environment = { ...call.environment, onProblem: (message: string) => void warnings.push({ message }) }
    const command = await prepareCommand(statement, visible, environment, async (draft) => {
      authorization = await authorizeChange(draft, catalog, call)
      recomputation = await planRecomputation(draft, catalog, call)
    })
    if (command === null) {
      const message =
        statement.type === 'drop' ? 'There is nothing to drop.' : 'A source with this name already exists.'
      return { '@type': 'warning_entity', message }
    }
    if ('query' in command && command.query !== null && command.query.joinsCurrentRows !== true) {
      await reportUnstableHistories(command.query.sources, catalog, environment)
    }
    const commandId = idOf(command, catalog)
    const removes = command.type !== 'insert' && (command.type !== 'create' || command.replaces)
    const version = removes ? catalog.version : null
    const { author } = call
    const { principal } = call.caller
    const untilRestarted = await watchRestarts(options, queriesRestartedBy(command, catalog))
    await recomputation?.hold()
    const offset = await log.append({ command, commandId, author, principal, version, ...authorization })
    if (offset === null) {
      await recomputation?.release()
      continue
    }
    call.onChange(statement.type, commandId)
    if (removes) await completeChange(command, catalog, { ...call, environment })
    if (!(await untilRestarted(limits.clientTimeoutMs))) {
      throw new ServerError(
        50_300,
        'the statement was committed, but timed out waiting for all SQL servers to apply it. Check the result with SHOW QUERIES',
      )
    }
    if (recomputation !== null) warnings.push({ message: await recomputation.start() })
    return {
      '@type': 'currentStatus',
      commandId,
      commandStatus: statusOf(command, catalog),
      commandSequenceNumber: offset,
      warnings,
    }
  }
  throw new ServerError(50_300, 'the statement conflicted repeatedly with concurrent catalog changes. Try again')
}

function queriesRestartedBy(command: Command, catalog: Catalog): PersistentQuery[] {
  const { queries } = catalog.with(command)
  return [...catalog.queries.values()].filter((old) => queries.has(old.id) && !isSameVersion(old, queries.get(old.id)))
}

/** Authorizes the command and checks limits, before anything changes in the cluster. */
async function authorizeChange(command: Command, catalog: Catalog, call: Call): Promise<Authorization> {
  const { caller, server } = call
  const { limits, log } = server
  // The statement was planned without the declarations that the caller may not see.
  const problem = catalog.validate(command)
  if (problem !== null) throw new SqlError(problem)
  refuseCaseVariant(command, call)
  const after = catalog.with(command)
  const started = 'query' in command && command.query !== null ? [command.query] : []
  // Replacing, pausing and resuming a query need the same permissions as terminating it.
  const ended = [...catalog.queries.values()].filter((query) => after.queries.get(query.id) !== query)
  const added = command.type === 'create' ? command.source : undefined
  const removed = catalog.sources.get(command.type === 'drop' ? command.name : (added?.name ?? ''))
  const topics = [
    ...[...started, ...ended].flatMap(topicsOf),
    ...[added, removed].flatMap((source) => source?.topic ?? []),
  ]
  const shadows =
    added === undefined || caller.id === '' ? [] : (await createShadowedTopicLookup(server.options.kafka))(added)
  const rights = await Rights.of(caller.kafka, [...topics, ...shadows])
  for (const query of ended) authorizeTermination(query, rights, call)
  if (command.type === 'resume') await authorizeResumption(ended, call)
  for (const query of started) rights.authorizeQuery(query)
  if (added !== undefined && !rights.maySee(added.topic)) rights.authorize('READ', added.topic)
  if (removed !== undefined) authorizeRemoval(removed, rights, call)
  if (shadows.some((topic) => !rights.mayRead(topic) || !rights.mayWrite(topic))) {
    throw new ServerError(
      FORBIDDEN,
      `${added!.name} would shadow a topic for which you lack READ or WRITE. Choose another name`,
    )
  }
  checkLimits(catalog, after, limits)
  if (started.some(({ applicationId }) => log.leftovers.has(applicationId))) {
    throw new ServerError(50_300, 'the state of a previous run of this query is still being deleted. Try again soon')
  }
  const [query] = started
  if (query === undefined) return { shadows }
  return { shadows, ...(await authorPermissions(query, call)) }
}

async function authorPermissions(
  query: PersistentQuery,
  { caller, server, environment }: Call,
): Promise<Authorization> {
  const { kafka } = server.options
  const grants = await grantsFor(query, caller, kafka)
  // Before the registry is asked, so that a revocation in between cannot make the access permanent.
  const schemaGrants = grants && (await schemaGrantsFor(grants, kafka))
  const readsAllSubjects = caller.id === '' || (await mayReadAllSubjects(environment.registry))
  return { grants, readsAllSubjects, ...(readsAllSubjects === true && { schemaGrants }) }
}

function checkLimits(before: Catalog, after: Catalog, limits: Limits): void {
  if (after.queries.size > Math.max(before.queries.size, limits.persistentQueries)) {
    throw new SqlError(
      `the limit of ${limits.persistentQueries} persistent queries has been reached. Terminate one of them`,
    )
  }
  if (after.sources.size > Math.max(before.sources.size, limits.sources)) {
    throw new SqlError(`the limit of ${limits.sources} streams and tables has been reached. Drop one of them`)
  }
}

function authorizeTermination(query: PersistentQuery, rights: Rights, call: Call): void {
  const isAuthor = isAuthorOf(call.server.log.queryEntries.get(query.id), call)
  if (isAuthor && call.caller.id !== '') return
  // The message names no topic of a query that the caller may not see.
  if (!rights.maySee(query.sink.topic)) {
    throw new ServerError(
      FORBIDDEN,
      'permission denied: the statement would affect a query that you are not authorized to see. `show queries` lists the others',
    )
  }
  rights.authorizeQuery(query)
  if (!isAuthor) requireTopicOwner(query.id, query.sink.topic, rights)
}

/** A query runs with its author's permission to unmask, which must not let others restart the copying. */
async function authorizeResumption(queries: readonly PersistentQuery[], { environment }: Call): Promise<void> {
  const unmasking = queries.filter(({ isPaused, unmask }) => isPaused === true && unmask)
  const topics = unmasking.flatMap(({ sources }) => sources.map(({ topic }) => topic))
  await checkUnmask(topics, environment)
}

function authorizeRemoval({ name, topic }: Source, rights: Rights, call: Call): void {
  const isAuthor = isAuthorOf(call.server.log.sourceEntries.get(name), call)
  if (isAuthor && call.caller.id !== '') return
  rights.authorize('WRITE', topic)
  if (!isAuthor) requireTopicOwner(name, topic, rights)
}

function requireTopicOwner(name: string, topic: string, rights: Rights): void {
  if (rights.owns(topic)) return
  throw new ServerError(
    FORBIDDEN,
    `${name} belongs to another user, so changing it requires ALTER_CONFIGS on topic ${topic}`,
  )
}

async function completeChange(command: Command, before: Catalog, { server, environment }: Call): Promise<void> {
  await server.runners.cleanUp(server.limits.clientTimeoutMs)
  if (command.type !== 'drop' || !command.deletesTopic) return
  await deleteTopic(before.sources.get(command.name)!, environment).catch((error: unknown) => {
    const { code, message } = serverError(error)
    throw new ServerError(code, `${command.name} was dropped, but deleting its topic or schemas failed: ${message}`)
  })
}

function idOf(command: Command, catalog: Catalog): string {
  if ('ids' in command) return `${command.type}/${command.ids.length === 1 ? command.ids[0] : 'ALL'}/execute`
  if (command.type === 'drop') return `${catalog.sources.get(command.name)!.kind}/${command.name}/drop`
  const { kind, name } = command.type === 'create' ? command.source : command.query.sink
  return `${kind}/\`${name}\`/create`
}
