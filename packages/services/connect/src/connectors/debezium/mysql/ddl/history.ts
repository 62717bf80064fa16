/** The schema history: the definitions of the tables at one position of the binary log. */
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import { ConfigError, DataError } from '../../../../errors.ts'
import type { TableId } from '../../table-filter.ts'
import { TableAlteration } from './alteration.ts'
import { parseCharset } from './column.ts'
import type { TableDefinition } from './table.ts'
import { flatTokens, SqlMode, TokenCursor } from './tokens.ts'

/** A statement, with the state of its session. */
export interface Statement {
  readonly sql: string
  readonly database: string
  /** The bits of `sql_mode`. */
  readonly mode: number
  /** The default for a new database. */
  readonly serverCharset?: string | undefined
  /** The server also logs statements that failed after partially taking effect. */
  readonly hasFailed?: boolean
}

export interface SchemaChange {
  readonly type: 'CREATE' | 'ALTER' | 'DROP' | 'TRUNCATE'
  /** For a database, the name of the table is empty. */
  readonly name: TableId
  readonly oldName?: TableId
}

export interface HistoryOptions {
  readonly isMariaDb: boolean
  /** The server's `lower_case_table_names`. */
  readonly ignoresCase: boolean
}

/** The log represents a MariaDB sequence as a table, but it holds no user data. */
export const SEQUENCE_TABLE: TableDefinition = { charset: 'binary', columns: [], indexes: [] }

const DDL_KEYWORDS: ReadonlySet<string> = new Set(['CREATE', 'ALTER', 'DROP', 'RENAME', 'TRUNCATE', 'SET'])
const MAX_JSON_BYTES = 256 * 1024 ** 2

/** Definitions are exact or unknown: a statement that cannot be applied invalidates its table's definition. */
export class SchemaHistory {
  readonly #options: HistoryOptions
  /**
   * All tables and databases. An entry is null if its definition is unknown. A database has a definition without
   * columns, for its character set.
   */
  readonly #definitions: Map<string, TableDefinition | null>
  #serialized: string | null

  /** `text` is a serialized history, or empty. */
  constructor(options: HistoryOptions, text: string = '') {
    this.#options = options
    this.#serialized = text
    this.#definitions = new Map(text === '' ? [] : parseEntries(text))
  }

  /** All definitions, compressed, for an offset. */
  get text(): string {
    const params = { [constants.BROTLI_PARAM_QUALITY]: 4 }
    this.#serialized ??= brotliCompressSync(JSON.stringify([...this.#definitions]), { params }).toString('base64')
    return this.#serialized
  }

  get isEmpty(): boolean {
    return this.#definitions.size === 0
  }

  keyOf(name: TableId): string {
    return this.#options.ignoresCase ? name.join('\0').toLowerCase() : name.join('\0')
  }

  /** undefined: there is no such table. null: its definition is unknown. */
  get(name: TableId): TableDefinition | null | undefined {
    return this.#definitions.get(this.keyOf(name))
  }

  set(name: TableId, table: TableDefinition | null | undefined): void {
    this.#serialized = null
    if (table === undefined) this.#definitions.delete(this.keyOf(name))
    else this.#definitions.set(this.keyOf(name), table)
  }

  /** Returns the statement's changes, even for tables unknown to the history. */
  apply(statement: Statement): readonly SchemaChange[] {
    const [first] = flatTokens(statement.sql, statement.mode)
    if (!DDL_KEYWORDS.has(first?.text.toUpperCase() ?? '')) return []
    const parts = TokenCursor.partsOf(statement.sql, statement.mode)
    // MariaDB's `SET STATEMENT a = 1, b = 2 FOR ...`
    if (parts[0]!.take('SET STATEMENT')) {
      while (parts.length > 0 && !parts[0]!.take('FOR')) {
        if (parts[0]!.next() === undefined) parts.shift()
      }
    }
    const changes = parts.length === 0 ? [] : this.#applyDdl(parts, statement)
    const isDoubtful = statement.hasFailed === true || (statement.mode & SqlMode.oracle) !== 0
    if (isDoubtful) {
      for (const { type, name } of changes) {
        if (type !== 'TRUNCATE') this.set(name, null)
      }
    }
    return changes
  }

  #applyDdl(parts: readonly TokenCursor[], statement: Statement): readonly SchemaChange[] {
    const tokens = parts[0]!
    const verb = tokens.next()?.text.toUpperCase()
    const isReplaced = tokens.take('OR REPLACE')
    while (tokens.take('ONLINE', 'OFFLINE', 'IGNORE'));
    if (verb === 'TRUNCATE') {
      tokens.take('TABLE')
      return [{ type: 'TRUNCATE', name: this.#parseName(tokens, statement) }]
    }
    if (tokens.take('DATABASE', 'SCHEMA')) {
      return [this.#applyDatabaseDdl(verb as SchemaChange['type'], tokens, isReplaced, statement)]
    }
    if (tokens.isAt('INDEX', 'UNIQUE', 'FULLTEXT', 'SPATIAL INDEX', 'VECTOR')) {
      return [this.#applyIndexDdl(verb === 'DROP', tokens, statement)]
    }
    const isSequence = tokens.take('SEQUENCE')
    if (!isSequence && !tokens.take('TABLE', 'TABLES')) return []
    if (verb === 'CREATE') return [this.#create(parts, isSequence, statement)]
    const ifExists = tokens.take('IF EXISTS')
    if (verb === 'ALTER') return isSequence ? [] : [this.#alter(parts, statement)]
    return parts.map((part) => {
      const name = this.#parseName(part, statement)
      if (verb === 'RENAME') {
        while (!part.isAtEnd && !part.take('TO')) part.next()
        const to = this.#parseName(part, statement)
        return ifExists && this.get(name) === undefined
          ? { type: 'ALTER', name: to, oldName: name }
          : this.#rename(name, to)
      }
      this.set(name, undefined)
      return { type: 'DROP', name }
    })
  }

  #applyDatabaseDdl(
    type: SchemaChange['type'],
    tokens: TokenCursor,
    isReplaced: boolean,
    statement: Statement,
  ): SchemaChange {
    const ifNotExists = tokens.take('IF NOT EXISTS')
    tokens.take('IF EXISTS')
    const isNamed = type !== 'ALTER' || !tokens.isAt('DEFAULT', 'CHARACTER', 'CHARSET', 'COLLATE', 'READ', 'ENCRYPTION')
    const name: TableId = [isNamed ? tokens.name() : statement.database, '']
    if (type === 'DROP' || isReplaced) {
      for (const key of this.#definitions.keys()) {
        if (key.startsWith(this.keyOf(name))) this.#definitions.delete(key)
      }
      this.set(name, undefined)
    }
    if (type === 'DROP' || (ifNotExists && this.get(name) !== undefined)) return { type, name }
    let charset = type === 'CREATE' ? statement.serverCharset : this.get(name)?.charset
    while (!tokens.isAtEnd) {
      const found = parseCharset(tokens)
      if (found === null) tokens.next()
      else if (found !== '') charset = found === 'default' ? statement.serverCharset : found
    }
    this.set(name, charset === undefined ? null : { ...SEQUENCE_TABLE, charset })
    return { type, name }
  }

  #create([tokens, ...options]: readonly TokenCursor[], isSequence: boolean, statement: Statement): SchemaChange {
    const ifNotExists = tokens!.take('IF NOT EXISTS')
    const name = this.#parseName(tokens!, statement)
    // MySQL logs this statement even if the table exists.
    if (ifNotExists && !this.#options.isMariaDb && this.get(name) !== undefined) return { type: 'CREATE', name }
    this.#updateDefinition(name, () => {
      if (isSequence) return SEQUENCE_TABLE
      const items = tokens!.group() ?? [tokens!]
      if (items[0]!.take('LIKE')) return this.get(this.#parseName(items[0]!, statement)) ?? null
      if (items[0] === tokens) return null
      const table = this.#alteration({ ...SEQUENCE_TABLE, charset: '' }, name, statement)
      for (const item of items) table.add(item)
      for (const part of [tokens!, ...options]) table.options(part)
      return table.result()
    })
    return { type: 'CREATE', name }
  }

  #alter(parts: readonly TokenCursor[], statement: Statement): SchemaChange {
    const tokens = parts[0]!
    const name = this.#parseName(tokens, statement)
    if (tokens.take('WAIT')) tokens.next()
    tokens.take('NOWAIT')
    const renaming = parts.filter(
      (part) => part.isAt('RENAME') && !part.isAt('RENAME COLUMN', 'RENAME INDEX', 'RENAME KEY'),
    )
    this.#change(name, statement, (table) => {
      for (const part of parts) {
        if (!renaming.includes(part)) table.clause(part)
      }
    })
    const last = renaming.at(-1)
    if (last?.take('RENAME TO', 'RENAME AS', 'RENAME =', 'RENAME') !== true) return { type: 'ALTER', name }
    return this.#rename(name, this.#parseName(last, statement))
  }

  #applyIndexDdl(isDropped: boolean, tokens: TokenCursor, statement: Statement): SchemaChange {
    const isUnique = tokens.isAt('UNIQUE')
    while (!tokens.isAtEnd && !tokens.take('INDEX')) tokens.next()
    const ifNotExists = tokens.take('IF NOT EXISTS')
    tokens.take('IF EXISTS')
    const index = tokens.name()
    while (!tokens.isAtEnd && !tokens.take('ON')) tokens.next()
    const name = this.#parseName(tokens, statement)
    this.#change(name, statement, (table) => {
      if (!ifNotExists) table.dropIndex(index)
      if (!isDropped) table.addIndex(index, tokens.group()!, isUnique, ifNotExists)
    })
    return { type: 'ALTER', name }
  }

  #rename(oldName: TableId, name: TableId): SchemaChange {
    const table = this.get(oldName) ?? null
    this.set(oldName, undefined)
    this.set(name, table)
    return { type: 'ALTER', name, oldName }
  }

  #change(name: TableId, statement: Statement, change: (table: TableAlteration) => void): void {
    const old = this.get(name) ?? null
    if (old === null) return
    this.#updateDefinition(name, () => {
      const table = this.#alteration(old, name, statement)
      change(table)
      return table.result()
    })
  }

  #updateDefinition(name: TableId, definition: () => TableDefinition | null): void {
    try {
      this.set(name, definition())
    } catch {
      // The definition can still be queried from the server, unless the table has changed again.
      this.set(name, null)
    }
  }

  #alteration(old: TableDefinition, [database]: TableId, { mode }: Statement): TableAlteration {
    return new TableAlteration(old, { isMariaDb: this.#options.isMariaDb, mode }, () => {
      const charset = this.get([database, ''])?.charset
      if (charset === undefined) throw new DataError(`the character set of ${database} is unknown`)
      return charset
    })
  }

  #parseName(tokens: TokenCursor, { database }: Statement): TableId {
    const cased = (name: string): string => (this.#options.ignoresCase ? name.toLowerCase() : name)
    const first = cased(tokens.name())
    return tokens.take('.') ? [first, cased(tokens.name())] : [cased(database), first]
  }
}

function parseEntries(text: string): [string, TableDefinition | null][] {
  try {
    const json = brotliDecompressSync(Buffer.from(text, 'base64'), { maxOutputLength: MAX_JSON_BYTES })
    return JSON.parse(json.toString()) as [string, TableDefinition | null][]
  } catch (error) {
    throw new ConfigError('the schema history in the offset is damaged. Set snapshot.mode=recovery once', {
      cause: error,
    })
  }
}
