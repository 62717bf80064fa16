/** The definition of a table. The schema history stores it as JSON. */

/** `bytes` is decoded as Latin-1. `now` stands for CURRENT_TIMESTAMP. */
export interface Literal {
  readonly kind: 'string' | 'number' | 'bytes' | 'now'
  readonly text: string
}

export interface MySqlColumn {
  readonly name: string
  /** The canonical name, such as `int` for `INTEGER`. */
  readonly type: string
  /** The numbers in parentheses: a length, a precision or the fractional-second digits, and a scale. */
  readonly length?: number | undefined
  readonly scale?: number | undefined
  /** The values of an enum or a set. */
  readonly labels?: readonly string[] | undefined
  /** Only for character types. */
  readonly charset?: string | undefined
  readonly isUnsigned?: boolean | undefined
  readonly isRequired?: boolean | undefined
  readonly isAutoIncremented?: boolean | undefined
  readonly isGenerated?: boolean | undefined
  /** Undefined if there is no default, or it is an expression. */
  readonly default?: Literal | undefined
}

export interface Index {
  /** Empty until the table gives it a name. */
  readonly name: string
  readonly columns: readonly string[]
  /** Always false for an expression index. */
  readonly isUnique: boolean
}

export interface TableDefinition {
  /** The default for new columns. */
  readonly charset: string
  readonly columns: readonly MySqlColumn[]
  readonly indexes: readonly Index[]
}

export const PRIMARY = 'PRIMARY'

/** Column and index names are case-insensitive. */
export function isSameName(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase()
}

/** The key columns: the primary key, or else a unique index, preferably one without nullable columns. */
export function keyColumnsOf({ columns, indexes }: TableDefinition): readonly string[] {
  const keys = indexes
    .filter(({ isUnique }) => isUnique)
    .sort((a, b) => Number(b.name === PRIMARY) - Number(a.name === PRIMARY))
    .map((index) => index.columns.map((name) => columns.find((column) => isSameName(column.name, name))!))
  return (keys.find((key) => key.every(({ isRequired }) => isRequired)) ?? keys[0] ?? []).map(({ name }) => name)
}
