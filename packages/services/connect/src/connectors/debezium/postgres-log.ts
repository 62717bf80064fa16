/** Turns the messages of the log into records. */
import type { SourceRecord } from '../../connector.ts'
import type { Change } from './envelope.ts'
import type { RowChange } from './pgoutput.ts'
import type { PostgresConfig } from './postgres-config.ts'
import { isSent, offsetOf, type Position } from './postgres-position.ts'
import { type Origin, sourceOf } from './postgres-source.ts'
import type { PostgresTable, PostgresTables } from './postgres-tables.ts'
import type { LogEntry } from './replication.ts'

const OPERATIONS = { insert: 'c', update: 'u', delete: 'd' } as const

export class PostgresLog {
  readonly #config: PostgresConfig
  readonly #tables: PostgresTables
  /** null: the connector does not read this table. */
  readonly #known = new Map<number, PostgresTable | null>()
  #transaction = 0
  #commitUs = 0n
  #origin: Origin['replicated'] = null
  /** The end of the last transaction that this connection has read. */
  #lastCommit: bigint | null = null
  /** The number of the change among those with the same place in the log. */
  #row = 0
  #lsn = 0n
  #position: Position

  constructor(config: PostgresConfig, tables: PostgresTables, start: Position) {
    this.#config = config
    this.#tables = tables
    this.#position = start
    // After a snapshot, there is no earlier transaction.
    if (start.change !== null) this.#lastCommit = start.commit
  }

  /** Where a new connection must go on. */
  get position(): Position {
    return this.#position
  }

  async records({ lsn, message }: LogEntry): Promise<readonly SourceRecord[]> {
    switch (message.kind) {
      case 'begin':
        this.#transaction = message.transaction
        this.#commitUs = message.commitUs
        this.#origin = null
        return []
      case 'origin':
        this.#origin = message
        return []
      case 'commit':
        this.#lastCommit = message.end
        this.#position = { ...this.#position, commit: message.end }
        return []
      case 'relation':
        this.#known.set(message.id, await this.#tables.table(message, message.columns, this.#transaction))
        return []
      case 'truncate':
        return []
      case 'insert':
      case 'update':
      case 'delete':
        return this.#changed(lsn, message)
    }
  }

  #changed(lsn: bigint, message: RowChange): readonly SourceRecord[] {
    this.#row = lsn === this.#lsn ? this.#row + 1 : 0
    this.#lsn = lsn
    const table = this.#known.get(message.relation)
    if (table === undefined) throw new Error('the log has a change of an unknown table')
    if (table === null || isSent(this.#position, this.#transaction, lsn, this.#row)) return []
    const change = { transaction: this.#transaction, lsn, row: this.#row }
    this.#position = { commit: this.#position.commit, change }
    const source = sourceOf(this.#config, table, {
      snapshot: 'false',
      lastCommit: this.#lastCommit,
      lsn,
      transaction: this.#transaction,
      commitUs: this.#commitUs,
      replicated: this.#origin,
    })
    const { kind, before, after } = message
    return table.captured.records({ op: OPERATIONS[kind], before, after, source } satisfies Change, {
      source: { server: this.#config['topic.prefix'] },
      offset: offsetOf(this.#position, kind.toUpperCase(), this.#commitUs),
    })
  }
}
