/** Selects the tables and columns to capture, and their topics. */

import type { Schema } from '../../data/schema.ts'
import type { Fields } from '../../data/values.ts'
import { ColumnRules } from './column-rules.ts'
import type { CaptureConfig, CaptureContext } from './config.ts'
import { type CapturedColumn, CapturedTable } from './envelope.ts'
import { compilePattern, createNameMatcher, nameFilter, parseKeyPatterns } from './patterns.ts'
import { keyColumn, valueColumn } from './table-mode/columns.ts'

type NameFilter = (name: string) => boolean

/** The owner of a table is its schema in PostgreSQL, and its database in MySQL. */
export type TableId = readonly [owner: string, table: string]

export class TableFilter {
  readonly #context: CaptureContext
  readonly #source: Schema
  readonly #rules: ColumnRules
  readonly #hasOwner: NameFilter
  readonly #hasTable: NameFilter
  readonly #hasColumn: NameFilter
  readonly #isInSnapshot: NameFilter
  readonly #keys: readonly NameFilter[]
  readonly #warnings = new Set<string>()

  /** `source` is the schema of the field `source` in the records. */
  constructor(context: CaptureContext, source: Schema, owners: readonly string[], excludedOwners: readonly string[]) {
    const { config } = context
    this.#context = context
    this.#source = source
    this.#rules = new ColumnRules(context, (message, fields) => this.warnOnce(message, fields))
    this.#hasOwner = nameFilter(owners, excludedOwners)
    this.#hasTable = nameFilter(config['table.include.list'], config['table.exclude.list'])
    this.#hasColumn = nameFilter(config['column.include.list'], config['column.exclude.list'])
    this.#isInSnapshot = nameFilter(config['snapshot.include.collection.list'], [])
    this.#keys = parseKeyPatterns(config['message.key.columns'])!.map((pattern) => createNameMatcher([pattern]))
  }

  has(name: TableId): boolean {
    return isSignalTable(this.#context.config, name) || (this.#hasOwner(name[0]) && this.#hasTable(name.join('.')))
  }

  hasOwner(owner: string): boolean {
    return this.#hasOwner(owner)
  }

  /** Deduplicates warnings, because a table may be described many times. */
  warnOnce(message: string, fields: Fields): void {
    const warning = JSON.stringify([message, fields])
    if (!this.#warnings.has(warning)) this.#context.logger.log('warn', message, fields)
    this.#warnings.add(warning)
  }

  /** The captured tables, in the order of `table.include.list`. */
  among<T>(tables: readonly T[], nameOf: (table: T) => TableId): T[] {
    const patterns = this.#context.config['table.include.list'].map(compilePattern)
    const rank = (table: T): number => patterns.findIndex((pattern) => pattern.matches(nameOf(table).join('.')))
    return tables.filter((table) => this.has(nameOf(table))).sort((a, b) => rank(a) - rank(b))
  }

  isInSnapshot(name: TableId): boolean {
    return this.#isInSnapshot(name.join('.'))
  }

  /** The user's own query for the snapshot of a table. */
  snapshotQuery(name: TableId): string | null {
    const { config, props } = this.#context
    const listed = config['snapshot.select.statement.overrides'].find(
      (candidate) => normalizeName(candidate) === normalizeName(name.join('.')),
    )
    return listed === undefined ? null : props[`snapshot.select.statement.overrides.${listed}`]!.replace(/;\s*$/, '')
  }

  /**
   * `describe` is called only for captured and key columns, so other columns may have unsupported types. It returns
   * null to omit a column.
   */
  capture<C extends { readonly name: string }>(
    name: TableId,
    columns: readonly C[],
    primaryKey: readonly string[],
    describe: (column: C, isKey: boolean) => CapturedColumn | null,
  ): CapturedTable {
    const table = name.join('.')
    const names = columns.map((column) => column.name)
    const customKeys = this.#keys.flatMap((matches) => names.filter((column) => matches(`${table}.${column}`)))
    const keys = customKeys.length === 0 ? primaryKey : [...new Set(customKeys)]
    const isCaptured = (column: string): boolean => this.#hasColumn(`${table}.${column}`)
    const isSignals = isSignalTable(this.#context.config, name)
    const described = columns.map((column) => {
      const isKey = keys.includes(column.name) || primaryKey.includes(column.name)
      return isKey || isSignals || isCaptured(column.name) ? describe(column, isKey) : null
    })
    const isTableMode = this.#context.config['ottla.table.mode']
    const values = described.map((column) => {
      if (column === null || !isCaptured(column.name)) return null
      const isKey = keys.includes(column.name)
      return this.#rules.apply(table, isTableMode ? valueColumn(column, isKey) : column, isKey)
    })
    return new CapturedTable(this.#context, {
      name,
      names,
      columns: described.map((column) =>
        isTableMode && column !== null && keys.includes(column.name) ? keyColumn(column) : column,
      ),
      values,
      primaryKey,
      keys,
      source: this.#source,
    })
  }
}

export function isSignalTable(config: CaptureConfig, name: TableId): boolean {
  return normalizeName(config['signal.data.collection']) === normalizeName(name.join('.'))
}

function normalizeName(table: string): string {
  return table.replaceAll(/["`]/g, '').trim().toLowerCase()
}
