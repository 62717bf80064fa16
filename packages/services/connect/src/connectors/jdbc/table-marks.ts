/**
 * What a copy stores about itself in the database. Its claim is a line in the table's comment, so that it is dumped and
 * dropped with the table. Its progress and the table's witness change with every transaction, and are therefore rows in
 * a table beside it.
 */
import type { LogIdentity } from '@ottla/client/log-position'
import { PROGRESS_TABLE, type TargetClaim, type TargetEvidence, type TargetProgress } from '../../connector.ts'
import { RetriableError } from '../../errors.ts'
import type { Database, Statement } from './database.ts'
import { inspectExistingTable, retryIfChanged } from './table-state.ts'
import { TableWitness, type WitnessedWrite } from './table-witness.ts'
import { inTransaction } from './transactions.ts'

const CLAIM_PREFIX = 'Ottla copies into this table: '

const PROGRESS_KEY = ['table_name', 'topic_id', 'topic_partition']
const PROGRESS_COLUMNS = `table_name varchar(255) NOT NULL, topic_id varchar(36) NOT NULL, topic_partition int NOT NULL,
  next_offset bigint NOT NULL`
/** All copies into a table share this row. */
const WITNESS_ROW = `table_name = $1 AND topic_id = '' AND topic_partition = 0`

const POSTGRES_COMMENT = `SELECT obj_description(to_regclass($1), 'pg_class') AS comment`
const MYSQL_TABLE = 'information_schema.tables t WHERE t.table_schema = coalesce($2, DATABASE()) AND t.table_name = $1'

/** A table can be restored without the progress beside it. The witness reveals that, and voids all progress. */
export class TableMarks {
  readonly #database: Database
  readonly #table: string
  readonly #name: readonly [table: string, schema: string | null]
  readonly #progressTable: string
  readonly #isMySql: boolean
  readonly #isSqlite: boolean
  readonly #witness: TableWitness
  /** Stores the progress of the current write. */
  #advance: Statement | null = null
  /** Why the progress cannot be stored, or null. undefined until `prepare`, and after a failed statement. */
  #refusal: Error | null | undefined

  constructor(database: Database, table: string, copyName: string) {
    this.#database = database
    this.#table = table
    this.#isSqlite = database.hasDynamicTypes === true
    this.#isMySql = database.ignoresCase && !this.#isSqlite
    this.#witness = new TableWitness(database, table, copyName)
    const [name, schema = null] = this.#isSqlite ? [table] : table.split('.').toReversed()
    this.#name = [name!, schema]
    this.#progressTable = database.table(schema === null ? PROGRESS_TABLE : `${schema}.${PROGRESS_TABLE}`)
  }

  /** undefined for SQLite, which has no comments, and whose file belongs to one machine. */
  get claim(): TargetClaim | undefined {
    if (this.#isSqlite) return undefined
    const retriable = (error: unknown): never => asRetriable(this.#database, error)
    return {
      read: async () => {
        const lines = await this.#readComment().catch(retriable)
        return lines.find((line) => line.startsWith(CLAIM_PREFIX))?.slice(CLAIM_PREFIX.length) ?? null
      },
      write: (text) =>
        this.#writeClaim(text)
          .catch((error: unknown) => retryIfChanged(this.#table, error))
          .catch(retriable),
    }
  }

  /** If `isWriting`, the caller must continue with `write`, which verifies the witness and stores the progress. */
  progress(isWriting: boolean): TargetProgress {
    return {
      read: async (topicId) => {
        // The table may have been half restored, or an administrator may have created it since.
        if (!isWriting && this.#refusal) this.#refusal = undefined
        if (!isWriting && (await this.prepare())) await inTransaction(this.#database, () => this.#verify())
        const instance = await this.#readInstance()
        if (await this.prepare()) return { instance, offsets: await this.#readOffsets(topicId) }
        const remedy =
          "Nor would it clear a column that the source drops. Let the sink's user create and write that table, and drop it if it has other columns"
        return { instance, problem: `it cannot use table ${PROGRESS_TABLE} (${this.#refusal!.message}). ${remedy}` }
      },
      advance: async (log, from, to) => {
        this.#advance = this.#advanceStatement(log, from, to)
        return await this.prepare()
      },
    }
  }

  /** Requires a transaction that has inspected the table. Writes to one table take turns, because of its witness. */
  async write(write: WitnessedWrite): Promise<void> {
    if (this.#refusal) return await write.run([])
    await this.#store([...(await this.#renewWitness(write)), ...(this.#advance === null ? [] : [this.#advance])])
  }

  /** Call before a transaction, which neither a refused statement nor MySQL's DDL would leave intact. */
  async prepare(): Promise<boolean> {
    if (this.#refusal !== undefined) return this.#refusal === null
    const table = this.#progressTable
    const probe = `INSERT INTO ${table} (${PROGRESS_KEY.join()}, next_offset, witness) VALUES ($1, '', 0, 0, NULL) ${this.#onConflict}`
    const witness = `witness ${this.#database.typeOf({ type: 'string' }, false)!}`
    const create = `CREATE TABLE ${table} (${PROGRESS_COLUMNS}, ${witness}, PRIMARY KEY (${PROGRESS_KEY.join()}))`
    const name = [this.#name[0]]
    // Another task may create the table at the same moment, so only the probe decides.
    if ((await this.#attempt(probe, name)) !== null) await this.#attempt(create, [])
    this.#refusal = await this.#attempt(probe, name)
    return this.#refusal === null
  }

  /** Locks the table before the witness, as a write does. */
  async #verify(): Promise<void> {
    await inspectExistingTable(this.#database, this.#table)
    await this.#store(await this.#renewWitness(null))
  }

  /** The new witness describes the table as it is, so one restore causes only one resync. */
  async #renewWitness(write: WitnessedWrite | null): Promise<Statement[]> {
    const [table, [name]] = [this.#progressTable, this.#name]
    const [row] = await this.#query(`SELECT witness FROM ${table} WHERE ${WITNESS_ROW}${this.#database.rowLock}`, [
      name,
    ])
    if (row === undefined) this.#fail(new Error('its rows were deleted'))
    const stored = row['witness'] as string | null
    const { isIntact, text } = await this.#witness.renew(stored, write)
    const statements: Statement[] = []
    if (!isIntact) statements.push([`UPDATE ${table} SET next_offset = 0 WHERE table_name = $1`, [name]])
    if (text !== stored) statements.push([`UPDATE ${table} SET witness = $2 WHERE ${WITNESS_ROW}`, [name, text]])
    return statements
  }

  get #onConflict(): string {
    return this.#database.onConflict(PROGRESS_KEY, ['next_offset'])
  }

  /** Only replacing a table changes its OID. Reading it needs no privilege. */
  async #readInstance(): Promise<TargetEvidence['instance']> {
    if (this.#isMySql || this.#isSqlite) return {}
    const sql = 'SELECT to_regclass($1)::oid::text AS id'
    const [row] = await this.#database.query(sql, [this.#database.table(this.#table)])
    return row!['id'] === null ? {} : { oid: row!['id'] as string }
  }

  async #readOffsets(topicId: string): Promise<Map<number, number>> {
    const rows = await this.#query(
      `SELECT topic_partition, next_offset FROM ${this.#progressTable} WHERE table_name = $1 AND topic_id = $2`,
      [this.#name[0], topicId],
    )
    return new Map(rows.map((row) => [Number(row['topic_partition']), Number(row['next_offset'])]))
  }

  #advanceStatement({ topicId, partition }: LogIdentity, from: number, to: number): Statement {
    const table = this.#progressTable
    const sql =
      from === 0
        ? `INSERT INTO ${table} VALUES ($1, $2, ${partition}, ${to}, NULL) ${this.#onConflict}`
        : `UPDATE ${table} SET next_offset = ${to}
           WHERE table_name = $1 AND topic_id = $2 AND topic_partition = ${partition} AND next_offset >= ${from}`
    return [sql, [this.#name[0], topicId]]
  }

  #query(...statement: Statement): ReturnType<Database['query']> {
    return this.#database.query(...statement).catch((error: Error) => this.#fail(error))
  }

  #store(statements: readonly Statement[]): Promise<void> {
    return this.#database.write(statements).catch((error: Error) => this.#fail(error))
  }

  /** A restore may have removed the table, so `prepare` must look again before the retry. */
  #fail(error: Error): never {
    this.#refusal = undefined
    throw new RetriableError(`waiting for table ${PROGRESS_TABLE}, which may be under restore: ${error.message}`, {
      cause: error,
    })
  }

  /** Resolves to the error if the database refuses the statement. */
  async #attempt(...statement: Statement): Promise<Error | null> {
    try {
      await this.#database.query(...statement)
      return null
    } catch (error) {
      if (this.#database.failure(error) === 'transient') throw error
      return error as Error
    }
  }

  async #readComment(): Promise<string[]> {
    const [row] = await (this.#isMySql
      ? this.#database.query(`SELECT t.table_comment AS comment FROM ${MYSQL_TABLE}`, this.#name)
      : this.#database.query(POSTGRES_COMMENT, [this.#database.table(this.#table)]))
    const comment = String((row?.['comment'] as string | null | undefined) ?? '')
    return comment === '' ? [] : comment.split('\n')
  }

  /** Keeps any text that a user has put into the comment. */
  async #writeClaim(text: string): Promise<void> {
    const database = this.#database
    const table = database.table(this.#table)
    const lines = (await this.#readComment()).filter((line) => !line.startsWith(CLAIM_PREFIX))
    const comment = [...lines, CLAIM_PREFIX + text].join('\n')
    // Neither statement takes an expression, and in MySQL, a backslash escapes only in some modes.
    const quote = this.#isMySql
      ? `if(@@sql_mode LIKE '%NO_BACKSLASH_ESCAPES%', concat('''', replace($1, '''', ''''''), ''''), quote($1))`
      : 'quote_literal($1::text)'
    const [quoted] = await database.query(`SELECT ${quote} AS text`, [comment])
    const statement = this.#isMySql ? `ALTER TABLE ${table} COMMENT =` : `COMMENT ON TABLE ${table} IS`
    await database.query(`${statement} ${String(quoted!['text'])}`)
  }
}

/** Rethrows an error, for the worker to retry if it is transient. */
export function asRetriable(database: Database, error: unknown): never {
  if (error instanceof RetriableError || database.failure(error) !== 'transient') throw error
  throw new RetriableError((error as Error).message, { cause: error })
}
