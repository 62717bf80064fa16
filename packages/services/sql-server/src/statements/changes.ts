/** `create`, `insert into ... select`, `drop` and `terminate`. */
import { type Catalog, type Change, type Command, commandOf, deleteTopic, SqlError } from '@ottla/sql'
import type { EntityBody } from '@ottla/sql/client'
import type { Call } from '../call.ts'
import { FORBIDDEN, ServerError, serverError } from '../errors.ts'
import { statusOf } from './command-log.ts'
import { Rights, topicsOf } from './rights.ts'

const MAX_ATTEMPTS = 10

export async function change(statement: Change, call: Call): Promise<EntityBody> {
  const { log, runners } = call.server
  for (let tries = 0; tries < MAX_ATTEMPTS; tries++) {
    await runners.cleanUp(0)
    const { catalog } = log
    const command = await commandOf(statement, catalog, call.environment, (draft) => check(draft, catalog, call))
    if (command === null) {
      const message = statement.type === 'drop' ? 'There is nothing to drop.' : 'A source with this name exists.'
      return { '@type': 'warning_entity', message }
    }
    const commandId = idOf(command, catalog)
    const removes = command.type !== 'insert' && (command.type !== 'create' || command.replaces)
    const version = removes ? catalog.version : null
    const offset = await log.append({ command, commandId, author: call.caller.id, version })
    if (offset === null) continue
    call.onChange(statement.type, commandId)
    if (removes) await finish(command, catalog, call)
    return { '@type': 'currentStatus', commandId, commandStatus: statusOf(command), commandSequenceNumber: offset }
  }
  throw new ServerError(50_300, 'the statement conflicted repeatedly with concurrent catalog changes. Try again')
}

/** Authorizes the command and checks limits, before anything changes in the cluster. */
async function check(command: Command, catalog: Catalog, { caller, server }: Call): Promise<void> {
  const { limits, log } = server
  const after = catalog.with(command)
  const missingIn = (one: Catalog, other: Catalog) =>
    [...one.queries.values()].filter(({ id }) => !other.queries.has(id))
  const started = missingIn(after, catalog)
  const ended = missingIn(catalog, after)
  const added = command.type === 'create' ? command.source : undefined
  const removed = catalog.sources.get(command.type === 'drop' ? command.name : (added?.name ?? ''))
  const topics = [...[...started, ...ended].flatMap(topicsOf), ...[added, removed].flatMap((one) => one?.topic ?? [])]
  const rights = await Rights.of(caller.kafka, topics)
  // The message names no topic of a query that the caller may not see.
  if (command.type === 'terminate' && ended.some(({ sink }) => !rights.maySee(sink.topic)))
    throw new ServerError(FORBIDDEN, 'this would end a query that you may not see. `show queries` lists the others')
  for (const query of [...started, ...ended]) rights.authorizeQuery(query)
  if (added !== undefined && !rights.maySee(added.topic)) rights.authorize('READ', added.topic)
  if (removed !== undefined && (caller.id === '' || log.authors.get(removed.name) !== caller.id))
    rights.authorize('WRITE', removed.topic)
  if (started.length > 0 && after.queries.size > limits.persistentQueries)
    throw new SqlError(`there are ${limits.persistentQueries} persistent queries already. Terminate one of them`)
  if (added !== undefined && after.sources.size > limits.sources)
    throw new SqlError(`there are ${limits.sources} streams and tables already. Drop one of them`)
  if (started.some(({ applicationId }) => log.leftovers.has(applicationId)))
    throw new ServerError(50_300, 'the state of a previous run of this query is still being deleted. Try again soon')
}

async function finish(command: Command, before: Catalog, { server, environment }: Call): Promise<void> {
  await server.runners.cleanUp(server.limits.clientTimeoutMs)
  if (command.type !== 'drop' || !command.deletesTopic) return
  await deleteTopic(before.sources.get(command.name)!, environment).catch((error: unknown) => {
    const { code, message } = serverError(error)
    throw new ServerError(code, `${command.name} is dropped, but its topic or its schemas are not deleted: ${message}`)
  })
}

function idOf(command: Command, catalog: Catalog): string {
  if (command.type === 'terminate') return `terminate/${command.ids.length === 1 ? command.ids[0] : 'ALL'}/execute`
  if (command.type === 'drop') return `${catalog.sources.get(command.name)!.kind}/${command.name}/drop`
  const { kind, name } = command.type === 'create' ? command.source : command.query.sink
  return `${kind}/\`${name}\`/create`
}
