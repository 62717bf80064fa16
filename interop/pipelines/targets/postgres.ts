// Copies each table into an existing PostgreSQL table.
import { type Database, readTable, startDatabaseServer } from '../databases.ts'
import { compareRows } from '../rows.ts'
import { createTable, type Table } from '../tables.ts'
import { alterTable } from '../workload.ts'
import type { Pipeline, Target } from './target.ts'

export async function startPostgresTarget(): Promise<Target> {
  const server = await startDatabaseServer('postgres')
  return {
    build: async ({ platform, source, tables, topics, id, resources }) => {
      const copy = resources.use(await server.createDatabase(id))
      for (const table of tables) {
        // The copy computes nothing itself. It keeps the defaults, which must not replace NULLs.
        const columns = table.columns.map(({ name, type, hasDefault = false }) => ({
          name,
          type,
          hasDefault,
          isRequired: table.key.includes(name),
        }))
        await copy.execute(createTable('postgres', { ...table, columns, isPartitioned: false }))
      }
      await platform.cli(
        'connect',
        'create',
        copy.url,
        '--topics',
        topics.join(),
        '--tables',
        tables.map(({ name }) => name).join(),
        // Older records may have columns that the source has dropped since.
        '--omit-fields',
      )
      return tables.map((table) => copyPipeline(source, copy, table))
    },
    stop: () => server.stop(),
  }
}

function copyPipeline(source: Database, copy: Database, table: Table): Pipeline {
  return {
    name: table.name,
    // A new column gets no default here, so the values of existing rows must come through the pipeline.
    beforeMigration: async (migrated, { kind, column: { name, type } }) => {
      if (migrated !== table || kind === 'drop') return
      await copy.execute(alterTable('postgres', table.name, { kind, column: { name, type } }))
    },
    dropConnections: () => copy.dropConnections(),
    difference: async () =>
      compareRows(table.columns, table.key, await readTable(source, table), await readTable(copy, table)),
  }
}
