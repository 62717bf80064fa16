/** Functions for arrays and maps. */

import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import { ANY, arrayOf, BOOLEAN, INTEGER, itemOf, mapOf, STRING, structOf } from '../types/type.ts'
import { textOf } from './casts.ts'
import { compareValues, extreme } from './comparisons.ts'
import {
  commonArgType,
  define,
  defineVariadic,
  type Functions,
  firstArgType,
  type Numeric,
  type SqlFunction,
} from './define.ts'
import { equalityKey } from './json.ts'
import { EXACT_OPERATORS, isNumber } from './numbers.ts'
import { joinStrings } from './strings.ts'
import { asText } from './text.ts'
import { spendSteps } from './work.ts'

const MAX_SERIES_LENGTH = 1_000_000

export const collectionFunctions: Functions = {
  array: defineVariadic(
    (types) => arrayOf(commonArgType(types)),
    (...items) => items,
  ),
  map: defineVariadic(
    (types) => ({
      kind: 'MAP',
      key: types[0] ?? STRING,
      item: commonArgType(types.filter((_, index) => index % 2 === 1)),
    }),
    (...all) =>
      Object.fromEntries(all.flatMap((key, index) => (index % 2 === 0 ? [[asText(key), all[index + 1]!]] : []))),
  ),
  /** Indexes start at 1. Negative indexes count from the end. */
  '[]': define(
    ['any', 'any'],
    ([type]) => itemOf(type),
    (all, key) => {
      if (isObject(all)) return Object.hasOwn(all, asText(key)) ? all[asText(key)]! : null
      if (!Array.isArray(all) || !isNumber(key) || Number(key) === 0) return null
      return (all as readonly Value[]).at(Number(key) - Number(Number(key) > 0)) ?? null
    },
  ),
  array_length: define(['array'], INTEGER, (items) => items.length),
  array_contains: define(
    ['array', 'any'],
    BOOLEAN,
    (items, item) => items !== null && createMembershipTest(items)(item),
    {
      acceptsNull: true,
    },
  ),
  array_distinct: define(['array'], firstArgType, distinct),
  array_concat: define(
    ['array', 'array'],
    commonArgType,
    (left, right) => (left && right ? [...left, ...right] : (left ?? right)),
    {
      acceptsNull: true,
    },
  ),
  array_union: define(['array', 'array'], commonArgType, (left, right) => distinct([...left, ...right])),
  array_intersect: define(['array', 'array'], firstArgType, (left, right) =>
    distinct(left).filter(createMembershipTest(right)),
  ),
  array_except: define(['array', 'array'], firstArgType, (left, right) => {
    const isInOther = createMembershipTest(right)
    return distinct(left).filter((item) => !isInOther(item))
  }),
  array_remove: define(
    ['array', 'any'],
    firstArgType,
    (items, item) => {
      const removed = equalityKey(item)
      return items && items.filter((item) => equalityKey(item) !== removed)
    },
    { acceptsNull: true },
  ),
  array_join: { ...arrayJoin(asText), overload: ([type]) => arrayJoin((item) => textOf(item, itemOf(type))) },
  /** The rows of `cube_explode`. */
  'cube of': define(['array'], ([type]) => arrayOf(type ?? ANY), cube),
  array_max: define(
    ['array'],
    ([type]) => itemOf(type),
    (items) => extreme(items, 1),
  ),
  array_min: define(
    ['array'],
    ([type]) => itemOf(type),
    (items) => extreme(items, -1),
  ),
  array_sort: define(['array', 'text?'], firstArgType, (items, direction = 'asc') => {
    if (!/^(?:asc|desc)(?:ending)?$/i.test(direction)) throw new SqlError("the sort direction must be 'asc' or 'desc'")
    const sign = /^a/i.test(direction) ? 1 : -1
    const sorted = items.filter((item) => item !== null).sort((left, right) => sign * compareValues(left, right))
    return [...sorted, ...items.filter((item) => item === null)]
  }),
  slice: define(['array', 'number', 'number'], firstArgType, (items, from, to) =>
    Number(from) < 1 || Number(to) < Number(from) - 1 || Number(to) > items.length
      ? null
      : items.slice(Number(from) - 1, Number(to)),
  ),
  generate_series: define(
    ['number', 'number', 'number?'],
    (types) => arrayOf(commonArgType(types)),
    (from, to, step) => {
      const items = series(from, to, step)
      // The floating-point quotient can fall just short of the last step: 0.3 / 0.1 is less than 3.
      const reachesEnd =
        step !== undefined &&
        compareValues(items.at(-1)!, to) !== 0 &&
        compareValues(seriesItem(from, step, items.length), to) === 0
      return reachesEnd ? [...items, to] : items
    },
  ),
  as_map: define(
    ['array', 'array'],
    ([, values]) => mapOf(itemOf(values)),
    (keys, values) =>
      Object.fromEntries(keys.slice(0, values.length).map((key, index) => [asText(key), values[index]!])),
  ),
  map_keys: define(['map'], arrayOf(STRING), (map) => Object.keys(map)),
  map_values: define(
    ['map'],
    ([type]) => arrayOf(itemOf(type)),
    (map) => Object.values(map),
  ),
  map_union: define(['map', 'map'], commonArgType, (left, right) => (left ?? right) && { ...left, ...right }, {
    acceptsNull: true,
  }),
  entries: define(
    ['map', 'boolean'],
    ([type]) =>
      arrayOf(
        structOf([
          { name: 'K', type: STRING },
          { name: 'V', type: itemOf(type) },
        ]),
      ),
    (map, isSorted) => (isSorted ? Object.keys(map).sort() : Object.keys(map)).map((key) => ({ K: key, V: map[key]! })),
  ),
}

export function series(from: Numeric, to: Numeric, given: Numeric | undefined): Value[] {
  const distance = Number(EXACT_OPERATORS['-'](to, from))
  const step = given ?? (distance < 0 ? -1 : 1)
  const length = Math.floor(distance / Number(step)) + 1
  if (!(length >= 1 && length <= MAX_SERIES_LENGTH)) {
    throw new SqlError(`a generated series must reach its end within ${MAX_SERIES_LENGTH} steps`)
  }
  return Array.from({ length }, (_, index) => seriesItem(from, step, index))
}

function seriesItem(from: Numeric, step: Numeric, index: number): Value {
  return EXACT_OPERATORS['+'](from, EXACT_OPERATORS['*'](index, step)!)
}

function arrayJoin(format: (item: Value) => string): SqlFunction {
  return define(['array', 'text?'], STRING, (items, by = ',') => items && joinStrings(items.map(format), by ?? ''), {
    acceptsNull: true,
  })
}

/** Every distinct way to replace some of the items with null. */
function cube(items: readonly Value[]): Value[][] {
  let rows: Value[][] = [[]]
  for (const item of items) {
    const choices = item === null ? [null] : [null, item]
    spendSteps(rows.length * choices.length * items.length)
    rows = rows.flatMap((row) => choices.map((choice) => [...row, choice]))
  }
  return rows
}

export function distinct(items: readonly Value[]): Value[] {
  return [...new Map(items.map((item) => [equalityKey(item), item])).values()]
}

function createMembershipTest(items: readonly Value[]): (item: Value) => boolean {
  const all = new Set(items.map(equalityKey))
  return (item) => all.has(equalityKey(item))
}
