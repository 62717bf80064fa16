/** Polls tables for new rows, compatible with the settings and offsets of Confluent's JDBC source. */

import { backoffMs } from '@ottla/base'
import { type Connector, type SourceContext, sourceConnector } from '../../connector.ts'
import { pause } from '../../timers.ts'
import { type Database, openDatabase, retriesFor } from './database.ts'
import { IdReuseError } from './id-reuse.ts'
import { otherSourceSettings } from './other-settings.ts'
import { queryOf, sourceConfig, validateSourceConfig } from './source-config.ts'
import { namesOf, selectTables } from './source-tables.ts'
import { TableQuerier } from './table-querier.ts'

/** The task status is a single record. */
const MAX_WARNINGS = 100
const INITIAL_BACKOFF_MS = 10
const MAX_BACKOFF_MS = 1000
/** A wait appears in the status after a few seconds. */
const QUIET_TRIES = 10

export const jdbcSource: Connector = sourceConnector({
  class: 'io.confluent.connect.jdbc.JdbcSourceConnector',
  aliases: ['io.aiven.connect.jdbc.JdbcSourceConnector'],
  version: '1.0.0',
  config: sourceConfig,
  otherSettings: otherSourceSettings,
  validate: validateSourceConfig,
  taskConfigs: ({ 'table.whitelist': tables }, maxTasks) => {
    const groups: string[][] = Array.from({ length: Math.max(1, Math.min(maxTasks, tables.length)) }, () => [])
    for (const [index, table] of tables.entries()) groups[index % groups.length]!.push(table)
    return groups.map((group) => ({ 'table.whitelist': group.join(',') }))
  },
  async *read(context) {
    const { config, signal } = context
    const database = await openDatabase(config)
    const monitor = new TableMonitor(context, database)
    const retries = retriesFor(database, config, context)
    let isNewConnection = true
    try {
      while (!signal.aborted) {
        try {
          const current = await monitor.current()
          const horizons = []
          for (const querier of current) horizons.push(await querier.horizon())
          if (horizons.some((horizon) => horizon !== null)) await awaitOpenTransactions(database, context)
          if (signal.aborted) return
          for (const [index, querier] of current.entries()) yield* querier.read(horizons[index]!, isNewConnection)
          isNewConnection = false
          retries.reset()
          const warnings = current.flatMap(({ warning }) => warning ?? []).slice(0, MAX_WARNINGS)
          context.reportRetry(
            current.length === 0 ? "no table matches the connector's settings" : warnings.join('\n') || null,
          )
        } catch (error) {
          if (error instanceof IdReuseError) throw error
          isNewConnection = true
          if (database.failure(error) !== 'permanent' || !(await monitor.wasTableDropped())) {
            await retries.backOff(error)
          }
          continue
        }
        await pause(config['poll.interval.ms'], signal)
      }
    } finally {
      await database.close()
    }
  },
})

/** Ids and times are assigned before a commit, so a row can appear below those that have already been read. */
async function awaitOpenTransactions(
  database: Database,
  { config, signal, reportRetry }: SourceContext<typeof sourceConfig>,
): Promise<void> {
  if (config.mode === 'bulk' || !config['ottla.await.transactions']) return
  const list = async (): Promise<readonly string[]> =>
    (await database.openTransactions?.(config.mode.includes('timestamp'))) ?? []
  let open = await list()
  for (let tries = 0; open.length > 0 && !signal.aborted; tries++) {
    if (tries >= QUIET_TRIES) reportRetry(`new rows wait for the open transaction of ${open[0]} in the database`)
    await pause(backoffMs(tries, INITIAL_BACKOFF_MS, MAX_BACKOFF_MS), signal)
    const current = new Set(await list())
    open = open.filter((id) => current.has(id))
  }
}

class TableMonitor {
  readonly #context: SourceContext<typeof sourceConfig>
  readonly #database: Database
  /** Retained so that a table that reappears resumes from its position. */
  readonly #queriers = new Map<string, TableQuerier>()
  #current: readonly TableQuerier[] = []
  #nextRefreshMs = 0

  constructor(context: SourceContext<typeof sourceConfig>, database: Database) {
    this.#context = context
    this.#database = database
  }

  async current(): Promise<readonly TableQuerier[]> {
    const { config } = this.#context
    if (this.#current.length > 0 && Date.now() < this.#nextRefreshMs) return this.#current
    const tables = queryOf(config) === '' ? selectTables(config, await this.#database.tables()) : [null]
    this.#nextRefreshMs = Date.now() + config['table.poll.interval.ms']
    this.#current = tables.map((table) => {
      const name = table === null ? '' : namesOf(table)[0]!
      if (!this.#queriers.has(name)) this.#queriers.set(name, new TableQuerier(this.#context, this.#database, table))
      return this.#queriers.get(name)!
    })
    return this.#current
  }

  /** A table dropped since the last refresh is not an error, unless table.whitelist names it. */
  async wasTableDropped(): Promise<boolean> {
    const before = this.#current
    this.#nextRefreshMs = 0
    const now = await this.current().catch(() => before)
    return before.some((querier) => !now.includes(querier))
  }
}
