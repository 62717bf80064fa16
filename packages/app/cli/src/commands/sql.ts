/** `ottla sql`: prints the results of a query, and their changes. */

import type { Kafka } from '@ottla/client'
import { CliError, StopWish } from '@ottla/host/process'
import type { Mask } from '@ottla/schema'
import { parse, Query, runCreate, runDrop, type Statement, type View } from '@ottla/sql'
import { type Command, Option } from 'commander'
import { type ClusterOptions, withCluster, withKafka } from '../client/cluster.ts'
import { confirm } from '../client/confirm.ts'
import { escaped, note } from '../client/print.ts'
import { type RegistryOption, registryOf, withRegistry } from '../client/registry-options.ts'
import { suggestingTopics } from '../client/suggest.ts'
import { LiveTable } from '../sql/live-table.ts'
import { changes, nothingFound, rowWriter } from '../sql/views.ts'

interface SqlOptions extends ClusterOptions, RegistryOption {
  readonly exit?: boolean
  readonly unmask?: boolean
  readonly yes?: boolean
  readonly output?: 'table' | 'jsonl'
}

const PATIENCE_MS = 60_000

const EXAMPLES = `
Examples:
  ottla sql "show tables"
  ottla sql "select * from orders where total > 100"
  ottla sql "select region, count(*), sum(total) from orders group by region"
  ottla sql "select sum(total) from orders window tumbling (1 minute)"
  ottla sql "select _time, customer.name from orders from 1 hour ago" -e
  ottla sql "create table sales as select region, sum(total) from orders group by region"
  ottla sql < query.sql`

export function sql(command: Command): void {
  const described = command.description('queries topics with SQL, and shows how the results change').argument('[query]')
  withRegistry(withCluster(described))
    .option('-e, --exit', 'end after the last existing record')
    .addOption(
      new Option('-o, --output <format>', 'default: table in a terminal, otherwise jsonl').choices(['table', 'jsonl']),
    )
    .option('--unmask', 'show tagged fields. It needs ALTER_CONFIGS for the topic name _unmask.TOPIC')
    .option('-y, --yes', 'do not ask before `drop`')
    .addHelpText('after', EXAMPLES)
    .action(run)
}

async function run(given: string | undefined, options: SqlOptions): Promise<void> {
  const text = given ?? (await typedQuery())
  const statement = parse(text)
  if (statement.type === 'drop')
    await confirm(`this deletes the topic ${statement.name} with all its records`, options.yes)
  using stop = new StopWish()
  const interrupted = new AbortController()
  void stop.wanted.then(() => interrupted.abort())
  // A query runs for long, so it waits longer for a broker than other commands.
  const more = statement.type === 'create' ? { callTimeoutMs: PATIENCE_MS } : {}
  await withKafka(
    options,
    (kafka) => suggestingTopics(kafka, () => execute(kafka, text, statement, options, interrupted.signal)),
    more,
  )
}

async function execute(
  kafka: Kafka,
  text: string,
  statement: Statement,
  options: SqlOptions,
  signal: AbortSignal,
): Promise<void> {
  const registry = registryOf(options)
  const unmask = options.unmask === true
  if (statement.type === 'select') {
    await show(
      await Query.open(kafka, text, statement.select, registry, {
        exit: options.exit === true,
        unmask,
        onMask: maskNotes(),
      }),
      options,
      signal,
    )
  } else if (statement.type === 'show') {
    const topics = (await kafka.admin().topics.list()).filter(({ name }) => !name.startsWith('_'))
    if (topics.length === 0) note('there are no topics')
    await rowWriter(isForPeople(options))(
      topics.map(({ name, partitions }) => ({ name, partitions: partitions.length })),
    )
  } else if (statement.type === 'drop') {
    await runDrop(kafka, statement.name)
    note(`deleted ${statement.name}`)
  } else {
    const { name } = statement
    const onStart = (): void =>
      note(
        `${name} gets new rows until Ctrl-C. Later, the same command goes on. To see them: \`ottla consume ${name}\``,
      )
    await runCreate(kafka, text, statement, { registry, signal, onStart, unmask })
  }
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
  const exit = options.exit === true
  const isTable = isForPeople(options)
  if (query.table !== null && isTable && process.stdout.isTTY && !exit) {
    const view = new LiveTable(query)
    try {
      await query.run(view, { exit, signal })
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
  await query.run(view, { exit, signal })
}

async function typedQuery(): Promise<string> {
  if (process.stdin.isTTY)
    throw new CliError(`write a query, for example: ottla sql "select * from orders"`, { exitCode: 2 })
  const parts: Buffer[] = []
  for await (const part of process.stdin) parts.push(part as Buffer)
  return Buffer.concat(parts).toString()
}
