/** The tables and columns that the settings of a connector choose, and the topics for them. */
import type { Schema } from '../../data/schema.ts'
import { type CaptureConfig, patternOf } from './config.ts'
import { type CapturedColumn, CapturedTable } from './envelope.ts'

type Chooser = (name: string) => boolean

/** The owner of a table is its schema in PostgreSQL, and its database in MySQL. */
type Name = readonly [owner: string, table: string]

export class ChosenTables {
  readonly #config: CaptureConfig
  readonly #source: Schema
  readonly #hasOwner: Chooser
  readonly #hasTable: Chooser
  readonly #hasColumn: Chooser

  /** `source` is the schema of the field `source` in the records. */
  constructor(config: CaptureConfig, source: Schema, owners: readonly string[], excludedOwners: readonly string[]) {
    this.#config = config
    this.#source = source
    this.#hasOwner = chooser(owners, excludedOwners)
    this.#hasTable = chooser(config['table.include.list'], config['table.exclude.list'])
    this.#hasColumn = chooser(config['column.include.list'], config['column.exclude.list'])
  }

  has(name: Name): boolean {
    return this.#hasOwner(name[0]) && this.#hasTable(name.join('.'))
  }

  /** The chosen tables, in the order of `table.include.list`. */
  among<T>(tables: readonly T[], nameOf: (table: T) => Name): T[] {
    const patterns = this.#config['table.include.list'].map(patternOf)
    const place = (table: T): number => patterns.findIndex((pattern) => pattern.matches(nameOf(table).join('.')))
    return tables.filter((table) => this.has(nameOf(table))).sort((a, b) => place(a) - place(b))
  }

  /** `describe` gets only the chosen columns, so the others may have a type that the connector cannot read. */
  capture<C extends { readonly name: string }>(
    name: Name,
    columns: readonly C[],
    keys: readonly string[],
    describe: (column: C) => CapturedColumn,
  ): CapturedTable {
    const fullName = name.join('.')
    return new CapturedTable(
      `${this.#config['topic.prefix']}.${fullName}`.replaceAll(/[^\w.-]/g, '_'),
      columns.map((column) => (this.#hasColumn(`${fullName}.${column.name}`) ? describe(column) : null)),
      keys,
      this.#source,
      this.#config['tombstones.on.delete'],
    )
  }
}

/** Tells whether a setting `X.include.list` or `X.exclude.list` chooses a name. */
function chooser(included: readonly string[], excluded: readonly string[]): Chooser {
  const [wanted, unwanted] = [included.map(patternOf), excluded.map(patternOf)]
  return (name) =>
    (wanted.length === 0 || wanted.some((pattern) => pattern.matches(name))) &&
    !unwanted.some((pattern) => pattern.matches(name))
}
