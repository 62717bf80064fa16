/** Statements that go to a SQL server, so that declarations and persistent queries outlive the command. */
import { SQL_COMMANDS_TOPIC } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import { defaultSqlUrl } from '@ottla/host/addresses'
import { CliError } from '@ottla/host/process'
import { fetchTopicRights } from '@ottla/platform'
import {
  Catalog,
  type Environment,
  type Outcome,
  Query,
  SqlError,
  type Statement,
  sourceNamesOf,
  withSetting,
} from '@ottla/sql'
import { type Entity, SqlClient, SqlServerError } from '@ottla/sql/client'
import { type ClusterOptions, loadProperties, resolveCluster } from '../connection/cluster.ts'
import { CONSOLE_URLS } from '../connection/properties.ts'
import { printNote } from '../output/print.ts'

/** The first request to the server of `ottla dev` starts its process. */
const STARTUP_TIMEOUT_MS = 30_000

export interface ServerOption {
  /** False: use no server. */
  readonly server?: string | false
}

/**
 * Resolves to the cluster's SQL server, or null. Without `hasChanges`, a server is used only if it has declarations.
 * Rejects with CliError if an explicitly specified server is unusable.
 */
export async function findSqlServer(
  kafka: Kafka,
  options: ClusterOptions & ServerOption,
  hasChanges: boolean,
  onNote: (message: string) => void = printNote,
): Promise<SqlClient | null> {
  if (options.server === false) return null
  const { isMissing, mayRead } = await fetchTopicRights(kafka, SQL_COMMANDS_TOPIC).catch(() => FALLBACK_TOPIC_RIGHTS)
  if (isMissing && !hasChanges && options.server === undefined) return null
  const { client, problem, explicitUrl } = await locateServer(kafka, { ...options, server: options.server })
  if (problem === null) return await client()
  if (explicitUrl !== undefined && (hasChanges || options.server !== undefined)) {
    throw new CliError(`${problem}. To run the statements in this process, add --no-server`)
  }
  if (!isMissing && (mayRead || explicitUrl !== undefined)) {
    onNote(`${problem}, so the streams and tables of this cluster are unknown. Specify its server with --server`)
  }
  return null
}

/** Rejects with CliError if the cluster's SQL server is unusable. */
export async function requireSqlServer(
  kafka: Kafka,
  options: ClusterOptions & { readonly server?: string },
): Promise<SqlClient> {
  const { client, problem } = await locateServer(kafka, options)
  if (problem === null) return await client()
  throw new CliError(`${problem}. Start one with \`ottla sql-server\`, or specify it with --server`)
}

async function locateServer(kafka: Kafka, options: ClusterOptions & { readonly server?: string | undefined }) {
  const explicitUrl =
    options.server ?? (await loadProperties(options)).get(CONSOLE_URLS.sql) ?? process.env['OTTLA_SQL']
  const url = explicitUrl ?? defaultSqlUrl()
  const { clusterId } = await kafka.admin().cluster.describe()
  const client = async (): Promise<SqlClient> =>
    new SqlClient({ url, clusterId, authorization: explicitUrl && (await authorizationHeader(url, options)) })
  return { client, problem: await probeServer(url, clusterId), explicitUrl }
}

/** The fallback for brokers that cannot report authorized operations. */
const FALLBACK_TOPIC_RIGHTS = { isMissing: false, mayRead: false }

async function probeServer(url: string, clusterId: string): Promise<string | null> {
  try {
    const client = new SqlClient({ url })
    const { kafkaClusterId } = await client.info(AbortSignal.timeout(STARTUP_TIMEOUT_MS))
    return kafkaClusterId === clusterId ? null : `the SQL server at ${client.url} belongs to another cluster`
  } catch (error) {
    return error instanceof SqlServerError ? error.message : 'the SQL server is not responding'
  }
}

/** Broker credentials are sent only to an explicitly specified server, and never in plaintext over a network. */
async function authorizationHeader(url: string, options: ClusterOptions): Promise<string | undefined> {
  const { protocol, hostname } = new URL(url)
  const { sasl } = (await resolveCluster(options)).options
  if (sasl === undefined || (protocol !== 'https:' && !/^(?:127(?:\.\d+){3}|localhost|\[::1\])$/.test(hostname))) {
    return undefined
  }
  if ('password' in sasl) return `Basic ${Buffer.from(`${sasl.username}:${sasl.password}`).toString('base64')}`
  return 'token' in sasl ? `Bearer ${(await sasl.token()).value}` : undefined
}

/** The streams and tables, without the queries. */
export async function fetchCatalog(client: SqlClient, signal: AbortSignal): Promise<Catalog> {
  const sources = await client.sources(signal).catch(rethrowWithHint)
  return Catalog.of(sources.map((source) => ({ type: 'create', source, query: null, replaces: false })))
}

export type ServerOutcome = Outcome | { readonly type: 'entities'; readonly entities: readonly Entity[] }

/** Like `Session`. A `select` still runs in this process, with the declarations of the server. */
export class ServerSession {
  readonly client: SqlClient
  /** The queries run on the server, so none of them can fail here. */
  readonly failed: AbortSignal = new AbortController().signal
  readonly #closed = new AbortController()
  readonly #properties: Record<string, string>
  #environment: Environment
  /** The sources that have caught up since the session's last write. null if all have. */
  #currentSources: Set<string> | null = null

  constructor(client: SqlClient, environment: Environment) {
    this.client = client
    this.#environment = environment
    this.#properties = environment.unmask === true ? { 'ottla.unmask': 'true' } : {}
  }

  catalog(): Promise<Catalog> {
    return fetchCatalog(this.client, this.#closed.signal)
  }

  async execute(statement: Statement, options?: Parameters<typeof Query.open>[3]): Promise<ServerOutcome> {
    if (statement.type === 'select') {
      await this.caughtUp(sourceNamesOf(statement.select).map(({ text }) => text))
      return { type: 'query', query: await Query.open(statement, await this.catalog(), this.#environment, options) }
    }
    if (statement.type === 'set') {
      this.#environment = withSetting(this.#environment, statement)
      if (statement.value === null) delete this.#properties[statement.name]
      else this.#properties[statement.name] = statement.value
      return { type: 'done', command: null }
    }
    if ('variables' in statement) {
      return { type: 'inspection', inspection: { type: 'variables', variables: statement.variables } }
    }
    const entities = await this.client.execute(statement.text, { properties: this.#properties }).catch(rethrowWithHint)
    if (statement.type.startsWith('insert') || statement.type === 'create' || statement.type === 'resume') {
      this.#currentSources = new Set()
    }
    return { type: 'entities', entities }
  }

  /** Resolves when all persistent queries, or those that feed `sources`, have processed this session's writes. */
  async caughtUp(sources?: readonly string[]): Promise<void> {
    const { signal } = this.#closed
    const current = this.#currentSources
    if (current === null || sources?.every((name) => current.has(name)) === true) return
    await this.client.caughtUp(signal, sources).catch((error: unknown) => signal.aborted || rethrowWithHint(error))
    this.#currentSources = sources === undefined ? null : new Set([...current, ...sources])
  }

  async close(): Promise<void> {
    this.#closed.abort(new CliError('the statement was interrupted'))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }
}

function rethrowWithHint(error: unknown): never {
  if (!(error instanceof SqlServerError)) throw error
  if (error.code === 40_001) throw new SqlError(error.message)
  const advice = '. To send your credentials, specify the server with --server. A remote server requires https'
  throw new CliError(error.message + (error.code === 40_100 ? advice : ''), { cause: error })
}
