// Runs generated queries on a SQL server, and copies their results to PostgreSQL.
import { SqlClient } from '@ottla/sql/client'
import { until } from '../../harness/process.ts'
import { type Database, readTable, startDatabaseServer } from '../databases.ts'
import { compareRows } from '../rows.ts'
import { createTable, DROPPABLE_COLUMNS, pick, quote, type Table } from '../tables.ts'
import { copyQuery, generateQueries, type Names, type Query } from './sql-queries.ts'
import type { BuildContext, Pipeline, Target } from './target.ts'

const DATABASE_NAMES: Names = { table: ({ name }) => quote(name), column: quote }

export async function startSqlTarget(): Promise<Target> {
  const server = await startDatabaseServer('postgres')
  return {
    build: async (context) => build(context, context.resources.use(await server.createDatabase(context.id))),
    stop: () => server.stop(),
  }
}

async function build(
  { platform, source, tables, topics, id, random }: BuildContext,
  copy: Database,
): Promise<Pipeline[]> {
  const client = new SqlClient({ url: await platform.service('OTTLA_SQL', ['sql', 'server'], '/healthcheck') })
  const namesOf = (prefix: string): Names => ({
    table: (table) => `${id}_${prefix}${tables.indexOf(table)}`,
    column: (name) => quote(name.replaceAll(' ', '_')),
  })
  const [declared, inferred] = [namesOf('declared'), namesOf('inferred')]
  const declare = (table: Table, names: Names, columns = ''): string =>
    `create or replace table ${names.table(table)} ${columns} with (kafka_topic = '${topics[tables.indexOf(table)]}', format = 'avro');`
  const create = (query: Query, names: Names): string =>
    `create or replace table ${id}_${query.result.name} as ${query.text(names)};`
  const queries = generateQueries(random, tables)
  // Its declaration is never replaced, so it omits the columns that a migration can widen.
  const copied = pick(random, tables)
  const copiedColumns = copied.columns.filter(
    ({ name, type }) => /^c(\d+|ategory)$/.test(name) && !DROPPABLE_COLUMNS.test(name) && type.wider === undefined,
  )
  const projection = copyQuery(copied, copiedColumns)
  for (const table of tables) await execute(client, declare(table, declared, queryColumns(table)))
  await execute(client, declare(copied, inferred) + create(projection, inferred))
  for (const query of queries) await execute(client, create(query, declared))

  const results = [projection, ...queries].map(({ result }) => result)
  await copyResults(results, copy, { platform, id })

  const difference = async (query: Query, copiedAs = query.result): Promise<string | null> => {
    const { result } = query
    const text = query.text(DATABASE_NAMES)
    const expected = await readTable(source, result, `(${text}) result`)
    const found = compareRows(result.columns, result.key, expected, await readTable(copy, copiedAs))
    return found && `${found} in ${text}`
  }
  return [
    {
      name: projection.result.name,
      difference: () => {
        const remaining = copiedColumns.filter((column) => copied.columns.includes(column))
        const { key, columns } = projection.result
        const compared = columns.filter(
          (_, index) => index < key.length || remaining.includes(copiedColumns[index - key.length]!),
        )
        return difference(copyQuery(copied, remaining), { ...projection.result, columns: compared })
      },
    },
    ...queries.map(
      (query): Pipeline => ({
        name: query.result.name,
        beforeMigration: async (table, { column }) => {
          if (!['ref', 'amount'].includes(column.name) || !query.text(declared).includes(`${declared.table(table)} `)) {
            return
          }
          await execute(client, declare(table, declared, queryColumns(table)) + create(query, declared))
        },
        difference: () => difference(query),
      }),
    ),
  ]
}

async function copyResults(
  results: readonly Table[],
  copy: Database,
  { platform, id }: Pick<BuildContext, 'platform' | 'id'>,
): Promise<void> {
  for (const result of results) {
    const columns = result.columns.map((column) => ({
      ...column,
      type: column.type.wider ?? column.type,
      isRequired: result.key.includes(column.name),
    }))
    await copy.execute(createTable('postgres', { ...result, columns }))
  }
  const resultTopics = results.map(({ name }) => `${id}_${name}`.toUpperCase())
  await platform.cli(
    'connect',
    'create',
    copy.url,
    '--topics',
    resultTopics.join(),
    '--tables',
    results.map(({ name }) => name).join(),
  )
}

function queryColumns({ columns }: Table): string {
  const used = columns.filter(({ name }) => ['category', 'ref', 'amount'].includes(name))
  return `(${used.map(({ name, type }) => `${name} ${type.postgres}`).join(', ')})`
}

/** Retries, because any process may be down, and the snapshot may not have registered its schemas yet. */
async function execute(client: SqlClient, statements: string): Promise<void> {
  let lastError = ''
  const attempt = () => client.execute(statements).catch((error: unknown) => void (lastError = String(error)))
  await until(statements, 120_000, attempt, () => lastError)
}
