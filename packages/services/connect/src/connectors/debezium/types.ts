import type { Schema } from '../../data/schema.ts'

export interface TypeModes {
  readonly 'decimal.handling.mode': string
  readonly 'time.precision.mode': string
}

/** What becomes of the values of a column. */
export interface ColumnType {
  readonly schema: Schema
  readonly read: (text: string) => unknown
  /** Stands for zero or nothing. By default, it depends on the type of the schema. */
  readonly empty?: unknown
}
