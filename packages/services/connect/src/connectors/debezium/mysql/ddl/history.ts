/** The schema history: the definitions of the tables at one position of the binary log. */
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib'
import { ConfigError, DataError } from '../../../../errors.ts'
import type { Name } from '../../table-filter.ts'
import { Alteration } from './alteration.ts'
import { charsetIn } from './column.ts'
import type { TableDefinition } from './table.ts'
import { flatTokens, SqlMode, Tokens } from './tokens.ts'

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
  readonly name: Name
  readonly oldName?: Name
}

export interface HistoryOptions {
  readonly isMariaDb: boolean
  /** The server's `lower_case_table_names`. */
  readonly ignoresCase: boolean
}

/** The log represents a MariaDB sequence as a table, but it holds no user data. */
export const SEQUENCE: TableDefinition = { charset: 'binary', columns: [], indexes: [] }

const FIRST_WORDS: ReadonlySet<string> = new Set(['CREATE', 'ALTER', 'DROP', 'RENAME', 'TRUNCATE', 'SET'])
const MAX_JSON_BYTES = 256 * 1024 ** 2

/** Definitions are exact or unknown: a statement that cannot be applied invalidates its table's definition. */
export class SchemaHistory {
  readonly #options: HistoryOptions
  /**
   * All tables and databases. An entry is null if its definition is unknown. A database has a definition without
   * columns, for its character set.
   */
  readonly #all: Map<string, TableDefinition | null>
  #text: string | null

  /** `text` is a serialized history, or empty. */
  constructor(options: HistoryOptions, text: string = '') {
    this.#options = options
    this.#text = text
    this.#all = new Map(text === '' ? [] : entriesIn(text))
  }

  /** All definitions, compressed, for an offset. */
  get text(): string {
    const params = { [constants.BROTLI_PARAM_QUALITY]: 4 }
    this.#text ??= brotliCompressSync(JSON.stringify([...this.#all]), { params }).toString('base64')
    return this.#text
  }

  get isEmpty(): boolean {
    return this.#all.size === 0
  }

  keyOf(name: Name): string {
    return this.#options.ignoresCase ? name.join('\0').toLowerCase() : name.join('\0')
  }

  /** undefined: there is no such table. null: its definition is unknown. */
  get(name: Name): TableDefinition | null | undefined {
    return this.#all.get(this.keyOf(name))
  }

  set(name: Name, table: TableDefinition | null | undefined): void {
    this.#text = null
    if (table === undefined) this.#all.delete(this.keyOf(name))
    else this.#all.set(this.keyOf(name), table)
  }

  /** Returns the statement's changes, even for tables unknown to the history. */
  apply(statement: Statement): readonly SchemaChange[] {
    const [first] = flatTokens(statement.sql, statement.mode)
    if (!FIRST_WORDS.has(first?.text.toUpperCase() ?? '')) return []
    const parts = Tokens.partsOf(statement.sql, statement.mode)
    // MariaDB's `SET STATEMENT a = 1, b = 2 FOR ...`
    if (parts[0]!.take('SET STATEMENT')) {
      while (parts.length > 0 && !parts[0]!.take('FOR')) if (parts[0]!.next() === undefined) parts.shift()
    }
    const changes = parts.length === 0 ? [] : this.#changes(parts, statement)
    const isDoubtful = statement.hasFailed === true || (statement.mode & SqlMode.oracle) !== 0
    if (isDoubtful) for (const { type, name } of changes) if (type !== 'TRUNCATE') this.set(name, null)
    return changes
  }

  #changes(parts: readonly Tokens[], statement: Statement): readonly SchemaChange[] {
    const from = parts[0]!
    const verb = from.next()?.text.toUpperCase()
    const isReplaced = from.take('OR REPLACE')
    while (from.take('ONLINE', 'OFFLINE', 'IGNORE'));
    if (verb === 'TRUNCATE') {
      from.take('TABLE')
      return [{ type: 'TRUNCATE', name: this.#nameIn(from, statement) }]
    }
    if (from.take('DATABASE', 'SCHEMA'))
      return [this.#database(verb as SchemaChange['type'], from, isReplaced, statement)]
    if (from.isAt('INDEX', 'UNIQUE', 'FULLTEXT', 'SPATIAL INDEX', 'VECTOR'))
      return [this.#index(verb === 'DROP', from, statement)]
    const isSequence = from.take('SEQUENCE')
    if (!isSequence && !from.take('TABLE', 'TABLES')) return []
    if (verb === 'CREATE') return [this.#create(parts, isSequence, statement)]
    const mayLack = from.take('IF EXISTS')
    if (verb === 'ALTER') return isSequence ? [] : [this.#alter(parts, statement)]
    return parts.map((part) => {
      const name = this.#nameIn(part, statement)
      if (verb === 'RENAME') {
        while (!part.isAtEnd && !part.take('TO')) part.next()
        const to = this.#nameIn(part, statement)
        return mayLack && this.get(name) === undefined
          ? { type: 'ALTER', name: to, oldName: name }
          : this.#rename(name, to)
      }
      this.set(name, undefined)
      return { type: 'DROP', name }
    })
  }

  #database(type: SchemaChange['type'], from: Tokens, isReplaced: boolean, statement: Statement): SchemaChange {
    const mayExist = from.take('IF NOT EXISTS')
    from.take('IF EXISTS')
    const isNamed = type !== 'ALTER' || !from.isAt('DEFAULT', 'CHARACTER', 'CHARSET', 'COLLATE', 'READ', 'ENCRYPTION')
    const name: Name = [isNamed ? from.name() : statement.database, '']
    if (type === 'DROP' || isReplaced) {
      for (const key of this.#all.keys()) if (key.startsWith(this.keyOf(name))) this.#all.delete(key)
      this.set(name, undefined)
    }
    if (type === 'DROP' || (mayExist && this.get(name) !== undefined)) return { type, name }
    let charset = type === 'CREATE' ? statement.serverCharset : this.get(name)?.charset
    while (!from.isAtEnd) {
      const found = charsetIn(from)
      if (found === null) from.next()
      else if (found !== '') charset = found === 'default' ? statement.serverCharset : found
    }
    this.set(name, charset === undefined ? null : { ...SEQUENCE, charset })
    return { type, name }
  }

  #create([from, ...options]: readonly Tokens[], isSequence: boolean, statement: Statement): SchemaChange {
    const mayExist = from!.take('IF NOT EXISTS')
    const name = this.#nameIn(from!, statement)
    // MySQL logs this statement even if the table exists.
    if (mayExist && !this.#options.isMariaDb && this.get(name) !== undefined) return { type: 'CREATE', name }
    this.#follow(name, () => {
      if (isSequence) return SEQUENCE
      const items = from!.group() ?? [from!]
      if (items[0]!.take('LIKE')) return this.get(this.#nameIn(items[0]!, statement)) ?? null
      if (items[0] === from) return null
      const table = this.#alteration({ ...SEQUENCE, charset: '' }, name, statement)
      for (const item of items) table.add(item)
      for (const part of [from!, ...options]) table.options(part)
      return table.result()
    })
    return { type: 'CREATE', name }
  }

  #alter(parts: readonly Tokens[], statement: Statement): SchemaChange {
    const from = parts[0]!
    const name = this.#nameIn(from, statement)
    if (from.take('WAIT')) from.next()
    from.take('NOWAIT')
    const renaming = parts.filter(
      (part) => part.isAt('RENAME') && !part.isAt('RENAME COLUMN', 'RENAME INDEX', 'RENAME KEY'),
    )
    this.#change(name, statement, (table) => {
      for (const part of parts) if (!renaming.includes(part)) table.clause(part)
    })
    const last = renaming.at(-1)
    if (last?.take('RENAME TO', 'RENAME AS', 'RENAME =', 'RENAME') !== true) return { type: 'ALTER', name }
    return this.#rename(name, this.#nameIn(last, statement))
  }

  #index(isDropped: boolean, from: Tokens, statement: Statement): SchemaChange {
    const isUnique = from.isAt('UNIQUE')
    while (!from.isAtEnd && !from.take('INDEX')) from.next()
    const mayExist = from.take('IF NOT EXISTS')
    from.take('IF EXISTS')
    const index = from.name()
    while (!from.isAtEnd && !from.take('ON')) from.next()
    const name = this.#nameIn(from, statement)
    this.#change(name, statement, (table) => {
      if (!mayExist) table.dropIndex(index)
      if (!isDropped) table.addIndex(index, from.group()!, isUnique, mayExist)
    })
    return { type: 'ALTER', name }
  }

  #rename(oldName: Name, name: Name): SchemaChange {
    const table = this.get(oldName) ?? null
    this.set(oldName, undefined)
    this.set(name, table)
    return { type: 'ALTER', name, oldName }
  }

  #change(name: Name, statement: Statement, change: (table: Alteration) => void): void {
    const old = this.get(name) ?? null
    if (old === null) return
    this.#follow(name, () => {
      const table = this.#alteration(old, name, statement)
      change(table)
      return table.result()
    })
  }

  #follow(name: Name, definition: () => TableDefinition | null): void {
    try {
      this.set(name, definition())
    } catch {
      // The definition can still be queried from the server, unless the table has changed again.
      this.set(name, null)
    }
  }

  #alteration(old: TableDefinition, [database]: Name, { mode }: Statement): Alteration {
    return new Alteration(old, { isMariaDb: this.#options.isMariaDb, mode }, () => {
      const charset = this.get([database, ''])?.charset
      if (charset === undefined) throw new DataError(`the character set of ${database} is unknown`)
      return charset
    })
  }

  #nameIn(from: Tokens, { database }: Statement): Name {
    const cased = (name: string): string => (this.#options.ignoresCase ? name.toLowerCase() : name)
    const first = cased(from.name())
    return from.take('.') ? [first, cased(from.name())] : [cased(database), first]
  }
}

function entriesIn(text: string): [string, TableDefinition | null][] {
  try {
    const json = brotliDecompressSync(Buffer.from(text, 'base64'), { maxOutputLength: MAX_JSON_BYTES })
    return JSON.parse(json.toString()) as [string, TableDefinition | null][]
  } catch (error) {
    throw new ConfigError('the schema history in the offset is damaged. Set snapshot.mode=recovery once', {
      cause: error,
    })
  }
}
