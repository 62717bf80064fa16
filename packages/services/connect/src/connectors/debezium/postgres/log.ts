/** Turns the messages of the log into records. */

import type { Fields } from '../../../data/values.ts'
import type { Checkpoint, StreamItem } from '../envelope.ts'
import { type PostgresConfig, reselects } from './config.ts'
import { type MessageRecords, messageRecords } from './messages.ts'
import type { EmittedMessage, Relation, RowChange } from './pgoutput.ts'
import { isSent, offsetOf, type Position } from './position.ts'
import type { LogEntry } from './replication.ts'
import type { IncompleteChange } from './reselect.ts'
import { type Origin, sourceInfoOf } from './source-info.ts'
import type { PostgresTable, PostgresTables, TableName } from './tables.ts'

const OPERATIONS = { insert: 'c', update: 'u', delete: 'd' } as const
const NO_TABLE: TableName = { schema: '', table: '' }

interface CachedRelation {
  readonly relation: Relation
  /** null if the connector does not read this table. */
  readonly table: PostgresTable | null
  /** Columns that are NOT NULL now, but were NULL in a logged change. */
  readonly nullable: readonly string[]
}

export class PostgresLog {
  readonly #config: PostgresConfig
  readonly #tables: PostgresTables
  readonly #messageRecords: MessageRecords
  readonly #relations = new Map<number, CachedRelation>()
  #transaction = 0
  #isInTransaction = false
  #commitUs = 0n
  #origin: Origin['replicated'] = null
  /** The end of the last transaction that this connection has read. */
  #lastCommit: bigint | null = null
  /** The index of the change among those with the same LSN. */
  #rowIndex = 0
  #lsn = 0n
  #position: Position

  constructor(config: PostgresConfig, tables: PostgresTables, start: Position) {
    this.#config = config
    this.#tables = tables
    this.#messageRecords = messageRecords(config)
    this.#position = start
    // After a snapshot, there is no earlier transaction.
    if (start.change !== null) this.#lastCommit = start.commit
  }

  /** Where to resume after reconnecting. */
  get position(): Position {
    return this.#position
  }

  /** Moves past the WAL of other tables. All messages before `lsn` must have been read. null within a transaction. */
  skipTo(lsn: bigint): Checkpoint | null {
    if (this.#isInTransaction) return null
    if (lsn > this.#position.commit) this.#position = { ...this.#position, commit: lsn }
    return this.#checkpoint('commit')
  }

  async records({ lsn, message }: LogEntry): Promise<readonly (StreamItem | IncompleteChange)[]> {
    switch (message.kind) {
      case 'begin':
        this.#transaction = message.transaction
        this.#commitUs = message.commitUs
        this.#isInTransaction = true
        this.#origin = null
        if (reselects(this.#config)) this.#tables.trackTransaction(message.transaction)
        return []
      case 'origin':
        this.#origin = message
        return []
      case 'commit':
        this.#isInTransaction = false
        this.#lastCommit = message.end
        this.#position = {
          ...this.#position,
          commit: message.end,
          last: { end: message.end, commitUs: this.#commitUs },
        }
        return this.#config['ottla.table.mode'] ? [{ ...this.#checkpoint('commit'), isCommit: true }] : []
      case 'relation':
        await this.#describe(message, [])
        return []
      case 'message':
        return this.#onMessage(lsn, message)
      case 'truncate':
        return message.relations.flatMap((id) => this.#onTruncate(lsn, this.#relationById(id).table))
      case 'insert':
      case 'update':
      case 'delete':
        return await this.#onRowChange(lsn, message)
    }
  }

  async #describe(relation: Relation, nullable: readonly string[]): Promise<void> {
    const table = await this.#tables.logged(relation, this.#transaction, nullable)
    this.#relations.set(relation.id, { relation, table, nullable })
  }

  #relationById(id: number): CachedRelation {
    const known = this.#relations.get(id)
    if (known === undefined) throw new Error('the replication stream contains a change for an unknown table')
    return known
  }

  async #onRowChange(
    lsn: bigint,
    { kind, relation: id, before, after }: RowChange,
  ): Promise<readonly (StreamItem | IncompleteChange)[]> {
    const { relation, table, nullable } = this.#relationById(id)
    const checkpoint = this.#advance(lsn, kind)
    if (table === null || checkpoint === null) return []
    // A column may have become NOT NULL after this change. Its NULL must not turn into a zero.
    const nulls = table.captured.layout.columns.flatMap((column, index) =>
      column !== null && column.schema.optional !== true && after?.[index] === null ? column.name : [],
    )
    if (nulls.length > 0 && !this.#config['ottla.table.mode']) await this.#describe(relation, [...nullable, ...nulls])
    const current = this.#relationById(id).table!
    const { columns } = current.captured.layout
    // The log has no old value of a generated column.
    const old =
      before && before.length < columns.length
        ? columns.map((_, index) => (index < before.length ? before[index] : null))
        : before
    const change = { op: OPERATIONS[kind], before: old, after, source: this.#source(table, lsn) }
    if (after === null || !reselects(this.#config)) return current.captured.logged(change, checkpoint)
    const row = columns.map((column, index) => {
      if (column === null) return after[index] ?? null
      return after[index] === undefined ? (before?.[index] ?? undefined) : after[index]
    })
    if (row.includes(undefined)) return [{ incomplete: { ...change, after: row }, table: current, checkpoint }]
    return current.captured.logged({ ...change, after: row }, checkpoint)
  }

  #onTruncate(lsn: bigint, table: PostgresTable | null): readonly StreamItem[] {
    const checkpoint = this.#advance(lsn, 'truncate')
    if (table === null || checkpoint === null) return []
    return table.captured.logged({ op: 't', before: null, after: null, source: this.#source(table, lsn) }, checkpoint)
  }

  #onMessage(lsn: bigint, message: EmittedMessage): readonly StreamItem[] {
    if (message.isTransactional) {
      const checkpoint = this.#advance(lsn, 'message')
      return checkpoint === null ? [] : this.#messageRecords(message, this.#source(NO_TABLE, lsn), checkpoint)
    }
    // The message arrives between transactions. A partially sent transaction may still follow, so `change` is kept.
    this.#lastCommit = lsn
    this.#commitUs = BigInt(Date.now()) * 1000n
    this.#position = { ...this.#position, commit: lsn }
    return this.#messageRecords(message, { ...this.#source(NO_TABLE, lsn), txId: null }, this.#checkpoint('message'))
  }

  /** Advances past a change. Returns null if it was already sent before a restart. */
  #advance(lsn: bigint, kind: string): Checkpoint | null {
    this.#rowIndex = lsn === this.#lsn ? this.#rowIndex + 1 : 0
    this.#lsn = lsn
    if (isSent(this.#position, this.#transaction, lsn, this.#rowIndex)) return null
    this.#position = {
      ...this.#position,
      change: { transaction: this.#transaction, lsn, row: this.#rowIndex },
    }
    return this.#checkpoint(kind)
  }

  #checkpoint(kind: string): Checkpoint {
    const offset = { ...offsetOf(this.#position, this.#commitUs), messageType: kind.toUpperCase() }
    return { source: { server: this.#config['topic.prefix'] }, offset }
  }

  #source(table: TableName, lsn: bigint): Fields {
    return sourceInfoOf(this.#config, table, {
      snapshot: 'false',
      lastCommit: this.#lastCommit,
      lsn,
      transaction: this.#transaction,
      commitUs: this.#commitUs,
      replicated: this.#origin,
    })
  }
}
