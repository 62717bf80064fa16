/** `ottla sql`: runs statements, and prints the results of queries with their changes. */

import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import type { Kafka } from '@ottla/client'
import { CliError, StopWish } from '@ottla/host/process'
import type { Mask } from '@ottla/schema'
import { type Outcome, parseScript, type Query, rowsOf, Session, SqlError, type Statement, type View } from '@ottla/sql'
import { type Command, Option } from 'commander'
import { type ClusterOptions, withCluster, withKafka } from '../client/cluster.ts'
import { confirm } from '../client/confirm.ts'
import { escaped, note } from '../client/print.ts'
import { writeOut } from '../client/read-range.ts'
import { type RegistryOption, registryOf, withRegistry } from '../client/registry-options.ts'
import { suggestingTopics } from '../client/suggest.ts'
import { LiveTable } from '../sql/live-table.ts'
import { changes, nothingFound, rowWriter } from '../sql/views.ts'

interface SqlOptions extends ClusterOptions, RegistryOption {
  readonly exit?: boolean
  readonly file?: string
  readonly unmask?: boolean
  readonly yes?: boolean
  readonly output?: 'table' | 'jsonl'
}

const PATIENCE_MS = 60_000

/** After so many skipped records and failed expressions, only their number is shown. */
const MAX_PROBLEMS = 20

const EXAMPLES = `
Examples:
  ottla sql "show topics"
  ottla sql "select * from orders where total > 100 emit changes"
  ottla sql "select region, count(*), sum(total) from orders group by region emit changes"
  ottla sql "select sum(total) from orders window tumbling (1 minute)"
  ottla sql "select _time, customer.name from orders from 1 hour ago"
  ottla sql "create table sales as select region, sum(total) from orders group by region"
  ottla sql -f statements.sql`

export function sql(command: Command): void {
  const described = command
    .description('queries topics with SQL, and shows how the results change')
    .argument('[statements]')
  withRegistry(withCluster(described))
    .option('-f, --file <path>', 'read the statements from a file')
    .option('-e, --exit', 'end each query after the last existing record')
    .addOption(
      new Option('-o, --output <format>', 'default: table in a terminal, otherwise jsonl').choices(['table', 'jsonl']),
    )
    .option('--unmask', 'show tagged fields. It needs ALTER_CONFIGS for the topic name _unmask.TOPIC')
    .option('-y, --yes', 'do not ask before `drop ... delete topic`')
    .addHelpText('after', EXAMPLES)
    .action(run)
}

async function run(given: string | undefined, options: SqlOptions): Promise<void> {
  const statements = parseScript(await scriptOf(given, options))
  if (statements.length === 0) throw new CliError('there is no statement', { exitCode: 2 })
  const deleted = statements.flatMap((one) => (one.type === 'drop' && one.deletesTopic ? one.name.text : []))
  if (deleted.length > 0)
    await confirm(`this deletes the topic of ${deleted.join(' and ')} with all its records`, options.yes)
  using stop = new StopWish()
  const interrupted = new AbortController()
  void stop.wanted.then(() => interrupted.abort())
  // A query runs for long, so it waits longer for a broker than other commands.
  const isLong = statements.some(
    (one) => (one.type === 'create' && one.select !== null) || one.type === 'insert select',
  )
  await withKafka(
    options,
    (kafka) => suggestingTopics(kafka, () => execute(kafka, statements, options, interrupted.signal)),
    isLong ? { callTimeoutMs: PATIENCE_MS } : {},
  )
}

async function execute(
  kafka: Kafka,
  statements: readonly Statement[],
  options: SqlOptions,
  interrupted: AbortSignal,
): Promise<void> {
  const exit = options.exit === true
  let problems = 0
  const onProblem = (message: string): void => void (++problems <= MAX_PROBLEMS && note(escaped(message)))
  await using session = new Session({
    kafka,
    registry: registryOf(options),
    unmask: options.unmask === true,
    onMask: maskNotes(),
    onProblem,
  })
  const signal = AbortSignal.any([interrupted, session.failed])
  // This also ends a wait for the persistent queries.
  signal.addEventListener('abort', () => void session.close())
  for (const [at, statement] of statements.entries()) {
    if (signal.aborted) break
    const outcome = await session.execute(statement, { exit }).catch((error: unknown) => {
      throw error instanceof SqlError && statements.length > 1
        ? new SqlError(`statement ${at + 1}: ${error.message}`)
        : error
    })
    await print(statement, outcome, options, signal)
  }
  const topics = [...new Set(Array.from(session.running.values(), ({ query }) => query.sink.topic))]
  if (exit) await session.caughtUp()
  else if (topics.length > 0 && !signal.aborted) {
    const names = `${topics.join(' and ')} ${topics.length === 1 ? 'gets' : 'get'}`
    note(`${names} new rows until Ctrl-C. Later, the same command goes on. To see them: \`ottla consume ${topics[0]}\``)
    await once(signal, 'abort')
  }
  if (problems > MAX_PROBLEMS) note(`There were ${problems} such problems`)
  session.failed.throwIfAborted()
}

async function print(statement: Statement, outcome: Outcome, options: SqlOptions, signal: AbortSignal): Promise<void> {
  if (outcome.type === 'query') await show(outcome.query, options, signal)
  else if (outcome.type === 'answer') {
    const { answer } = outcome
    const rows = rowsOf(answer)
    const isDeclared = answer.type === 'streams' || answer.type === 'tables'
    if (rows.length === 0 && answer.type !== 'plan' && answer.type !== 'source')
      note(`there are no ${answer.type}${isDeclared ? '. A query can also read each topic of `show topics`' : ''}`)
    await rowWriter(isForPeople(options))(rows)
    if (answer.type !== 'plan') return
    const { topology } = answer
    await (isForPeople(options) ? writeOut(Buffer.from(`\n${topology}`)) : rowWriter(false)([{ topology }]))
  } else if (statement.type === 'drop') note(`dropped ${statement.name.text}`)
}

/** One note for each topic. */
function maskNotes(): (topic: string, mask: Mask) => void {
  const noted = new Set<string>()
  return (topic, { fields }) => {
    if (noted.has(topic)) return
    noted.add(topic)
    const names = fields.length === 0 ? '' : ` (${escaped(fields.join(', '))})`
    note(`The query sees only masks in the tagged fields of ${topic}${names}. For their values, add --unmask`)
  }
}

function isForPeople({ output }: SqlOptions): boolean {
  return (output ?? (process.stdout.isTTY ? 'table' : 'jsonl')) === 'table'
}

async function show(query: Query, options: SqlOptions, signal: AbortSignal): Promise<void> {
  const exit = query.ends
  const isTable = isForPeople(options)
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
      'the first rows can change with each record, so lines cannot show them. Add -e for the rows of now',
      {
        exitCode: 2,
      },
    )
  }
  const { add, caughtUp } = changes(rowWriter(isTable), query)
  const view: View = {
    add,
    caughtUp: async (progress) => {
      await caughtUp(progress)
      if (progress.rows === 0) note(nothingFound(progress) + (exit ? '' : '. Waiting for new ones, until Ctrl-C.'))
    },
  }
  await query.run(view, signal)
}

async function scriptOf(given: string | undefined, { file }: SqlOptions): Promise<string> {
  if (given !== undefined && file !== undefined) throw new CliError('give either statements or --file', { exitCode: 2 })
  if (given !== undefined) return given
  if (file !== undefined) {
    return await readFile(file, 'utf8').catch((error: unknown) => {
      throw new CliError(`cannot read ${file}: ${(error as Error).message}`)
    })
  }
  if (process.stdin.isTTY)
    throw new CliError(`write a query, for example: ottla sql "select * from orders"`, { exitCode: 2 })
  const parts: Buffer[] = []
  for await (const part of process.stdin) parts.push(part as Buffer)
  return Buffer.concat(parts).toString()
}
