/** Turns the events of the binary log into records. */

import type { Fields } from '../../../data/values.ts'
import { ConfigError, RetriableError } from '../../../errors.ts'
import type { CapturedTable, Checkpoint, StreamItem } from '../envelope.ts'
import type { BinlogEvent, QueryEvent, RowsEvent, XaEvent } from './binlog/events.ts'
import { statementOf } from './catalog.ts'
import type { MySqlConfig } from './config.ts'
import { SEQUENCE_TABLE, type Statement } from './ddl/history.ts'
import { unloggedRowChanges } from './ddl/row-changes.ts'
import { writtenTables } from './ddl/written-tables.ts'
import { Gtids } from './gtids.ts'
import { FIRST_POSITION, type FilePosition, isAtOrAfter, type MySqlPosition, mySqlOffsetOf } from './position.ts'
import { resumesByGtid } from './server.ts'
import type { MySqlOrigin } from './source-info.ts'
import type { MySqlTables } from './tables.ts'
import { type HeldChange, XaTransactions } from './xa-transactions.ts'

const OPERATIONS = { insert: 'c', update: 'u', delete: 'd' } as const

export class MySqlLog {
  readonly #config: MySqlConfig
  readonly #tables: MySqlTables
  readonly #source: Fields
  /** Keyed by the table ids of the current transaction. null for tables that are not captured. */
  readonly #tablesById = new Map<number, CapturedTable | null>()
  /** The transactions before the current one. */
  readonly #gtids: Gtids
  /** null unless the connector is in table mode. */
  readonly #xa: XaTransactions | null
  #gtid: string | null = null
  #commitUs: bigint | null = null
  #thread: number | null = null
  #query: string | null = null
  /** The number of the event in its transaction. */
  #eventIndex = 0
  #position: MySqlPosition
  /** The position moves to this file only once its id is known. */
  #nextFile: string
  /** How far the current file has been read. null until the server has identified the file. */
  #readEnd: number | null = null

  /** The schema history of `tables` must correspond to `start`. */
  constructor(config: MySqlConfig, tables: MySqlTables, start: MySqlPosition) {
    this.#config = config
    this.#tables = tables
    this.#source = { server: config['topic.prefix'] }
    this.#position = start
    this.#nextFile = start.file
    this.#gtids = new Gtids(start.gtids)
    this.#xa = config['ottla.table.mode'] ? new XaTransactions() : null
  }

  /** Where to resume after reconnecting. */
  get position(): MySqlPosition {
    return this.#position
  }

  hasRead(end: FilePosition): boolean {
    return (
      this.#readEnd !== null &&
      isAtOrAfter({ file: this.#position.file, position: Math.max(this.#readEnd, this.#position.position) }, end)
    )
  }

  async records(event: BinlogEvent): Promise<readonly StreamItem[]> {
    const { body, position, second } = event
    if (body?.kind === 'format') this.#readEnd = event.end
    else if (this.#readEnd !== null) this.#readEnd = Math.max(this.#readEnd, event.end)
    // MariaDB sends annotate-rows events only on request, so they must not affect event numbering.
    if (body?.kind !== 'cause' || !this.#tables.catalog.server.isMariaDb) this.#eventIndex++
    switch (body?.kind) {
      case undefined:
        return []
      case 'rotate':
        this.#nextFile = body.file
        return []
      case 'format':
        // Report progress, because the server may purge the previous file before a captured table changes.
        return this.#enterFile(body.fileId) ? [this.#checkpoint(second)] : []
      case 'begin':
        this.#beginTransaction(position, body.gtid)
        this.#commitUs = body.micros ?? null
        this.#xa?.begin(body.isXa === true)
        return this.#config['heartbeat.interval.ms'] > 0 ? [this.#checkpoint(second)] : []
      case 'thread':
        this.#thread = body.thread
        // Debezium counts the events from here.
        this.#eventIndex = 0
        return []
      case 'cause':
        if (this.#config['include.query']) this.#query = body.sql
        return []
      case 'statement':
        return this.#onStatement(event, body)
      case 'commit':
        return this.#commit(second)
      case 'rollback':
        return [...this.#onRollback(second), ...(body.isPartial ? [] : this.#commit(second))]
      case 'prepare':
        return body.isOnePhase ? this.#commitXa(event) : []
      case 'xa':
        return this.#onXa(event, body)
      case 'table':
        this.#tablesById.set(body.id, await this.#tables.resolveTableMap(body, this.#position))
        return []
      case 'insert':
      case 'update':
      case 'delete':
        return this.#onRows(event, body)
    }
  }

  /** Returns true if the position has changed. */
  #enterFile(fileId: string): boolean {
    const current = this.#position
    if (this.#nextFile === current.file) {
      if (current.fileId === fileId) return false
      if (current.fileId === '') {
        this.#position = { ...current, fileId }
        return true
      }
      if (!resumesByGtid(this.#tables.catalog.server, current)) {
        throw new RetriableError(`binary log ${current.file} was replaced while the connector was connecting`)
      }
    }
    // After a failover, this repeats the interrupted transaction, which a replica may split into different events.
    this.#endTransaction()
    this.#moveTo({ file: this.#nextFile, fileId }, FIRST_POSITION)
    return true
  }

  #beginTransaction(position: number, gtid: string | null): void {
    this.#endTransaction()
    this.#gtid = gtid
    this.#eventIndex = 0
    // A restart rereads the interrupted transaction, and skips the rows that were already sent.
    if (position !== this.#position.position) this.#moveTo(this.#position, position)
    this.#position = { ...this.#position, gtid: gtid ?? '' }
  }

  /** Completes the current transaction. */
  #endTransaction(): void {
    if (this.#gtid !== null) this.#gtids.add(this.#gtid)
    this.#gtid = null
    this.#query = null
    this.#tablesById.clear()
  }

  /** A restart reads the whole transaction again, so its offsets have the history from before its statements. */
  #moveTo({ file, fileId }: Pick<MySqlPosition, 'file' | 'fileId'>, position: number): void {
    this.#position = {
      file,
      fileId,
      position,
      gtid: '',
      gtids: this.#gtids.text,
      event: 0,
      row: 0,
      history: this.#tables.history.text,
    }
  }

  #checkpoint(second: number): Checkpoint {
    return { source: this.#source, offset: mySqlOffsetOf(this.#position, second) }
  }

  #commit(second: number): readonly StreamItem[] {
    return this.#config['ottla.table.mode'] ? [{ ...this.#checkpoint(second), isCommit: true }] : []
  }

  /** Calls `records` for each part of the event that was not sent before a restart. */
  #emitUnsent<T>(
    { second, server, position }: BinlogEvent,
    parts: readonly T[],
    records: (part: T, origin: MySqlOrigin, checkpoint: Checkpoint) => readonly StreamItem[],
  ): readonly StreamItem[] {
    if (this.#eventIndex < this.#position.event) return []
    const sent = this.#eventIndex === this.#position.event ? this.#position.row : 0
    const micros = this.#commitUs ?? BigInt(second) * 1_000_000n
    const common = { snapshot: 'false', micros, server, thread: this.#thread, gtid: this.#gtid, query: this.#query }
    return parts.slice(sent).flatMap((part, index) => {
      const row = sent + index
      this.#position = { ...this.#position, event: this.#eventIndex, row: row + 1 }
      return records(part, { ...common, file: this.#position.file, position, row }, this.#checkpoint(second))
    })
  }

  #onRows(event: BinlogEvent, { kind, table: id, changes }: RowsEvent): readonly StreamItem[] {
    const table = this.#tablesById.get(id)
    if (table === undefined) throw new Error('the binary log contains a row event for an unknown table')
    if (table === null) return []
    const logged = changes.map((change) => ({ table, kind, change }))
    if (this.#xa?.isOpen !== true) return this.#emitChanges(event, logged)
    for (const change of logged) this.#xa.hold(change)
    return []
  }

  #emitChanges(event: BinlogEvent, changes: readonly HeldChange[]): readonly StreamItem[] {
    return this.#emitUnsent(event, changes, ({ table, kind, change: { before, after } }, origin, checkpoint) => {
      if (before?.includes(undefined) || after?.includes(undefined)) return this.#onPartialRow(table, checkpoint)
      const source = this.#tables.source(table.layout.name, origin)
      return table.logged({ op: OPERATIONS[kind], before, after, source }, checkpoint)
    })
  }

  /** A session keeps the `binlog_row_image` with which it began, whatever the server's setting is now. */
  #onPartialRow({ layout: { name } }: CapturedTable, checkpoint: Checkpoint): readonly StreamItem[] {
    const reason = `a client has a binlog_row_image other than FULL, so a change of ${name.join('.')} lacks columns`
    if (this.#config['ottla.table.mode']) {
      this.#tables.tableFilter.warnOnce('reading a table again after each incomplete change', { reason })
      return [{ event: 'stale', name, ...checkpoint }]
    }
    if (this.#config['event.processing.failure.handling.mode'] === 'fail') {
      throw new ConfigError(
        `${reason}. Reconnect the client. To skip these changes, set event.processing.failure.handling.mode=warn, or read the tables again with snapshot.mode=always`,
      )
    }
    this.#tables.tableFilter.warnOnce('changes may be missing', { reason })
    return [checkpoint]
  }

  /** The log does not say which of the transaction's changes were undone. */
  #onRollback(second: number): readonly StreamItem[] {
    if (this.#xa?.isOpen === true) {
      this.#xa.discard()
      return []
    }
    const names = Array.from(this.#tablesById.values(), (table) => table?.layout.name).filter(
      (name) => name !== undefined,
    )
    if (this.#xa !== null) return names.map((name) => ({ event: 'stale', name, ...this.#checkpoint(second) }))
    if (names.length > 0) this.#warnOfRollback()
    return []
  }

  #onXa(event: BinlogEvent, { verb, xid }: XaEvent): readonly StreamItem[] {
    if (verb === 'COMMIT') return this.#commitXa(event, xid)
    if (verb === 'START') this.#xa?.begin(true)
    else if (verb === 'END') this.#xa?.end(xid)
    else if (this.#xa === null) this.#warnOfRollback()
    // An earlier release may have sent the changes.
    else if (this.#xa.finish(xid) === null) return [this.#staleTables(event.second)]
    return []
  }

  #commitXa(event: BinlogEvent, xid?: string): readonly StreamItem[] {
    if (this.#xa === null) return []
    const changes = this.#xa.finish(xid)
    if (changes === null) return [this.#staleTables(event.second)]
    return [...this.#emitChanges(event, changes), ...this.#commit(event.second)]
  }

  #staleTables(second: number): StreamItem {
    return { event: 'stale', name: null, ...this.#checkpoint(second) }
  }

  #warnOfRollback(): void {
    const reason = 'the server has logged a transaction before its rollback. Table mode corrects this'
    this.#tables.tableFilter.warnOnce('some change events may have been rolled back', { reason })
  }

  /** Tools and hosted servers log statements for their own tables, so only a captured table stops the task. */
  #checkFormat(statement: Statement): void {
    const { catalog, tableFilter } = this.#tables
    const names = writtenTables(statement)
    if (names.length === 0) return
    const reason = 'a client has set a binlog_format other than ROW, so the binary log contains no rows for its changes'
    const name = names.find((candidate) => catalog.isCaptured(candidate))
    if (name !== undefined && this.#config['event.processing.failure.handling.mode'] === 'fail') {
      throw new ConfigError(
        `${reason} of ${name.join('.')}. To skip these changes, set event.processing.failure.handling.mode=warn, or read the tables again with snapshot.mode=always`,
      )
    }
    // A trigger or a view of another table can still change a captured one.
    tableFilter.warnOnce('changes may be missing', { reason, database: statement.database })
  }

  #onStatement(event: BinlogEvent, body: QueryEvent): readonly StreamItem[] {
    const tables = this.#tables
    const statement = statementOf(body, tables.catalog.server)
    this.#checkFormat(statement)
    const scope = this.#config['ottla.table.mode'] ? unloggedRowChanges(statement) : 'none'
    const items = this.#emitUnsent(event, tables.apply(statement), (change, origin, checkpoint) => {
      const schemaChangeRecords = tables.schemaChangeRecords(change, statement.sql, origin, checkpoint)
      if (change.type !== 'TRUNCATE') {
        if (scope === 'none') return [...schemaChangeRecords, checkpoint]
        return [{ event: 'stale', name: change.name, ...checkpoint }, ...schemaChangeRecords]
      }
      const table = tables.captured(change.name, tables.history.get(change.name) ?? SEQUENCE_TABLE)
      const source = tables.source(change.name, origin)
      const truncation = table.logged({ op: 't', before: null, after: null, source }, checkpoint)
      // A table event must precede every record with its offset.
      return scope === 'none' ? [...schemaChangeRecords, ...truncation] : [...truncation, ...schemaChangeRecords]
    })
    const stale = scope === 'any table' ? [this.#staleTables(event.second)] : []
    // DDL commits implicitly.
    return [...items, ...stale, ...(items.length > 0 ? this.#commit(event.second) : [])]
  }
}
