/** The clauses of one ALTER TABLE. CREATE TABLE adds its columns to an empty table in the same way. */

import { pushAll } from '@ottla/base/arrays'
import { DataError } from '../../../../errors.ts'
import {
  type ColumnClause,
  type Dialect,
  parseCharset,
  parseColumnClause,
  parseLiteral,
  withCharset,
} from './column.ts'
import { type Index, isSameName, type MySqlColumn, PRIMARY, type TableDefinition } from './table.ts'
import type { TokenCursor } from './tokens.ts'

const INDEX_KEYWORDS = [
  'CONSTRAINT',
  'PRIMARY',
  'UNIQUE',
  'KEY',
  'INDEX',
  'FULLTEXT',
  'SPATIAL',
  'VECTOR INDEX',
  'VECTOR KEY',
]
/** Clauses that affect neither columns nor keys. */
const IGNORED_CLAUSES = ['FOREIGN', 'CHECK', 'PARTITION', 'PERIOD FOR']

/** Clauses name the columns as they were before the statement, so nothing changes until `result`. */
export class TableAlteration {
  readonly #oldTable: TableDefinition
  readonly #dialect: Dialect
  readonly #databaseCharset: () => string
  /** Maps old columns to new ones, or to null if dropped. */
  readonly #changedColumns = new Map<MySqlColumn, MySqlColumn | null>()
  /** New columns and those that move, in the order of their clauses. */
  readonly #positioned: Pick<ColumnClause, 'column' | 'after'>[] = []
  #oldIndexes: readonly Index[]
  readonly #newIndexes: Index[] = []
  #charset: string
  #convertedTo: string | null = null

  /** `old.charset` is empty for a new table. */
  constructor(old: TableDefinition, dialect: Dialect, databaseCharset: () => string) {
    this.#oldTable = old
    this.#dialect = dialect
    this.#databaseCharset = databaseCharset
    this.#oldIndexes = old.indexes
    this.#charset = old.charset
  }

  /** Throws a DataError if the clause does not fit the table. */
  clause(tokens: TokenCursor): void {
    if (tokens.isAt('ADD SYSTEM VERSIONING', 'DROP SYSTEM VERSIONING')) throw new DataError('it has hidden columns')
    if (tokens.take('ADD')) {
      this.add(tokens)
    } else if (tokens.take('DROP')) {
      this.#drop(tokens)
    } else if (tokens.take('MODIFY')) {
      this.#replace(tokens, false)
    } else if (tokens.take('CHANGE')) {
      this.#replace(tokens, true)
    } else if (tokens.take('RENAME')) {
      this.#rename(tokens)
    } else if (tokens.take('ALTER')) {
      this.#setDefault(tokens)
    } else if (tokens.take('CONVERT TO')) {
      const charset = parseCharset(tokens)!
      this.#convertedTo = charset === 'default' ? this.#databaseCharset() : charset
      if (this.#charset === this.#oldTable.charset) this.#charset = this.#convertedTo
    } else {
      this.options(tokens)
    }
  }

  options(tokens: TokenCursor): void {
    while (!tokens.isAtEnd) {
      if (tokens.isAt('SELECT')) throw new DataError('its columns come from a query')
      const charset = parseCharset(tokens)
      if (charset === null) tokens.next()
      else if (charset !== '') this.#charset = charset === 'default' ? this.#databaseCharset() : charset
    }
  }

  /** Parses and adds a column, an index, or a parenthesized list of them. */
  add(tokens: TokenCursor): void {
    if (tokens.isAt(...IGNORED_CLAUSES)) return
    if (tokens.isAt(...INDEX_KEYWORDS)) return this.#addIndex(tokens)
    tokens.take('COLUMN')
    const ifNotExists = tokens.take('IF NOT EXISTS')
    for (const item of tokens.group() ?? [tokens]) {
      if (item !== tokens && item.isAt(...IGNORED_CLAUSES, ...INDEX_KEYWORDS)) {
        this.add(item)
        continue
      }
      const clause = parseColumnClause(item, this.#dialect)
      const known = [...this.#oldTable.columns, ...this.#positioned.map(({ column }) => column)]
      if (ifNotExists && known.some(({ name }) => isSameName(name, clause.column.name))) continue
      this.#positioned.push(clause)
      pushAll(this.#newIndexes, clause.indexes)
    }
  }

  addIndex(name: string, parts: readonly TokenCursor[], isUnique: boolean, ifNotExists: boolean): void {
    const columns = parts.filter((part) => part.peek()?.kind !== 'group').map((part) => part.name())
    if (ifNotExists && this.#oldIndexes.some((index) => isSameName(index.name, name || (columns[0] ?? '')))) return
    this.#newIndexes.push({ name, columns, isUnique: isUnique && columns.length === parts.length })
  }

  dropIndex(name: string): void {
    this.#oldIndexes = this.#oldIndexes.filter((index) => !isSameName(index.name, name))
  }

  #addIndex(tokens: TokenCursor): void {
    const isNamed = tokens.take('CONSTRAINT') && !tokens.isAt(...INDEX_KEYWORDS, ...IGNORED_CLAUSES)
    let ifNotExists = tokens.take('IF NOT EXISTS')
    let name = isNamed ? tokens.name() : ''
    if (tokens.isAt(...IGNORED_CLAUSES)) return
    const isPrimary = tokens.isAt('PRIMARY')
    const isUnique = tokens.isAt('PRIMARY', 'UNIQUE')
    tokens.take('PRIMARY', 'UNIQUE', 'FULLTEXT', 'SPATIAL', 'VECTOR')
    tokens.take('KEY', 'INDEX')
    ifNotExists = tokens.take('IF NOT EXISTS') || ifNotExists
    if (tokens.peek()?.kind !== 'group' && !tokens.isAt('USING')) name = tokens.name()
    if (tokens.take('USING', 'TYPE')) tokens.next()
    this.addIndex(isPrimary ? PRIMARY : name, tokens.group()!, isUnique, ifNotExists)
  }

  #drop(tokens: TokenCursor): void {
    if (tokens.isAt(...IGNORED_CLAUSES)) return
    if (tokens.take('PRIMARY KEY')) return this.dropIndex(PRIMARY)
    if (tokens.take('INDEX', 'KEY', 'CONSTRAINT')) {
      tokens.take('IF EXISTS')
      return this.dropIndex(tokens.name())
    }
    const old = this.#readExistingColumn(tokens)
    if (old !== null) this.#changedColumns.set(old, null)
  }

  #replace(tokens: TokenCursor, hasOldName: boolean): void {
    const old = this.#readExistingColumn(tokens, hasOldName)
    if (old === null) return
    const clause = parseColumnClause(tokens, this.#dialect)
    this.#changedColumns.set(old, clause.column)
    if (clause.after !== undefined) this.#positioned.push(clause)
    pushAll(this.#newIndexes, clause.indexes)
  }

  #rename(tokens: TokenCursor): void {
    if (tokens.take('INDEX', 'KEY')) {
      tokens.take('IF EXISTS')
      const [old, , name] = [tokens.name(), tokens.take('TO'), tokens.name()]
      this.#oldIndexes = this.#oldIndexes.map((index) => (isSameName(index.name, old) ? { ...index, name } : index))
      return
    }
    const old = this.#readExistingColumn(tokens)
    tokens.take('TO')
    if (old !== null) this.#changedColumns.set(old, { ...old, name: tokens.name() })
  }

  #setDefault(tokens: TokenCursor): void {
    if (tokens.isAt('INDEX', 'KEY', 'CHECK', 'CONSTRAINT')) return
    const old = this.#readExistingColumn(tokens)
    if (old === null || !tokens.isAt('SET DEFAULT', 'DROP DEFAULT')) return
    if (this.#changedColumns.has(old)) throw new DataError(`two clauses change column ${old.name}`)
    this.#changedColumns.set(old, { ...old, default: tokens.take('SET DEFAULT') ? parseLiteral(tokens) : undefined })
  }

  /** Reads a name and returns that existing column, or null if it is missing and the clause has IF EXISTS. */
  #readExistingColumn(tokens: TokenCursor, takesName: boolean = true): MySqlColumn | null {
    tokens.take('COLUMN')
    const ifExists = tokens.take('IF EXISTS')
    const name = takesName ? tokens.name() : tokens.peek()!.text
    const old = this.#oldTable.columns.find((column) => isSameName(column.name, name)) ?? null
    if (old === null && !ifExists) throw new DataError(`column ${name} does not exist`)
    return old
  }

  result(): TableDefinition {
    const charset = this.#charset === '' ? this.#databaseCharset() : this.#charset
    const moved = new Set(this.#positioned.map(({ column }) => column))
    const all = this.#oldTable.columns
      .flatMap((old) => this.#alteredColumn(old) ?? [])
      .filter((column) => !moved.has(column))
    for (const { column, after } of this.#positioned) {
      const before = typeof after === 'string' ? all.findIndex(({ name }) => isSameName(name, after)) : -1
      if (typeof after === 'string' && before < 0) throw new DataError(`column ${after} does not exist`)
      all.splice(after === undefined ? all.length : before + 1, 0, column)
    }
    const names = new Set(all.map(({ name }) => name.toLowerCase()))
    if (names.size < all.length) throw new DataError('two columns have the same name')
    const indexes = this.#indexes(names)
    const primary = indexes.find(({ name }) => name === PRIMARY)?.columns ?? []
    const columns = all.map((column) => ({
      ...withCharset(column, this.#convertedTo ?? column.charset ?? charset),
      ...(primary.some((name) => isSameName(name, column.name)) ? { isRequired: true } : {}),
    }))
    return { charset, columns, indexes }
  }

  #alteredColumn(old: MySqlColumn): MySqlColumn | null {
    return this.#changedColumns.has(old) ? this.#changedColumns.get(old)! : old
  }

  /** Removes dropped columns from indexes. An unnamed index is named after its first column. */
  #indexes(columns: ReadonlySet<string>): Index[] {
    const renamed = (name: string): string[] => {
      const now =
        this.#alteredColumn(this.#oldTable.columns.find((column) => isSameName(column.name, name))!)?.name ?? name
      return columns.has(now.toLowerCase()) ? [now] : []
    }
    const all = this.#oldIndexes
      .map((index) => ({ ...index, columns: index.columns.flatMap(renamed) }))
      .filter((index) => index.columns.length > 0)
    for (const index of this.#newIndexes) {
      // In MariaDB, the last part of an index may be a time period rather than a column.
      const known = index.columns.filter((name) => columns.has(name.toLowerCase()))
      let name = index.name || (known[0] ?? '')
      for (let count = 2; index.name === '' && all.some((other) => isSameName(other.name, name)); count++) {
        name = `${known[0]}_${count}`
      }
      all.push({ name, columns: known, isUnique: index.isUnique && known.length === index.columns.length })
    }
    return all
  }
}
