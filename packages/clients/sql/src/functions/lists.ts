/** Aggregates that keep several values. */

import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { type JsonObject } from '../plan/row.ts'
import { arrayOf, BIGINT, mapOf } from '../types/type.ts'
import type { Aggregate, AggregateFactory } from './aggregates.ts'
import { distinct } from './collections.ts'
import { compareValues } from './comparisons.ts'
import { equalityKey } from './json.ts'
import { asText } from './text.ts'

/** ksqlDB's limit. Later values are omitted. */
const MAX_ITEMS = 1000

type Items = readonly Value[]
type Counts = readonly (readonly [key: string, count: number])[]

/** `keep` receives all values, oldest first, and returns those to retain. */
function listAggregate(keep: (all: Items) => Items): Omit<Aggregate, 'type'> {
  return {
    initial: () => [],
    add: (state, value) => keep([...(state as Items), value]),
    merge: (state, other) => keep([...(state as Items), ...(other as Items)]),
    result: (state) => state,
  }
}

function countOf(value: Value | undefined): number {
  if (Number.isInteger(value) && (value as number) >= 1 && (value as number) <= MAX_ITEMS) return value as number
  throw new SqlError(`the aggregate's number of values must be from 1 to ${MAX_ITEMS}`)
}

/** Accepts `(value)` or `(value, count)`. A trailing `false` argument retains nulls. */
const byOffsetAggregate =
  (isLatest: boolean): AggregateFactory =>
  (type, options) => {
    const acceptsNull = options.at(-1) === false
    const [count, ...others] = typeof options.at(-1) === 'boolean' ? options.slice(0, -1) : options
    const size = count === undefined ? 1 : countOf(others.length > 0 ? null : count)
    const aggregate = {
      ...listAggregate((all) => (isLatest ? all.slice(-size) : all.slice(0, size))),
      acceptsNull,
      needsOrder: true,
    }
    if (count !== undefined) return { ...aggregate, type: arrayOf(type) }
    return { ...aggregate, type, result: (state) => (state as Items)[0] ?? null }
  }

const topKAggregate =
  (prepare: (all: Items) => Items): AggregateFactory =>
  (type, [count]) => {
    const size = countOf(count)
    return {
      ...listAggregate((all) =>
        prepare(all)
          .toSorted((left, right) => compareValues(right, left))
          .slice(0, size),
      ),
      type: arrayOf(type),
    }
  }

/** `topk` with additional columns. Its input is a struct that is ranked by `sort_col`. */
const topRows: AggregateFactory = (type, [count]) => {
  const size = countOf(count)
  const rank = (row: Value): Value => (row as JsonObject)['sort_col']!
  const keep = (rows: Items): Items =>
    rows
      .filter((row) => rank(row) !== null)
      .sort((left, right) => compareValues(rank(right), rank(left)))
      .slice(0, size)
  return { ...listAggregate(keep), type: arrayOf(type) }
}

type Tally = readonly (readonly [value: Value, count: number])[]

/** The value that all rows of a group share, or null if they differ. */
const attrAggregate: AggregateFactory = (type) => ({
  type,
  acceptsNull: true,
  initial: () => [],
  add: (state, value) => mergeTallies(state as Tally, [[value, 1]]),
  remove: (state, value) => mergeTallies(state as Tally, [[value, -1]]),
  merge: (state, other) => mergeTallies(state as Tally, other as Tally),
  result: (state) => ((state as Tally).length === 1 ? (state as Tally)[0]![0] : null),
})

/** A tally that exceeds the limit stops changing, because it could no longer tell when a single value remains. */
function mergeTallies(tally: Tally, changes: Tally): Tally {
  if (tally.length > MAX_ITEMS) return tally
  const merged = new Map<string, Tally[number]>()
  for (const [value, count] of [...tally, ...changes]) {
    const key = equalityKey(value)
    merged.set(key, [value, count + (merged.get(key)?.[1] ?? 0)])
  }
  return [...merged.values()].filter(([, count]) => count > 0)
}

function addCounts(state: Value, changes: Counts): Counts {
  const counts = new Map(state as Counts)
  for (const [key, change] of changes) {
    if (counts.has(key) || counts.size < MAX_ITEMS) counts.set(key, (counts.get(key) ?? 0) + change)
  }
  return [...counts].filter(([, count]) => count > 0)
}

/** Each entry includes the maximum number of constant arguments. */
export const listAggregates: Readonly<Record<string, readonly [AggregateFactory, options: number]>> = {
  earliest_by_offset: [byOffsetAggregate(false), 2],
  latest_by_offset: [byOffsetAggregate(true), 2],
  topk: [topKAggregate((all) => all), 1],
  'topk rows': [topRows, 1],
  attr: [attrAggregate, 0],
  topkdistinct: [topKAggregate(distinct), 1],
  collect_set: [
    (type) => ({
      ...listAggregate((all) => distinct(all).slice(0, MAX_ITEMS)),
      type: arrayOf(type),
      acceptsNull: true,
    }),
    0,
  ],
  collect_list: [
    (type) => ({
      ...listAggregate((all) => all.slice(0, MAX_ITEMS)),
      needsOrder: true,
      type: arrayOf(type),
      acceptsNull: true,
      remove: (state, value) => {
        const index = (state as Items).findLastIndex((item) => equalityKey(item) === equalityKey(value))
        return index < 0 ? state : (state as Items).toSpliced(index, 1)
      },
    }),
    0,
  ],
  histogram: [
    () => ({
      type: mapOf(BIGINT),
      initial: () => [],
      add: (state, value) => addCounts(state, [[asText(value), 1]]),
      remove: (state, value) => addCounts(state, [[asText(value), -1]]),
      merge: (state, other) => addCounts(state, other as Counts),
      result: (state) => Object.fromEntries(state as Counts),
    }),
    0,
  ],
}
