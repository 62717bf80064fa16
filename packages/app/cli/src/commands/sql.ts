/** `ottla sql`: runs statements, and prints the results of queries with their changes. */

import { once } from 'node:events'
import { settledWithin } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { SQL_PORT } from '@ottla/host/addresses'
import { CliError, ShutdownSignal } from '@ottla/host/process'
import type { Mask } from '@ottla/schema'
import {
  type Catalog,
  type JsonObject,
  parseScript,
  type Query,
  rowsOf,
  Session,
  SqlError,
  type Statement,
  type View,
} from '@ottla/sql'
import type { Entity } from '@ottla/sql/client'
import { type Command, Option } from 'commander'
import { addClusterOptions, type ClusterOptions, withKafka } from '../connection/cluster.ts'
import { resolveNamedRegistry, SHARE_REGISTRY_LOGIN } from '../connection/registry-address.ts'
import { addRegistryOptions, type RegistryOption, registryOf } from '../connection/registry-options.ts'
import { collect } from '../input/collect.ts'
import { parsePortOption } from '../input/port.ts'
import { ENCODING_HELP, readText, textOptionsOf } from '../input/text-file.ts'
import { confirm } from '../output/confirm.ts'
import { escapeControls, printNote } from '../output/print.ts'
import { withTopicSuggestions } from '../output/suggest.ts'
import { writeOut } from '../records/read-range.ts'
import { createCompletionSource } from '../sql/completions.ts'
import { LiveTable } from '../sql/live-table.ts'
import { prompt } from '../sql/prompt.ts'
import { RowPrinter } from '../sql/row-printer.ts'
import { findSqlServer, type ServerOption, type ServerOutcome, ServerSession } from '../sql/server-session.ts'
import { changelogView, describeEmptyResult, type RowFormat, rowWriter } from '../sql/views.ts'
import type { SqlServerOptions } from './sql-server.ts'

interface SqlOptions extends ClusterOptions, RegistryOption, ServerOption {
  readonly exit?: boolean
  readonly file?: string
  readonly encoding?: string
  readonly unmask?: boolean
  readonly yes?: boolean
  readonly output?: RowFormat
}

const TIMEOUT_MS = 60_000

/** Further skipped records and failed expressions are only counted. */
const MAX_PRINTED_PROBLEMS = 20

const EXAMPLES = `
Without statements, the command opens an interactive prompt with history and completion.

Examples:
  ottla sql "show topics"
  ottla sql "select * from orders where total > 100 emit changes"
  ottla sql "select region, count(*), sum(total) from orders group by region emit changes"
  ottla sql "select sum(total) from orders window tumbling (size 1 minute)"
  ottla sql "select _time, customer.name from orders from 1 hour ago"
  ottla sql "create table sales as select region, sum(total) from orders group by region"
  ottla sql -f statements.sql`

export function sql(command: Command): void {
  const described = command.description('queries topics with SQL').argument('[statements]')
  addRegistryOptions(addClusterOptions(described))
    .option('-f, --file <path>', 'read the statements from a file')
    .option('--encoding <name>', ENCODING_HELP)
    .option('-e, --exit', 'end each query after the last existing record')
    .addOption(
      new Option('-o, --output <format>', 'output format (default: table in a terminal, otherwise jsonl)').choices([
        'table',
        'jsonl',
        'csv',
      ]),
    )
    .option('--unmask', 'reveal tagged fields; requires ALTER_CONFIGS on the topic name _unmask.TOPIC')
    .option('-y, --yes', 'do not ask for confirmation of `drop ... delete topic`')
    .option('--server <url>', `SQL server URL (default: the profile, $OTTLA_SQL, then http://127.0.0.1:${SQL_PORT})`)
    .option('--no-server', 'run without a server; declarations and persistent queries end with this command')
    .addHelpText('after', EXAMPLES)
    .action(run)
  addServerCommand(command.enablePositionalOptions())
}

function addServerCommand(parent: Command): void {
  addRegistryOptions(addClusterOptions(parent.command('server')))
    .description('runs persistent queries and serves the ksqlDB REST API')
    .option('--port <port>', 'port to listen on', parsePortOption, SQL_PORT)
    .option('--host <address>', 'address to listen on; remote access requires a cluster with SASL', '127.0.0.1')
    .option(...SHARE_REGISTRY_LOGIN)
    .option('--advertised-url <url>', 'URL that other SQL servers use to reach this one')
    .option('--certificate <file>', 'serve HTTPS with the certificate and private key in this PEM file')
    .option(
      '--trusted-proxies <networks>',
      'proxies whose X-Forwarded-For header is trusted for logins, such as 10.0.0.0/8',
    )
    .option('--allow-plaintext', 'allow remote access without TLS')
    .option('--state-dir <path>', 'state directory for persistent queries (default: ~/.local/state/ottla/sql)')
    .option('--set <key=value>', 'set a limit, such as max.persistent.queries=200; may be repeated', collect, [])
    .action(async (options: SqlServerOptions) => {
      if (parent.options.some((option) => parent.getOptionValueSource(option.attributeName()) === 'cli')) {
        throw new CliError('options must follow `server`', { exitCode: 2 })
      }
      await (await import('./sql-server.ts')).runSqlServer(options)
    })
}

async function run(given: string | undefined, options: SqlOptions): Promise<void> {
  const isPrompt = given === undefined && options.file === undefined && process.stdin.isTTY && process.stdout.isTTY
  const statements = isPrompt ? null : parseScript(await readScript(given, options))
  if (statements?.length === 0) throw new CliError('no SQL statement specified', { exitCode: 2 })
  const loss = describeDataLoss(statements ?? [])
  if (loss !== null) await confirm(loss, options.yes)
  using stop = new ShutdownSignal()
  const interrupted = new AbortController()
  void stop.requested.then(() => interrupted.abort())
  // Queries are long-running, so they use longer timeouts than other commands.
  const hasPersistentQuery = statements?.some(
    (statement) => (statement.type === 'create' && statement.select !== null) || statement.type === 'insert select',
  )
  const work = (kafka: Kafka): Promise<void> =>
    statements === null
      ? runRepl(kafka, options, interrupted.signal)
      : withTopicSuggestions(kafka, () => execute(kafka, statements, options, interrupted.signal))
  await withKafka(options, work, hasPersistentQuery === true ? { callTimeoutMs: TIMEOUT_MS } : {})
}

/** Describes the data loss that needs confirmation, or returns null. */
function describeDataLoss(statements: readonly Statement[]): string | null {
  const deleted = statements.flatMap((statement) =>
    statement.type === 'drop' && statement.deletesTopic ? statement.name.text : [],
  )
  return deleted.length === 0 ? null : `this deletes the topic of ${deleted.join(' and ')} with all its records`
}

async function openSession(
  kafka: Kafka,
  options: SqlOptions,
  hasChanges: boolean,
  onProblem: (message: string) => void,
): Promise<Session | ServerSession> {
  const environment = {
    kafka,
    registry: await registryOf(options, kafka),
    isRegistryConfigured: (await resolveNamedRegistry(options)) !== undefined,
    unmask: options.unmask === true,
    onMask: createMaskNotifier(),
    onProblem,
  }
  const server = await findSqlServer(kafka, options, hasChanges)
  return server === null ? new Session(environment) : new ServerSession(server, environment)
}

async function runEach(
  session: Session | ServerSession,
  statements: readonly Statement[],
  options: SqlOptions,
  signal: AbortSignal,
): Promise<void> {
  for (const [index, statement] of statements.entries()) {
    if (signal.aborted) break
    const outcome = await session.execute(statement, { exit: options.exit === true }).catch((error: unknown) => {
      throw error instanceof SqlError && statements.length > 1
        ? new SqlError(`statement ${index + 1}: ${error.message}`)
        : error
    })
    if (!signal.aborted) await printOutcome(statement, outcome, options, signal)
  }
}

async function runRepl(kafka: Kafka, options: SqlOptions, signal: AbortSignal): Promise<void> {
  let problems = 0
  const onProblem = (message: string): void => {
    if (++problems <= MAX_PRINTED_PROBLEMS) printNote(escapeControls(message))
  }
  await using session = await openSession(kafka, options, true, onProblem)
  printNote(
    session instanceof Session
      ? 'There is no SQL server, so declarations and persistent queries end with this prompt.'
      : `Declarations and persistent queries are sent to ${session.client.url}.`,
  )
  const catalog = async (): Promise<Catalog> => (session instanceof Session ? session.catalog : await session.catalog())
  const variables = new Map<string, string>()
  await prompt({
    signal,
    names: createCompletionSource(catalog, { kafka, registry: await registryOf(options, kafka), onProblem: () => {} }),
    run: async (script, interrupted, ask) => {
      const statements = parseScript(script, variables)
      const loss = options.yes === true ? null : describeDataLoss(statements)
      if (loss !== null && !(await ask(loss))) return printNote('canceled: nothing was changed')
      problems = 0
      const running = withTopicSuggestions(kafka, () => runEach(session, statements, options, interrupted))
      // On interrupt, a query stops and draws its last frame. A wait for persistent queries is abandoned.
      await Promise.race([
        running,
        once(interrupted, 'abort').then(() => settledWithin(kafka.engine.world.clock, 1000, running)),
      ])
    },
  })
}

async function execute(
  kafka: Kafka,
  statements: readonly Statement[],
  options: SqlOptions,
  interrupted: AbortSignal,
): Promise<void> {
  const exit = options.exit === true
  let problems = 0
  const onProblem = (message: string): void => {
    if (++problems <= MAX_PRINTED_PROBLEMS) printNote(escapeControls(message))
  }
  const hasChanges = statements.some(({ type }) => /^(?:create|insert|drop|pause|resume|terminate)/.test(type))
  await using session = await openSession(kafka, options, hasChanges, onProblem)
  const signal = AbortSignal.any([interrupted, session.failed])
  // This also ends a wait for the persistent queries.
  signal.addEventListener('abort', () => void session.close())
  await runEach(session, statements, options, signal)
  const topics = [
    ...new Set(Array.from(session instanceof Session ? session.running.values() : [], ({ query }) => query.sink.topic)),
  ]
  const last = statements.at(-1)!
  if (session instanceof Session && options.server !== false && last.type === 'create' && last.select === null) {
    printNote(
      `There is no SQL server, so ${last.name.text} ends with this command. \`ottla sql server\` keeps declarations`,
    )
  }
  if (exit) {
    await session.caughtUp()
  } else if (topics.length > 0 && !signal.aborted) {
    const names = `${topics.join(' and ')} ${topics.length === 1 ? 'gets' : 'get'}`
    printNote(
      `${names} new rows until Ctrl-C. Later, the same command resumes. To see them: \`ottla consume ${topics[0]}\``,
    )
    await once(signal, 'abort')
  }
  if (problems > MAX_PRINTED_PROBLEMS) printNote(`${problems} such problems occurred in total`)
  session.failed.throwIfAborted()
}

async function printOutcome(
  statement: Statement,
  outcome: ServerOutcome,
  options: SqlOptions,
  signal: AbortSignal,
): Promise<void> {
  if (outcome.type === 'query') {
    await printQueryResults(outcome.query, options, signal)
  } else if (outcome.type === 'entities') {
    for (const entity of outcome.entities) await printEntity(entity, options)
  } else if (outcome.type === 'inspection') {
    const { inspection } = outcome
    const rows = rowsOf(inspection)
    if (inspection.type === 'function') return await printUntruncated(rows, options)
    const isDeclared = inspection.type === 'streams' || inspection.type === 'tables'
    if (rows.length === 0 && inspection.type !== 'plan' && inspection.type !== 'source') {
      printNote(
        `there are no ${inspection.type}${isDeclared ? '. A query can also read each topic of `show topics`' : ''}`,
      )
    }
    await rowWriter(formatOf(options))(rows)
    if (inspection.type === 'plan') await printPlan(inspection, options)
  } else if (statement.type === 'drop') {
    printNote(`dropped ${statement.name.text}`)
  }
}

async function printEntity(entity: Entity, options: SqlOptions): Promise<void> {
  if (entity['@type'] === 'warning_entity') return printNote(escapeControls(entity.message))
  if (entity['@type'] === 'currentStatus') {
    for (const { message } of entity.warnings) printNote(`warning: ${escapeControls(message)}`)
    const { message, queryId } = entity.commandStatus
    return printNote(
      escapeControls(
        queryId === null ? message : `${queryId} runs on the SQL server. \`terminate ${queryId}\` ends it`,
      ),
    )
  }
  const { rows = [] } = entity
  if (entity['@type'] === 'describe_function') return await printUntruncated(rows as JsonObject[], options)
  if (rows.length === 0 && !entity['@type'].endsWith('Description')) printNote('there are none')
  await rowWriter(formatOf(options))(rows as JsonObject[])
  if (entity['@type'] === 'queryDescription') await printPlan(entity.queryDescription, options)
}

async function printUntruncated(rows: readonly JsonObject[], options: SqlOptions): Promise<void> {
  const format = formatOf(options)
  await (format === 'table' ? writeOut(Buffer.from(new RowPrinter(Infinity).lines(rows))) : rowWriter(format)(rows))
}

async function printPlan(
  { executionPlan, topology }: Readonly<Record<'executionPlan' | 'topology', string>>,
  options: SqlOptions,
): Promise<void> {
  await (isHumanReadable(options)
    ? writeOut(Buffer.from(`\n${executionPlan}\n\n${topology}`))
    : rowWriter(formatOf(options))([{ executionPlan, topology }]))
}

/** Returns a callback that prints the masking notice once per topic. */
function createMaskNotifier(): (topic: string, mask: Mask) => void {
  const noted = new Set<string>()
  return (topic, { fields }) => {
    if (noted.has(topic)) return
    noted.add(topic)
    const names = fields.length === 0 ? '' : ` (${escapeControls(fields.join(', '))})`
    printNote(`The tagged fields of ${topic}${names} are masked in this query. To see their values, add --unmask`)
  }
}

function formatOf({ output }: SqlOptions): RowFormat {
  return output ?? (process.stdout.isTTY ? 'table' : 'jsonl')
}

function isHumanReadable(options: SqlOptions): boolean {
  return formatOf(options) === 'table'
}

async function printQueryResults(query: Query, options: SqlOptions, signal: AbortSignal): Promise<void> {
  const exit = query.ends
  const isTable = isHumanReadable(options)
  if (query.table !== null && isTable && process.stdout.isTTY && !exit) {
    const view = new LiveTable(query)
    try {
      await query.run(view, signal)
    } finally {
      await view.end()
    }
    return
  }
  if (query.table !== null && !exit && query.select.limit !== null) {
    throw new CliError(
      'the top rows can change with each record, so they cannot be printed as lines. Add -e for the current rows',
      {
        exitCode: 2,
      },
    )
  }
  const columns = query.columns.map(({ name }) => name)
  if (query.kind === 'table' && (!exit || query.table === null)) columns.push('_deleted')
  const { add, caughtUp } = changelogView(rowWriter(formatOf(options), columns), query)
  const view: View = {
    add,
    caughtUp: async (progress) => {
      await caughtUp(progress)
      if (progress.rows === 0) {
        printNote(describeEmptyResult(progress) + (exit ? '' : '. Waiting for new ones, until Ctrl-C.'))
      }
    },
  }
  await query.run(view, signal)
}

async function readScript(given: string | undefined, options: SqlOptions): Promise<string> {
  const { file } = options
  if (given !== undefined && file !== undefined) {
    throw new CliError('specify either statements or --file, but not both', { exitCode: 2 })
  }
  if (given !== undefined) return given
  if (file === undefined && process.stdin.isTTY) {
    throw new CliError('no query specified. Example: ottla sql "select * from orders"', { exitCode: 2 })
  }
  return await readText(file ?? '-', textOptionsOf(options))
}
