/** Turns the events of the binary log into records. */
import type { SourceProgress, SourceRecord } from '../../connector.ts'
import type { Fields } from '../../data/values.ts'
import type { BinlogEvent, RowsEvent } from './binlog.ts'
import { times } from './envelope.ts'
import { Gtids } from './gtids.ts'
import type { MySqlConfig } from './mysql-config.ts'
import { type MySqlPosition, mySqlOffsetOf } from './mysql-position.ts'
import type { MySqlTable, MySqlTables } from './mysql-tables.ts'

export const MYSQL_VERSION = '1.0.0'

export interface MySqlOrigin {
  readonly snapshot: string
  /** In microseconds since 1970. */
  readonly micros: bigint
  readonly server: number
  readonly thread: number | null
  readonly gtid: string | null
  readonly file: string
  readonly position: number
  readonly row: number
}

export function mySqlSource(
  config: MySqlConfig,
  { connector, database, table }: MySqlTable,
  origin: MySqlOrigin,
): Fields {
  return {
    version: MYSQL_VERSION,
    connector,
    name: config['topic.prefix'],
    ...times(origin.micros),
    snapshot: origin.snapshot,
    db: database,
    sequence: null,
    table,
    server_id: origin.server,
    gtid: origin.gtid,
    file: origin.file,
    pos: origin.position,
    row: origin.row,
    thread: origin.thread,
    query: null,
  }
}

/** Each file begins with four bytes that say what it is. The server refuses to begin before them. */
const FIRST_POSITION = 4

const OPERATIONS = { insert: 'c', update: 'u', delete: 'd' } as const

export class MySqlLog {
  readonly #config: MySqlConfig
  readonly #tables: MySqlTables
  /** null: the connector does not read this table. */
  readonly #known = new Map<number, MySqlTable | null>()
  /** The transactions before the current one. */
  readonly #gtids: Gtids
  #gtid: string | null = null
  #micros: bigint | null = null
  #thread: number | null = null
  /** The number of the event in its transaction. */
  #event = 0
  #position: MySqlPosition

  constructor(config: MySqlConfig, tables: MySqlTables, start: MySqlPosition) {
    this.#config = config
    this.#tables = tables
    this.#position = start
    this.#gtids = new Gtids(start.gtids)
  }

  get #source(): Fields {
    return { server: this.#config['topic.prefix'] }
  }

  /** Where a new connection must go on. */
  get position(): MySqlPosition {
    return this.#position
  }

  async records(event: BinlogEvent): Promise<readonly (SourceRecord | SourceProgress)[]> {
    const { body, position, second } = event
    this.#event++
    switch (body?.kind) {
      case undefined:
        return []
      case 'rotate':
        if (body.file === this.#position.file) return []
        this.#end()
        this.#moveTo(body.file, FIRST_POSITION)
        // The server may remove the earlier file before one of the chosen tables changes.
        return [{ source: this.#source, offset: mySqlOffsetOf(this.#position, second) }]
      case 'begin':
        this.#begin(position, body.gtid)
        this.#micros = body.micros ?? null
        return []
      case 'thread':
        this.#thread = body.thread
        // Debezium counts the events from here.
        this.#event = 0
        return []
      case 'table': {
        const name = { database: body.schema, table: body.table }
        if (!this.#known.has(body.id)) this.#known.set(body.id, await this.#tables.table(name, body.formats.length))
        return []
      }
      case 'insert':
      case 'update':
      case 'delete':
        return this.#changed(event, body)
    }
  }

  #begin(position: number, gtid: string | null): void {
    this.#end()
    this.#gtid = gtid
    this.#event = 0
    // After a new start, the first transaction is the one that was read before, and its sent rows are left out.
    if (position === this.#position.position) return
    this.#moveTo(this.#position.file, position)
  }

  /** The last transaction has ended. */
  #end(): void {
    if (this.#gtid !== null) this.#gtids.add(this.#gtid)
    this.#gtid = null
  }

  #moveTo(file: string, position: number): void {
    this.#position = { file, position, gtids: this.#gtids.text, event: 0, row: 0 }
  }

  #changed(
    { second, server, position }: BinlogEvent,
    { kind, table: id, changes }: RowsEvent,
  ): readonly SourceRecord[] {
    const table = this.#known.get(id)
    if (table === undefined) throw new Error('the binary log has a change of an unknown table')
    if (table === null || this.#event < this.#position.event) return []
    const sent = this.#event === this.#position.event ? this.#position.row : 0
    const micros = this.#micros ?? BigInt(second) * 1_000_000n
    const common = { snapshot: 'false', micros, server, thread: this.#thread, gtid: this.#gtid, position }
    return changes.slice(sent).flatMap(({ before, after }, at) => {
      const row = sent + at
      this.#position = { ...this.#position, event: this.#event, row: row + 1 }
      const source = mySqlSource(this.#config, table, { ...common, file: this.#position.file, row })
      return table.captured.records(
        { op: OPERATIONS[kind], before, after, source },
        { source: this.#source, offset: mySqlOffsetOf(this.#position, second) },
      )
    })
  }
}
