import { type KStream, StreamsBuilder } from '@ottla/streams'
import { SqlError } from '../errors.ts'
import { typedJson } from '../functions/json.ts'
import type { Select } from '../language/syntax.ts'
import { evaluator, type Meaning } from './evaluate.ts'
import { hasAggregate } from './group.ts'
import { grouped } from './grouped-query.ts'
import { joined } from './join.ts'
import { projection } from './projection.ts'
import { isObject, type JsonObject, type Result, type Row, type Rows } from './row.ts'
import { Scope, type Source } from './scope.ts'

export interface Planned {
  readonly builder: StreamsBuilder
  /**
   * If `isTable` is true, a result replaces the last one with the same key, and null removes it. Otherwise, each result
   * is a new row.
   */
  readonly results: KStream<string, Result | null>
}

/** True if the result is a table whose rows change. */
export function isTable(select: Select): boolean {
  return select.from.isTable || isGrouped(select)
}

/** True if the keys of the results are the `id` of their rows. */
export function keepsKeys(select: Select): boolean {
  return select.joins.length === 0 && !isGrouped(select)
}

function isGrouped({ items, groupBy, having, window }: Select): boolean {
  const hasOne = items.some((item) => item !== '*' && hasAggregate(item.expression))
  return hasOne || groupBy.length > 0 || having !== null || window !== null
}

export interface PlanOptions {
  readonly sources: readonly Source[]
  /** Reads a topic. */
  readonly read: (builder: StreamsBuilder, source: Source) => KStream<string, Row>
  readonly now: () => number
  /** True if the caller sorts rows without groups. */
  readonly sortsRows?: boolean
}

/** Makes a topology that computes the query. Throws SqlError. */
export function planned(select: Select, { sources, read, now, sortsRows }: PlanOptions): Planned {
  const scope = new Scope(sources)
  const meaning: Meaning<Rows> = { column: (column) => scope.column(column), now }
  const builder = new StreamsBuilder({ value: typedJson })
  let rows = read(builder, sources[0]!).mapValues((row): Rows => [row], { name: 'rows' })
  for (const [at, join] of select.joins.entries()) rows = joined(builder, rows, join, at + 1, { scope, meaning, read })
  const where = select.where === null ? () => true : evaluator(select.where, meaning)
  if (select.from.isTable) {
    if (isGrouped(select) || select.joins.length > 0) {
      const advice = `Write "from ${select.from.topic}" to use all its changes`
      throw new SqlError(`"from table" cannot have groups, windows or joins. ${advice}`, select.from.at)
    }
    const result = resultOf(select, sources, meaning)
    const isThere = (row: Rows): boolean => row[0]!.value !== null && where(row) === true
    return {
      builder,
      results: rows.map((_key, row) => [row[0]!.id ?? '', isThere(row) ? result(row) : null], { name: 'select' }),
    }
  }
  rows = rows.filter((_key, row) => where(row) === true, { name: 'where' })
  if (isGrouped(select)) return { builder, results: grouped(select, rows, meaning) }
  const [order] = select.orderBy
  if (order !== undefined && sortsRows !== true) {
    throw new SqlError(
      'there are new rows all the time, so "order by" needs "group by". Or sort the existing rows with `ottla sql -e`',
      order.expression.at,
    )
  }
  return { builder, results: rows.mapValues<Result | null>(resultOf(select, sources, meaning), { name: 'select' }) }
}

function resultOf(
  { items, orderBy }: Select,
  sources: readonly Source[],
  meaning: Meaning<Rows>,
): (rows: Rows) => Result {
  const row = projection(items, meaning, (rows) => allFields(rows, sources))
  const order = orderBy.map(({ expression }) => evaluator(expression, meaning))
  return (rows) => ({ row: row(rows), order: order.map((one) => one(rows)) })
}

/** The fields for `*`. If two topics have the same field, the second one gets the name of its topic. */
function allFields(rows: Rows, sources: readonly Source[]): JsonObject {
  const all: Record<string, JsonObject[string]> = {}
  for (const [at, row] of rows.entries()) {
    if (row === null) continue
    const fields = isObject(row.value) ? row.value : { _value: row.value }
    for (const [name, value] of Object.entries(fields)) {
      all[Object.hasOwn(all, name) ? `${sources[at]!.alias}.${name}` : name] = value
    }
  }
  return all
}
