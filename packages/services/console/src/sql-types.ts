/** API types for SQL. This file may import only other API types. */
import type { Int64 } from './api-types.ts'

export interface SqlPage {
  readonly queries: readonly SqlQueryRow[]
  /** The declared streams and tables. */
  readonly sources: readonly SqlSourceRow[]
}

/** A persistent query. */
export interface SqlQueryRow {
  readonly id: string
  readonly statement: string
  readonly isPaused: boolean
  /** The records that the SQL server has dropped since it started. null without READ for the sources. */
  readonly lateRecords: number | null
  readonly skippedRecords: number | null
  readonly unmatchedRecords: number | null
  readonly roundedRecords: number | null
  readonly failedExpressions: number | null
  /** Why the query has failed. null while it is running. */
  readonly failure: string | null
  /** Describes the last skipped record or failed expression. */
  readonly problem: string | null
  readonly reads: readonly string[]
  readonly writes: readonly string[]
  readonly group: string
  /** The lag in records. null before the first commit. */
  readonly unread: Int64 | null
  readonly lagMs: number | null
  /** The input rate, in records per second. */
  readonly perSecond: number | null
}

export interface SqlSourceRow {
  readonly name: string
  readonly kind: 'stream' | 'table'
  readonly topic: string
  readonly columns: readonly string[]
}

/** A line of the response to statements. */
export interface SqlProgress {
  /** Replaces the previous result. */
  readonly result?: SqlResult
  /** A statement's outcome, a skipped record, or a masking notice. */
  readonly note?: string
}

export interface SqlResult {
  readonly columns: readonly SqlColumn[]
  /** Each has a string or null for each column. Long strings are cut off. */
  readonly rows: readonly (readonly (string | null)[])[]
  /** Also counts the rows that are left out. */
  readonly total: number
  /**
   * `first`: more rows exist. `newest`: the rows of a stream, the newest first. `table`: the first rows of a live
   * table. `windows`: the latest windows of a live table.
   */
  readonly kind: 'whole' | 'first' | 'newest' | 'table' | 'windows'
  /** True if the query computes one row per key or window, rather than a list of events. */
  readonly isTable: boolean
  /** False while the query reads the records that existed at its start. */
  readonly isCaughtUp: boolean
}

export interface SqlColumn {
  readonly name: string
  readonly isNumber: boolean
  readonly isKey: boolean
  /** Set for a window bound or a record timestamp. Numbers are then epoch ms. */
  readonly time: 'window' | 'record' | null
}

export interface SqlCheck {
  /** The first syntax error. null if the statements parse. */
  readonly syntaxError: SqlSyntaxError | null
}

export interface SqlSyntaxError {
  readonly message: string
  /** The character offset in the statements. */
  readonly offset: number | null
}

export interface SqlFields {
  readonly fields: readonly SqlField[]
}

/** A column, or a field of a struct. */
export interface SqlField {
  readonly name: string
  readonly type: string
  /** Empty unless the type is STRUCT. */
  readonly fields: readonly SqlField[]
}
