import { Catalog, type Command } from '../catalog/catalog.ts'
import { type Change, prepareCommand } from '../catalog/commands.ts'
import { type InspectionResult, inspectCatalog } from '../catalog/inspect.ts'
import { SqlError } from '../errors.ts'
import { type Drop, declaredName, type Statement } from '../language/syntax.ts'
import { type Environment, findApplications, withSetting } from './environment.ts'
import { insertValues } from './insert.ts'
import { cleanUp, deleteTopic, RunningQuery, type StreamsOptions } from './persistent-query.ts'
import { type OpenOptions, Query } from './query.ts'
import { queriesInDataFlowOrder } from './upstream.ts'

export type Outcome =
  /** `command` is null if the catalog has not changed. */
  | { readonly type: 'done'; readonly command: Command | null }
  | { readonly type: 'inspection'; readonly inspection: InspectionResult }
  /** The caller must run the query. */
  | { readonly type: 'query'; readonly query: Query }

/** Runs statements sequentially. Its catalog is in memory, and its persistent queries run in this process. */
export class Session {
  #catalog = Catalog.EMPTY
  #environment: Environment
  readonly #options: StreamsOptions
  readonly #running = new Map<string, RunningQuery>()
  readonly #failure = new AbortController()

  constructor(environment: Environment, options: StreamsOptions = {}) {
    this.#environment = { ...environment, currentCatalog: () => this.#catalog }
    this.#options = options
  }

  get catalog(): Catalog {
    return this.#catalog
  }

  /** Keyed by query id. */
  get running(): ReadonlyMap<string, RunningQuery> {
    return this.#running
  }

  /** Aborts with the error of the first persistent query that fails. */
  get failed(): AbortSignal {
    return this.#failure.signal
  }

  /** A `select` first waits for the persistent queries, so that it sees the effects of all statements before it. */
  async execute(statement: Statement, options: OpenOptions = {}): Promise<Outcome> {
    this.failed.throwIfAborted()
    const [catalog, environment] = [this.#catalog, this.#environment]
    switch (statement.type) {
      case 'select':
        await this.caughtUp()
        return { type: 'query', query: await Query.open(statement, catalog, environment, options) }
      case 'show':
      case 'describe':
      case 'describe function':
      case 'explain':
        return { type: 'inspection', inspection: await inspectCatalog(statement, catalog, environment) }
      case 'set':
        this.#environment = withSetting(environment, statement)
        return { type: 'done', command: null }
      case 'insert values':
        await insertValues(statement, catalog, environment)
        return { type: 'done', command: null }
      case 'pause':
      case 'resume':
        throw new SqlError(
          `"${statement.type}" requires a SQL server. Without one, stop the command and run it again later`,
        )
      case 'create':
      case 'insert select':
      case 'drop':
      case 'terminate':
        return { type: 'done', command: await this.#changeCatalog(statement) }
    }
  }

  /** Resolves when the persistent queries have processed the existing records. Rejects if one has failed. */
  async caughtUp(): Promise<void> {
    for (const { id } of queriesInDataFlowOrder(this.#catalog)) await this.#running.get(id)?.caughtUp()
    this.failed.throwIfAborted()
  }

  /** Stops the persistent queries. Their state stays in the cluster, so the same statements continue them. */
  async close(): Promise<void> {
    await Promise.all(Array.from(this.#running.values(), (running) => running.close()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  async #changeCatalog(statement: Change): Promise<Command | null> {
    const [before, environment] = [this.#catalog, this.#environment]
    if (statement.type === 'drop' && before.source(statement.name) === undefined) {
      return await this.#dropFromEarlierSession(statement)
    }
    const command = await prepareCommand(statement, before, environment, (draft) => this.#refuseReplacement(draft))
    if (command === null) return null
    this.#catalog = before.with(command)
    for (const [id, running] of this.#running) {
      if (this.#catalog.queries.has(id)) continue
      this.#running.delete(id)
      await running.close()
      await cleanUp(environment.kafka, running.query.applicationId)
    }
    if (command.type === 'drop' && command.deletesTopic) {
      await deleteTopic(before.sources.get(command.name)!, environment)
    }
    if ('query' in command && command.query !== null) {
      const running = await RunningQuery.open(command.query, environment, this.#options)
      this.#running.set(command.query.id, running)
      running.run().catch((error: unknown) => this.#failure.abort(error))
    }
    return command
  }

  /** Only a server remembers a query's current version. A script would repeat its output, or rerun an old version. */
  async #refuseReplacement(command: Command): Promise<void> {
    if (command.type !== 'create' || !command.replaces || command.query === null) return
    const { id, applicationId, sink } = command.query
    const running = Array.from(this.#running.values(), ({ query }) => query.applicationId)
    const earlier = (await findApplications(this.#environment.kafka, sink.topic)).filter((id) => !running.includes(id))
    if (!this.#running.has(id) && (earlier.length === 0 || earlier.includes(applicationId))) return
    throw new SqlError(
      `another query has written to ${sink.topic}, and only a SQL server can replace a query in place. To start over: drop ${sink.kind} ${sink.name}`,
    )
  }

  /** Drops a sink created by an earlier session. Its queries are found by their group ids, which contain the topic. */
  async #dropFromEarlierSession({ name, ifExists, deletesTopic }: Drop): Promise<null> {
    const { kafka } = this.#environment
    for (const topic of new Set([name.text, declaredName(name)])) {
      const ids = await findApplications(kafka, topic)
      for (const id of ids) await cleanUp(kafka, id)
      if (ids.length > 0 && deletesTopic) await kafka.admin().topics.delete([topic])
      if (ids.length > 0) return null
    }
    if (ifExists) return null
    throw new SqlError(
      `cannot drop ${name.text}: it was not created by a query. To delete a topic, run \`ottla topic delete ${name.text}\``,
    )
  }
}
