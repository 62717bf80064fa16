/** The clauses of one ALTER TABLE. CREATE TABLE adds its columns to an empty table in the same way. */
import { DataError } from '../../../../errors.ts'
import { type ColumnClause, charsetIn, columnClause, type Dialect, literalIn, withCharset } from './column.ts'
import { type Index, isSameName, type MySqlColumn, PRIMARY, type TableDefinition } from './table.ts'
import type { Tokens } from './tokens.ts'

const INDEXES = ['CONSTRAINT', 'PRIMARY', 'UNIQUE', 'KEY', 'INDEX', 'FULLTEXT', 'SPATIAL', 'VECTOR INDEX', 'VECTOR KEY']
/** Clauses that affect neither columns nor keys. */
const OTHER_PARTS = ['FOREIGN', 'CHECK', 'PARTITION', 'PERIOD FOR']

/** Clauses name the columns as they were before the statement, so nothing changes until `result`. */
export class Alteration {
  readonly #old: TableDefinition
  readonly #dialect: Dialect
  readonly #databaseCharset: () => string
  /** Maps old columns to new ones, or to null if dropped. */
  readonly #changed = new Map<MySqlColumn, MySqlColumn | null>()
  /** New columns and those that move, in the order of their clauses. */
  readonly #placed: Pick<ColumnClause, 'column' | 'after'>[] = []
  #oldIndexes: readonly Index[]
  readonly #newIndexes: Index[] = []
  #charset: string
  #convertedTo: string | null = null

  /** `old.charset` is empty for a new table. */
  constructor(old: TableDefinition, dialect: Dialect, databaseCharset: () => string) {
    this.#old = old
    this.#dialect = dialect
    this.#databaseCharset = databaseCharset
    this.#oldIndexes = old.indexes
    this.#charset = old.charset
  }

  /** Throws a DataError if the clause does not fit the table. */
  clause(from: Tokens): void {
    if (from.isAt('ADD SYSTEM VERSIONING', 'DROP SYSTEM VERSIONING')) throw new DataError('it has hidden columns')
    if (from.take('ADD')) this.add(from)
    else if (from.take('DROP')) this.#drop(from)
    else if (from.take('MODIFY')) this.#replace(from, false)
    else if (from.take('CHANGE')) this.#replace(from, true)
    else if (from.take('RENAME')) this.#rename(from)
    else if (from.take('ALTER')) this.#setDefault(from)
    else if (from.take('CONVERT TO')) {
      const charset = charsetIn(from)!
      this.#convertedTo = charset === 'default' ? this.#databaseCharset() : charset
      if (this.#charset === this.#old.charset) this.#charset = this.#convertedTo
    } else this.options(from)
  }

  options(from: Tokens): void {
    while (!from.isAtEnd) {
      if (from.isAt('SELECT')) throw new DataError('its columns come from a query')
      const charset = charsetIn(from)
      if (charset === null) from.next()
      else if (charset !== '') this.#charset = charset === 'default' ? this.#databaseCharset() : charset
    }
  }

  /** A column, an index, or a list of them. */
  add(from: Tokens): void {
    if (from.isAt(...OTHER_PARTS)) return
    if (from.isAt(...INDEXES)) return this.#addIndex(from)
    from.take('COLUMN')
    const mayExist = from.take('IF NOT EXISTS')
    for (const item of from.group() ?? [from]) {
      if (item !== from && item.isAt(...OTHER_PARTS, ...INDEXES)) {
        this.add(item)
        continue
      }
      const clause = columnClause(item, this.#dialect)
      const known = [...this.#old.columns, ...this.#placed.map(({ column }) => column)]
      if (mayExist && known.some(({ name }) => isSameName(name, clause.column.name))) continue
      this.#placed.push(clause)
      this.#newIndexes.push(...clause.indexes)
    }
  }

  addIndex(name: string, parts: readonly Tokens[], isUnique: boolean, mayExist: boolean): void {
    const columns = parts.filter((part) => part.peek()?.kind !== 'group').map((part) => part.name())
    if (mayExist && this.#oldIndexes.some((index) => isSameName(index.name, name || (columns[0] ?? '')))) return
    this.#newIndexes.push({ name, columns, isUnique: isUnique && columns.length === parts.length })
  }

  dropIndex(name: string): void {
    this.#oldIndexes = this.#oldIndexes.filter((index) => !isSameName(index.name, name))
  }

  #addIndex(from: Tokens): void {
    const isNamed = from.take('CONSTRAINT') && !from.isAt(...INDEXES, ...OTHER_PARTS)
    let mayExist = from.take('IF NOT EXISTS')
    let name = isNamed ? from.name() : ''
    if (from.isAt(...OTHER_PARTS)) return
    const [isPrimary, isUnique] = [from.isAt('PRIMARY'), from.isAt('PRIMARY', 'UNIQUE')]
    from.take('PRIMARY', 'UNIQUE', 'FULLTEXT', 'SPATIAL', 'VECTOR')
    from.take('KEY', 'INDEX')
    mayExist = from.take('IF NOT EXISTS') || mayExist
    if (from.peek()?.kind !== 'group' && !from.isAt('USING')) name = from.name()
    if (from.take('USING', 'TYPE')) from.next()
    this.addIndex(isPrimary ? PRIMARY : name, from.group()!, isUnique, mayExist)
  }

  #drop(from: Tokens): void {
    if (from.isAt(...OTHER_PARTS)) return
    if (from.take('PRIMARY KEY')) return this.dropIndex(PRIMARY)
    if (from.take('INDEX', 'KEY', 'CONSTRAINT')) {
      from.take('IF EXISTS')
      return this.dropIndex(from.name())
    }
    const old = this.#named(from)
    if (old !== null) this.#changed.set(old, null)
  }

  #replace(from: Tokens, hasOldName: boolean): void {
    const old = this.#named(from, hasOldName)
    if (old === null) return
    const clause = columnClause(from, this.#dialect)
    this.#changed.set(old, clause.column)
    if (clause.after !== undefined) this.#placed.push(clause)
    this.#newIndexes.push(...clause.indexes)
  }

  #rename(from: Tokens): void {
    if (from.take('INDEX', 'KEY')) {
      from.take('IF EXISTS')
      const [old, , name] = [from.name(), from.take('TO'), from.name()]
      this.#oldIndexes = this.#oldIndexes.map((index) => (isSameName(index.name, old) ? { ...index, name } : index))
      return
    }
    const old = this.#named(from)
    from.take('TO')
    if (old !== null) this.#changed.set(old, { ...old, name: from.name() })
  }

  #setDefault(from: Tokens): void {
    if (from.isAt('INDEX', 'KEY', 'CHECK', 'CONSTRAINT')) return
    const old = this.#named(from)
    if (old === null || !from.isAt('SET DEFAULT', 'DROP DEFAULT')) return
    if (this.#changed.has(old)) throw new DataError(`two clauses change the column ${old.name}`)
    this.#changed.set(old, { ...old, default: from.take('SET DEFAULT') ? literalIn(from) : undefined })
  }

  /** Reads a name and returns that existing column, or null if it is missing and the clause has IF EXISTS. */
  #named(from: Tokens, takesName: boolean = true): MySqlColumn | null {
    from.take('COLUMN')
    const mayLack = from.take('IF EXISTS')
    const name = takesName ? from.name() : from.peek()!.text
    const old = this.#old.columns.find((column) => isSameName(column.name, name)) ?? null
    if (old === null && !mayLack) throw new DataError(`there is no column ${name}`)
    return old
  }

  result(): TableDefinition {
    const charset = this.#charset === '' ? this.#databaseCharset() : this.#charset
    const moved = new Set(this.#placed.map(({ column }) => column))
    const all = this.#old.columns.flatMap((old) => this.#newOf(old) ?? []).filter((column) => !moved.has(column))
    for (const { column, after } of this.#placed) {
      const before = typeof after === 'string' ? all.findIndex(({ name }) => isSameName(name, after)) : -1
      if (typeof after === 'string' && before < 0) throw new DataError(`there is no column ${after}`)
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

  #newOf(old: MySqlColumn): MySqlColumn | null {
    return this.#changed.has(old) ? this.#changed.get(old)! : old
  }

  /** Removes dropped columns from indexes. An unnamed index is named after its first column. */
  #indexes(columns: ReadonlySet<string>): Index[] {
    const renamed = (name: string): string[] => {
      const now = this.#newOf(this.#old.columns.find((column) => isSameName(column.name, name))!)?.name ?? name
      return columns.has(now.toLowerCase()) ? [now] : []
    }
    const all = this.#oldIndexes
      .map((index) => ({ ...index, columns: index.columns.flatMap(renamed) }))
      .filter((index) => index.columns.length > 0)
    for (const index of this.#newIndexes) {
      // MariaDB's index may end with a period.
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
