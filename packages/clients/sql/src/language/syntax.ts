/** The parts of a parsed query. */
import type { Decimal } from '@ottla/base'
import type { Time } from '../functions/time.ts'

/** An integer beyond 2^53 is a bigint, because a number would lose digits. */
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

interface Place {
  /** The position in the query. */
  readonly at: number
  /** As the user has written it. */
  readonly text: string
}

export interface ColumnExpression extends Place {
  readonly type: 'column'
  /** Names, and numbers for elements of lists. */
  readonly path: readonly [string, ...(string | number)[]]
  readonly isQuoted: boolean
}

export interface CallExpression extends Place {
  readonly type: 'call'
  /** Operators are calls, too: `+`, `and`, `is null`. */
  readonly name: string
  readonly args: readonly Expression[]
  /** `count(distinct customer)` */
  readonly isDistinct: boolean
}

export type Expression =
  | ColumnExpression
  | CallExpression
  | (Place & { readonly type: 'value'; readonly value: Value })
  | (Place & { readonly type: 'duration'; readonly ms: number })

export interface SelectItem {
  readonly expression: Expression
  readonly name: string | null
}

/** A topic in `from`. */
export interface SourceName {
  readonly topic: string
  readonly alias: string
  /** `from table sales`: each record replaces the last one with the same key. */
  readonly isTable: boolean
  readonly at: number
}

/** Adds the newest record of another topic that belongs to each record. */
export interface Join {
  readonly source: SourceName
  /** True if records without a partner stay. */
  readonly isLeft: boolean
  readonly on: Expression
}

/** Where a query begins to read. */
export type Start = 'beginning' | 'now' | { readonly agoMs: number }

/** Divides groups by time. */
export interface WindowClause {
  readonly type: 'tumbling' | 'hopping' | 'session'
  /** For sessions: the time without a record after which a session has ended. */
  readonly sizeMs: number
  readonly advanceMs: number
  readonly graceMs: number
}

export interface Order {
  readonly expression: Expression
  readonly isDescending: boolean
}

export interface Select {
  /** `*` is all fields. */
  readonly items: readonly (SelectItem | '*')[]
  readonly from: SourceName
  readonly start: Start
  readonly joins: readonly Join[]
  readonly where: Expression | null
  readonly window: WindowClause | null
  readonly groupBy: readonly Expression[]
  readonly having: Expression | null
  readonly orderBy: readonly Order[]
  /** Only the final result of each window. */
  readonly isFinal: boolean
  readonly limit: number | null
}

/** A query that goes on and writes its results to a topic of its own. */
export interface Create {
  readonly type: 'create'
  /** A table has one row for each key. */
  readonly kind: 'stream' | 'table'
  readonly name: string
  readonly select: Select
}

/** Deletes what `create` has made. */
export interface Drop {
  readonly type: 'drop'
  readonly name: string
}

export type Statement = Create | Drop | { readonly type: 'show' } | { readonly type: 'select'; readonly select: Select }
