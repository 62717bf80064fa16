// Copies each table into a database of the source's kind. The sink creates the tables, and migrates them itself.
import type { Dialect } from '../column-types.ts'
import { type DatabaseServer, readTable, startDatabaseServer } from '../databases.ts'
import { compareRows } from '../rows.ts'
import type { Target } from './target.ts'

export async function startNewTablesTarget(): Promise<Target> {
  const servers: Partial<Record<Dialect, DatabaseServer>> = {}
  return {
    build: async ({ platform, source, tables, topics, id, resources }) => {
      servers[source.dialect] ??= await startDatabaseServer(source.dialect)
      const copy = resources.use(await servers[source.dialect]!.createDatabase(id))
      const names = tables.map(({ name }) => name)
      await platform.cli('connect', 'create', copy.url, '--topics', topics.join(), '--tables', names.join())
      return tables.map((table) => ({
        name: table.name,
        dropConnections: () => copy.dropConnections(),
        difference: async () => {
          // A table or column appears with the first record that has it. Until then, the source must have no values.
          const present = await copy.query(
            `SELECT column_name, data_type FROM information_schema.columns WHERE table_schema IN ('public', '${id}') AND table_name = '${table.name}'`,
          )
          const columns = table.columns.filter(({ name }) => present.some(([column]) => column === name))
          const untyped = columns.find(
            ({ name, type }) =>
              type.kind !== 'text' &&
              type.kind !== 'json' &&
              present.some(([column, dataType]) => column === name && /text|char/.test(dataType!)),
          )
          if (untyped !== undefined) return `${untyped.name} (${untyped.type.kind}) is stored as text`
          const stored = columns.length === 0 ? [] : await readTable(copy, { ...table, columns })
          const rows = stored.map((row) => table.columns.map((column) => row[columns.indexOf(column)] ?? null))
          return compareRows(table.columns, table.key, await readTable(source, table), rows)
        },
      }))
    },
    stop: async () => {
      for (const server of Object.values(servers)) await server.stop()
    },
  }
}
