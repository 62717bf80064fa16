/** Polls tables for new rows, compatible with the settings and offsets of Confluent's JDBC source. */

import { type Connector, type SourceContext, sourceConnector } from '../../connector.ts'
import { pause } from '../../timers.ts'
import { type Database, openDatabase } from './database.ts'
import { otherSourceSettings } from './other-settings.ts'
import { waitAfter } from './retry.ts'
import { problemsOfSource, queryOf, sourceConfig } from './source-config.ts'
import { Part } from './source-part.ts'
import { chosenTables, namesOf } from './source-tables.ts'

export const jdbcSource: Connector = sourceConnector({
  class: 'io.confluent.connect.jdbc.JdbcSourceConnector',
  aliases: ['io.aiven.connect.jdbc.JdbcSourceConnector'],
  version: '1.0.0',
  config: sourceConfig,
  otherSettings: otherSourceSettings,
  validate: problemsOfSource,
  taskConfigs: ({ 'table.whitelist': tables }, maxTasks) => {
    const groups: string[][] = Array.from({ length: Math.max(1, Math.min(maxTasks, tables.length)) }, () => [])
    for (const [at, table] of tables.entries()) groups[at % groups.length]!.push(table)
    return groups.map((group) => ({ 'table.whitelist': group.join(',') }))
  },
  async *read(context) {
    const { config, signal } = context
    const database = await openDatabase(config)
    const parts = new Parts(context, database)
    try {
      for (let left = config['max.retries']; !signal.aborted; ) {
        try {
          const current = await parts.current()
          for (const part of current) yield* part.read()
          left = config['max.retries']
          context.reportRetry(current.length === 0 ? 'the settings match no table' : null)
        } catch (error) {
          if (database.failure(error) !== 'lasting' || !(await parts.hasLostOne()))
            await waitAfter(error, database, context, left--)
          continue
        }
        await pause(config['poll.interval.ms'], signal)
      }
    } finally {
      await database.close()
    }
  },
})

class Parts {
  readonly #context: SourceContext<typeof sourceConfig>
  readonly #database: Database
  /** Retained so that a table that reappears resumes from its position. */
  readonly #known = new Map<string, Part>()
  #current: readonly Part[] = []
  #nextLookMs = 0

  constructor(context: SourceContext<typeof sourceConfig>, database: Database) {
    this.#context = context
    this.#database = database
  }

  async current(): Promise<readonly Part[]> {
    const { config } = this.#context
    if (this.#current.length > 0 && Date.now() < this.#nextLookMs) return this.#current
    const tables = queryOf(config) === '' ? chosenTables(config, await this.#database.tables()) : [null]
    this.#nextLookMs = Date.now() + config['table.poll.interval.ms']
    this.#current = tables.map((table) => {
      const name = table === null ? '' : namesOf(table)[0]!
      if (!this.#known.has(name)) this.#known.set(name, new Part(this.#context, this.#database, table))
      return this.#known.get(name)!
    })
    return this.#current
  }

  /** A table dropped since the last refresh is not an error, unless table.whitelist names it. */
  async hasLostOne(): Promise<boolean> {
    const before = this.#current
    this.#nextLookMs = 0
    const now = await this.current().catch(() => before)
    return before.some((part) => !now.includes(part))
  }
}
