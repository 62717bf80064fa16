/**
 * Reads tables again and again, and sends new rows. The settings and the stored offsets are those of Confluent's JDBC
 * source.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { type Connector, type SourceRecord, sourceConnector } from '../../connector.ts'
import type { Schema } from '../../data/schema.ts'
import { type Database, openDatabase, type Page } from './database.ts'
import { waitAfter } from './retry.ts'
import { problemsOfSource, type SourceConfig, sourceConfig } from './source-config.ts'
import { Position } from './source-position.ts'

/** A table or a query, and where its records go. */
interface Part {
  readonly from: string
  readonly topic: string
  readonly source: Readonly<Record<string, string>>
  readonly schemaName: string | null
}

export const jdbcSource: Connector = sourceConnector({
  class: 'io.confluent.connect.jdbc.JdbcSourceConnector',
  aliases: ['io.aiven.connect.jdbc.JdbcSourceConnector'],
  version: '1.0.0',
  config: sourceConfig,
  validate: problemsOfSource,
  taskConfigs: ({ 'table.whitelist': tables }, maxTasks) => {
    const groups: string[][] = Array.from({ length: Math.max(1, Math.min(maxTasks, tables.length)) }, () => [])
    for (const [at, table] of tables.entries()) groups[at % groups.length]!.push(table)
    return groups.map((group) => ({ 'table.whitelist': group.join(',') }))
  },
  async *read(context) {
    const { config, signal, offsetOf } = context
    const database = await openDatabase(config)
    try {
      const parts = partsOf(database, config)
      const positions = new Map(parts.map((part) => [part, new Position(config, offsetOf(part.source))]))
      for (let left = config['max.retries']; !signal.aborted; ) {
        try {
          for (const [part, position] of positions) {
            for await (const page of database.pages(position.select(part.from), config['batch.max.rows'])) {
              yield recordsOf(part, page, position)
            }
            position.end()
          }
          left = config['max.retries']
          context.reportRetry(null)
        } catch (error) {
          await waitAfter(error, database, context, left--)
          continue
        }
        await pause(config['poll.interval.ms'], undefined, { signal }).catch(() => {})
      }
    } finally {
      await database.close()
    }
  },
})

function partsOf(database: Database, config: SourceConfig): readonly Part[] {
  const { 'topic.prefix': prefix, query } = config
  if (query !== '') return [{ from: `(${query}) AS query`, topic: prefix, source: { query }, schemaName: null }]
  return config['table.whitelist'].map((table) => {
    const name = table.slice(table.lastIndexOf('.') + 1)
    const source = { protocol: '1', table: database.fullName(table) }
    return { from: database.table(table), topic: prefix + name, source, schemaName: name }
  })
}

function recordsOf({ topic, source, schemaName }: Part, { columns, rows }: Page, position: Position): SourceRecord[] {
  const fields = columns.map(({ name, schema }) => ({ name, schema }))
  const valueSchema: Schema = { type: 'struct', fields, ...(schemaName === null ? {} : { name: schemaName }) }
  return rows.map((row) => {
    const value = Object.fromEntries(
      columns.map(({ name, read }, at) => [name, row[at] === null ? null : read(row[at])]),
    )
    return { topic, value, valueSchema, source, offset: position.after(columns, row) }
  })
}
