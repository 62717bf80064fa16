/** Polls one table, or the custom query, of a JDBC source. */
import type { SourceContext, SourceProgress, SourceRecord } from '../../connector.ts'
import type { Schema } from '../../data/schema.ts'
import type { Fields } from '../../data/values.ts'
import { ConfigError } from '../../errors.ts'
import { parseEpochMicros } from '../debezium/times.ts'
import { type Column, type Database, type ListedTable, type Page, quoteIdentifier } from './database.ts'
import { IdReuseDetector } from './id-reuse.ts'
import { queryOf, type sourceConfig } from './source-config.ts'
import { type Horizon, type OffsetColumns, Position, selectId, toExactNumber } from './source-position.ts'
import { mappedColumns, namesOf } from './source-tables.ts'
import { mappedColumn } from './source-values.ts'
import { DatabaseZone } from './times.ts'

type Context = SourceContext<typeof sourceConfig>

export class TableQuerier {
  readonly #context: Context
  readonly #database: Database
  readonly #table: ListedTable | null
  readonly #fromClause: string
  readonly #source: Fields
  readonly #zone: DatabaseZone
  #position: Position | null = null
  #idReuse: IdReuseDetector | null = null
  #nextIdCheckMs = 0
  /** The condition for rows that polling cannot find. null if there are none, or the user has chosen to skip them. */
  #isUnordered: string | null = null
  #nextNullCheckMs = 0

  /** Without a table, polls the custom query. The offset is independent of the query text, so users can edit it. */
  constructor(context: Context, database: Database, table: ListedTable | null) {
    this.#context = context
    this.#database = database
    this.#table = table
    this.#zone = new DatabaseZone(context.config['db.timezone'])
    this.#source = table === null ? { query: 'query' } : { protocol: '1', table: namesOf(table)[0] }
    // The query may end with a comment.
    this.#fromClause =
      table === null
        ? `(${queryOf(context.config)}\n) AS query`
        : [table.schema, table.name].filter(Boolean).map(quoteIdentifier).join('.')
  }

  get warning(): string | null {
    return this.#idReuse?.warning ?? null
  }

  get #label(): string {
    return this.#table === null ? 'the query' : namesOf(this.#table)[0]!
  }

  /**
   * Where the next `read` ends, or null if there are no new rows. Only transactions that are already open can still add
   * rows below it.
   */
  async horizon(): Promise<Horizon | null> {
    const { config } = this.#context
    this.#position ??= await this.#start()
    if (config.mode.includes('timestamp')) return { now: await this.#now(), maxId: null }
    const sql = this.#database.openTransactions === undefined ? null : this.#position.selectLastId(this.#fromClause)
    if (sql === null) return { now: 0n, maxId: null }
    const maxId = await selectId(this.#database, sql)
    return maxId === null ? null : { now: 0n, maxId }
  }

  /** The rows that are new since the last call. Call `horizon` first. */
  async *read(
    horizon: Horizon | null,
    isNewConnection: boolean,
  ): AsyncIterable<readonly (SourceRecord | SourceProgress)[]> {
    const { config } = this.#context
    const position = this.#position!
    const { lastId } = position
    if (lastId !== null && (isNewConnection || Date.now() >= this.#nextIdCheckMs)) {
      const reusedId = (await this.#idReuse?.check(lastId, isNewConnection)) ?? null
      if (reusedId !== null) {
        // The gap disappears as the table grows, so a restarted task could not find it again.
        yield [
          { source: this.#source, offset: { incrementing: toExactNumber(lastId), reused_id: toExactNumber(reusedId) } },
        ]
        throw this.#idReuse!.errorFor(reusedId)
      }
      this.#nextIdCheckMs = Date.now() + config['table.poll.interval.ms']
    }
    if (horizon !== null) {
      const sql = `${position.select(this.#fromClause, horizon)} ${config['query.suffix']}`
      for await (const page of this.#database.pages(sql, config['batch.max.rows'])) yield this.#records(page, position)
      position.end()
    }
    if (this.#isUnordered !== null && Date.now() >= this.#nextNullCheckMs) {
      const rows = await this.#database.query(`SELECT 1 FROM ${this.#fromClause} WHERE ${this.#isUnordered} LIMIT 1`)
      if (rows.length > 0) {
        throw new ConfigError(
          `${this.#label} has rows with NULL in the incrementing or timestamp columns, which polling cannot find. Fill those columns, or set validate.non.null=false to skip such rows`,
        )
      }
      this.#nextNullCheckMs = Date.now() + config['table.poll.interval.ms']
    }
  }

  async #start(): Promise<Position> {
    const { config } = this.#context
    const columns = await this.#findOffsetColumns()
    // In the other modes, rows that are written after a restore have later timestamps, and are found.
    if (config.mode === 'incrementing') {
      this.#idReuse = new IdReuseDetector(this.#database, this.#label, this.#fromClause, columns.id!.name)
    }
    const offset = this.#storedOffset()
    const { reused_id: reusedId, incrementing = -Infinity } = (offset ?? {}) as Record<string, number | bigint>
    if (this.#idReuse !== null && reusedId !== undefined && reusedId <= incrementing) {
      throw this.#idReuse.errorFor(String(reusedId))
    }
    return new Position(config, columns, this.#zone, offset)
  }

  async #now(): Promise<bigint> {
    const [row] = await this.#database.query(`SELECT CONCAT(CURRENT_TIMESTAMP(6), '') AS now`)
    return parseEpochMicros(String(row!['now']))
  }

  /** Confluent's connector keys offsets by different table names, depending on its version and driver. */
  #storedOffset(): Fields | null {
    const [, withCatalog, alone] = this.#table === null ? [] : namesOf(this.#table)
    const others = alone === undefined ? [] : [{ protocol: '1', table: withCatalog }, { table: alone }]
    return [this.#source, ...others].map(this.#context.offsetOf).find((offset) => offset !== null) ?? null
  }

  async #findOffsetColumns(): Promise<OffsetColumns> {
    const { config, props } = this.#context
    if (config.mode === 'bulk') return { id: null, times: [] }
    const label = this.#label
    const declared = this.#table === null ? [] : await this.#database.columns(label)
    const columns = await this.#database.describe(`SELECT * FROM ${this.#fromClause} WHERE 1 = 0`)
    const named = (
      setting: 'incrementing.column.mapping' | 'timestamp.columns.mapping',
      defaultNames: readonly string[],
    ): Column[] =>
      (config[setting].length === 0 ? defaultNames : mappedColumns(setting, config[setting], this.#table!)).map(
        (name) => columnNamed(columns, name, label),
      )
    const counter = config['incrementing.column.name'] || declared.find(({ isCounter }) => isCounter)?.name
    const [id = null] = config.mode.includes('incrementing')
      ? named('incrementing.column.mapping', counter === undefined ? [] : [counter])
      : []
    if (id === null && config.mode.includes('incrementing')) {
      throw new ConfigError(`${label} has no auto-increment column. Set incrementing.column.name`)
    }
    const times = config.mode.includes('timestamp')
      ? named('timestamp.columns.mapping', config['timestamp.column.name'])
      : []
    if (config['db.timezone'] !== 'UTC' && new Set(times.map(({ time }) => time)).size > 1) {
      throw new ConfigError(`the timestamp columns of ${label} must have the same type when db.timezone is not UTC`)
    }
    const allowsNull = ({ name }: Column): boolean =>
      declared.some((column) => column.name === name && !column.isRequired)
    if ((id !== null && allowsNull(id)) || (times.length > 0 && times.every(allowsNull))) {
      const reason = `the incrementing or timestamp columns of ${label} allow NULL`
      if (config['validate.non.null']) {
        throw new ConfigError(`${reason}. Make them NOT NULL, or set validate.non.null=false`)
      }
      const isNull = ({ name }: Column): string => `${quoteIdentifier(name)} IS NULL`
      const conditions = [id === null ? '' : isNull(id), times.map(isNull).join(' AND ')].filter((text) => text !== '')
      if (props['validate.non.null'] === undefined) this.#isUnordered = conditions.join(' OR ')
    }
    return { id, times }
  }

  #records({ columns, rows }: Page, position: Position): SourceRecord[] {
    const { config } = this.#context
    const mapped = columns.map((column) => mappedColumn(column, config, this.#zone))
    const fields = mapped.map(({ name, schema }) => ({ name, schema }))
    const valueSchema: Schema = { type: 'struct', fields, ...(this.#table === null ? {} : { name: this.#table.name }) }
    const topic = config['topic.prefix'] + (this.#table?.name ?? '')
    return rows.map((row) => {
      const value = Object.fromEntries(
        mapped.map(({ name, read }, index) => [name, row[index] === null ? null : read(row[index])]),
      )
      return { topic, value, valueSchema, source: this.#source, offset: position.after(columns, row) }
    })
  }
}

/** The configured name may differ in case, or be qualified with a table alias. */
function columnNamed(columns: readonly Column[], name: string, label: string): Column {
  const short = name.slice(name.lastIndexOf('.') + 1).toLowerCase()
  const found =
    columns.find((column) => column.name === name) ?? columns.find((column) => column.name.toLowerCase() === short)
  if (found === undefined) throw new ConfigError(`column ${name} does not exist in ${label}`)
  return found
}
