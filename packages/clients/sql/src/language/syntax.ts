/** The abstract syntax tree. */

import type { Decimal } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import type { Time } from '../functions/time.ts'
import type { SqlType } from '../types/type.ts'

/** An integer beyond 2^53 is a bigint, because a number would lose precision. */
export type Value =
  | string
  | number
  | bigint
  | Decimal
  | Time
  | Buffer
  | boolean
  | null
  | readonly Value[]
  | { readonly [name: string]: Value }

/** An identifier. */
export interface Name {
  readonly text: string
  readonly isQuoted: boolean
  readonly at: number
}

/** As in ksqlDB, a declared name is upper case unless it has quotes. */
export function declaredName({ text, isQuoted }: Pick<Name, 'text' | 'isQuoted'>): string {
  return isQuoted ? text : text.toUpperCase()
}

interface SourceLocation {
  /** The position in the query. */
  readonly at: number
  /** The original source text. */
  readonly text: string
}

export interface ColumnExpression extends SourceLocation {
  readonly type: 'column'
  /** The dot-separated names. The first may be a source alias. */
  readonly path: readonly [string, ...string[]]
  readonly isQuoted: boolean
}

export interface CallExpression extends SourceLocation {
  readonly type: 'call'
  /** Operators are calls, too: `+`, `and`, `is null`, `->`, `[]`. */
  readonly name: string
  readonly args: readonly Expression[]
  /** `count(distinct customer)` */
  readonly isDistinct: boolean
  /** The type of a `cast`. */
  readonly to?: SqlType
  /** The parameters of a `lambda`, the fields of a `struct`, or the field of `->`. */
  readonly names?: readonly Name[]
}

export type Expression =
  | ColumnExpression
  | CallExpression
  | (SourceLocation & { readonly type: 'value'; readonly value: Value; readonly of: SqlType })
  | (SourceLocation & { readonly type: 'duration'; readonly ms: number })

export function conjunctsOf(condition: Expression): Expression[] {
  return condition.type === 'call' && condition.name === 'and' ? condition.args.flatMap(conjunctsOf) : [condition]
}

/** Includes the references to lambda parameters, which look like columns. */
export function columnsIn(expression: Expression): ColumnExpression[] {
  if (expression.type === 'column') return [expression]
  return expression.type === 'call' ? expression.args.flatMap(columnsIn) : []
}

export interface SelectItem {
  readonly expression: Expression
  readonly name: Name | null
}

/** `*`, `orders.*`, or `address->*`. */
export interface Star {
  readonly source: string | null
  readonly struct: Expression | null
  readonly at: number
}

export const isStar = (item: SelectItem | Star): item is Star => 'source' in item

/** A stream, a table or an undeclared topic in `from`. */
export interface SourceName {
  readonly name: Name
  readonly alias: Name
  /** `from table sales`: each record replaces the last one with the same key. */
  readonly isTable: boolean
}

export interface Join {
  readonly source: SourceName
  /** Determines which sides keep unmatched rows. */
  readonly type: 'inner' | 'left' | 'right' | 'full'
  readonly on: Expression
  /** The window of a stream-stream join. */
  readonly within: { readonly beforeMs: number; readonly afterMs: number; readonly graceMs: number | null } | null
}

/** Where a query begins to read. */
export type Start = 'beginning' | 'now' | { readonly agoMs: number }

export interface WindowClause {
  readonly type: 'tumbling' | 'hopping' | 'session'
  /** For sessions, the inactivity gap. */
  readonly sizeMs: number
  readonly advanceMs: number
  /** null if the query sets no grace period. */
  readonly graceMs: number | null
  /** How long a window remains available to pull queries. */
  readonly retentionMs: number | null
}

export interface Order {
  readonly expression: Expression
  readonly isDescending: boolean
}

export interface Select {
  readonly items: readonly (SelectItem | Star)[]
  readonly from: SourceName
  /** null: the setting `auto.offset.reset` decides. */
  readonly start: Start | null
  readonly joins: readonly Join[]
  readonly where: Expression | null
  readonly window: WindowClause | null
  readonly groupBy: readonly Expression[]
  readonly partitionBy: readonly Expression[]
  readonly having: Expression | null
  readonly orderBy: readonly Order[]
  /** null for a pull query, which ends after the existing records. `final` has one result for each window. */
  readonly emit: 'changes' | 'final' | null
  readonly limit: number | null
}

/** The names in the `from` and `join` clauses. */
export function sourceNamesOf({ from, joins }: Select): Name[] {
  return [from.name, ...joins.map(({ source }) => source.name)]
}

/**
 * True if the query may refer to a column with one of these upper-case names. Names are not resolved, so the field in
 * `address._key` counts too.
 */
export function mentionsColumn(select: Select, names: readonly string[]): boolean {
  return expressionsOf(select).some(
    (expression) => expression.type === 'column' && expression.path.some((name) => names.includes(name.toUpperCase())),
  )
}

/** All expressions of a query, with their subexpressions. */
export function expressionsOf({ items, joins, where, groupBy, partitionBy, having, orderBy }: Select): Expression[] {
  const all = [
    ...items.map((item) => (isStar(item) ? item.struct : item.expression)),
    ...joins.map(({ on }) => on),
    ...orderBy.map(({ expression }) => expression),
    where,
    having,
    ...groupBy,
    ...partitionBy,
  ].filter((expression) => expression !== null)
  for (const expression of all) {
    if (expression.type === 'call') pushAll(all, expression.args)
  }
  return all
}

export type SourceKind = 'stream' | 'table'

export interface ColumnDefinition {
  readonly name: string
  readonly type: SqlType
  /** A header column holds all headers or, if `header` is set, the last value of that header. */
  readonly role: 'key' | 'value' | 'header'
  readonly header?: string
}

/** The properties of `with (...)`, by their names in upper case. */
export type Properties = Readonly<Record<string, string>>

export interface Create {
  readonly type: 'create'
  readonly kind: SourceKind
  readonly name: Name
  readonly ifExists: 'fail' | 'skip' | 'replace'
  /** `create source stream`: nothing can write to it. */
  readonly isReadOnly: boolean
  readonly columns: readonly ColumnDefinition[]
  readonly properties: Properties
  /** The query of `create ... as select`. */
  readonly select: Select | null
}

export interface InsertSelect {
  readonly type: 'insert select'
  readonly name: Name
  readonly properties: Properties
  readonly select: Select
}

export interface InsertValues {
  readonly type: 'insert values'
  readonly name: Name
  /** Empty for all columns. */
  readonly columns: readonly Name[]
  readonly values: readonly Expression[]
}

export interface Drop {
  readonly type: 'drop'
  readonly kind: SourceKind
  readonly name: Name
  readonly ifExists: boolean
  readonly deletesTopic: boolean
}

/** A read-only statement about the catalog. */
export type InspectStatement =
  | { readonly type: 'show'; readonly what: 'streams' | 'tables' | 'topics' | 'all topics' | 'queries' | 'functions' }
  | { readonly type: 'show'; readonly what: 'variables'; readonly variables: readonly Variable[] }
  | { readonly type: 'describe'; readonly name: Name }
  | { readonly type: 'describe function'; readonly name: Name }
  | { readonly type: 'explain'; readonly subject: Name | Statement }

export type QueryAction = 'terminate' | 'pause' | 'resume'

export type StatementBody =
  | Create
  | InsertSelect
  | InsertValues
  | Drop
  | InspectStatement
  | { readonly type: 'select'; readonly select: Select }
  /** `id` is null for all queries. */
  | { readonly type: QueryAction; readonly id: Name | null }
  /** `value` is null for `unset`. */
  | { readonly type: 'set'; readonly name: string; readonly value: string | null }

/** The positions in a statement count from the start of its `text`. */
export type Statement = StatementBody & { readonly text: string }

export type Variable = Readonly<Record<'name' | 'value', string>>
