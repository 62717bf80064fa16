import { Decimal } from '@ottla/base'
import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { BIGINT, DOUBLE, decimal, digitsOf, isNumeric, itemOf, NUMBER, type SqlType } from '../types/type.ts'
import { compareValues, describeValue } from './comparisons.ts'
import { correlation } from './correlation.ts'
import { addDistinct, distinctCount, mergeDistinct } from './count-distinct.ts'
import type { Numeric } from './define.ts'
import type { DistinctSets } from './distinct-sets.ts'
import { listAggregates } from './lists.ts'
import { type Multiset, retractableDistinctCount, retractableExtreme } from './multiset.ts'
import { divide, isExact, isNumber, negative, simplify } from './numbers.ts'
import { reversibleMoments } from './reversible-moments.ts'
import { reversibleAverage, reversibleSum } from './reversible-sum.ts'

/** For state that is too large for the group's own row. A stream has `sets`, and a table has `multiset`. */
interface Stores {
  readonly sets?: DistinctSets | undefined
  readonly multiset?: Multiset | undefined
}

/** Combines the values of a group. Its state is a value, so that it can be stored. */
export interface Aggregate {
  readonly type: SqlType
  /** If true, `add` and `remove` also receive nulls. */
  readonly acceptsNull?: boolean
  /** If true, `add` and `remove` receive `stores`. */
  readonly needsStore?: boolean
  /** True if the result depends on the order of the values. */
  readonly needsOrder?: boolean
  readonly initial: () => Value
  /** Must not mutate `state`, which earlier results may share. */
  readonly add: (state: Value, value: Value, stores?: Stores) => Value
  /** Retracts a value. Required for table aggregations. */
  readonly remove?: (state: Value, value: Value, stores?: Stores) => Value
  /** Merges two session windows. `state` is the older one. */
  readonly merge: (state: Value, other: Value) => Value
  readonly result: (state: Value) => Value
}

/** Receives the input type and any constant arguments. Throws SqlError. */
export type AggregateFactory = (type: SqlType, options: readonly Value[], reversible?: Reversibility) => Aggregate

/** Present for a table, whose rows are retracted. That requires exact state. */
export interface Reversibility {
  /** True for a column of an undeclared topic. Its state has a layout for values of any type. */
  readonly isInferred: boolean
}

/** The exact sum of integers and decimals, the floating-point sum with its compensation term, and the count. */
type Sum = readonly [exact: Numeric, float: number | null, compensation: number, count: number]

function requireNumber(value: Value): Numeric {
  if (isNumber(value)) return value
  throw new SqlError(`cannot sum ${describeValue(value)}. Cast the argument, for example sum(total::number)`)
}

/** DOUBLE sums omit error compensation, to match ksqlDB's results. */
function sumAggregate({ kind }: SqlType): Omit<Aggregate, 'type' | 'result'> {
  const plus = (state: Value, other: Sum): Sum => {
    const sum = mergeSums(state as Sum, other)
    return kind === 'DOUBLE' ? [sum[0], sum[1], 0, sum[3]] : sum
  }
  const sumOf = (number: Numeric, count: number): Sum =>
    kind !== 'DOUBLE' && isExact(number) ? [number, null, 0, count] : [0, Number(number), 0, count]
  return {
    initial: (): Sum => [0, null, 0, 0],
    add: (state, value) => plus(state, sumOf(requireNumber(value), 1)),
    remove: (state, value) => plus(state, sumOf(negative(requireNumber(value)), -1)),
    merge: (state, other) => plus(state, other as Sum),
  }
}

/** The count, mean and sum of squared deviations. */
type Moments = readonly [count: number, mean: number, squares: number]

function mergeMoments([count, mean, squares]: Moments, other: Moments): Moments {
  const [all, distance] = [count + other[0], other[1] - mean]
  if (all === 0) return [0, 0, 0]
  return [all, mean + (distance * other[0]) / all, squares + other[2] + (distance ** 2 * count * other[0]) / all]
}

const sampleDeviation: AggregateFactory = (_type, _options, reversible) => {
  const deviation = (count: number, squares: number): number | null =>
    count < 2 ? null : Math.sqrt(Math.max(0, squares) / (count - 1))
  if (reversible !== undefined) return reversibleMoments((value) => [Number(requireNumber(value)), 0], deviation)
  return {
    type: DOUBLE,
    initial: (): Moments => [0, 0, 0],
    add: (state, value) => mergeMoments(state as Moments, [1, Number(requireNumber(value)), 0]),
    merge: (state, other) => mergeMoments(state as Moments, other as Moments),
    result: (state) => {
      const [count, , squares] = state as Moments
      return deviation(count, squares)
    },
  }
}

const unchanged = (state: Value): Value => state
const selectingAggregate =
  (choose: (state: Value, value: Value) => Value): AggregateFactory =>
  (type) => {
    const either = (state: Value, value: Value): Value =>
      state === null ? value : value === null ? state : choose(state, value)
    return { type, initial: () => null, add: either, merge: either, result: unchanged }
  }

const distinctCountOfStream: Aggregate = {
  type: BIGINT,
  // A null is not counted, but its record can extend or merge sessions.
  acceptsNull: true,
  needsStore: true,
  initial: () => [],
  add: (state, value, stores) => addDistinct(state, value, stores?.sets),
  merge: mergeDistinct,
  result: distinctCount,
}

const countDistinct: AggregateFactory = (_type, _options, reversible) =>
  reversible === undefined ? distinctCountOfStream : retractableDistinctCount

function extreme(name: 'min' | 'max'): AggregateFactory {
  const sign = name === 'min' ? -1 : 1
  const ofStream = selectingAggregate((state, value) => (sign * compareValues(value, state) > 0 ? value : state))
  return (type, options, reversible) =>
    reversible === undefined ? ofStream(type, options) : retractableExtreme(name, type, reversible.isInferred)
}

/** As in Spark. With a fixed precision, widening a column's scale would narrow the range of its sum. */
const SUM_EXTRA_DIGITS = 10

/** A stream's BIGINT sum keeps its type, on which the readers of ksqlDB's counters depend. */
function sumType(type: SqlType, isTable: boolean): SqlType {
  if (type.kind === 'INTEGER' || (type.kind === 'BIGINT' && !isTable)) return BIGINT
  const digits = digitsOf(type)
  if (digits === null) return isNumeric(type) ? type : NUMBER
  return decimal(digits[0] + SUM_EXTRA_DIGITS, digits[1])
}

const singleArgAggregates: Readonly<Record<string, AggregateFactory>> = {
  count: () => ({
    type: BIGINT,
    initial: () => 0,
    add: (state) => (state as number) + 1,
    remove: (state) => (state as number) - 1,
    merge: (state, other) => (state as number) + (other as number),
    result: unchanged,
  }),
  count_distinct: countDistinct,
  'count distinct': countDistinct,
  sum: (type, _options, reversible) =>
    reversible?.isInferred === false && type.kind === 'DOUBLE'
      ? { ...reversibleSum, type }
      : {
          ...sumAggregate(type),
          type: sumType(type, reversible?.isInferred === false),
          result: (state) => ((state as Sum)[3] === 0 ? null : total(state as Sum)),
        },
  sum_list: (type, _options, reversible) => {
    const item = itemOf(type)
    if (type.kind !== 'ANY' && (type.kind !== 'ARRAY' || !(item.kind === 'ANY' || isNumeric(item)))) {
      throw new SqlError('sum_list requires an array of numbers')
    }
    const sum = singleArgAggregates['sum']!(item, [], reversible)
    const forEachItem =
      (change: Aggregate['merge']) =>
      (state: Value, items: Value): Value => {
        if (!Array.isArray(items)) throw new SqlError(`sum_list requires an array, not ${describeValue(items)}`)
        return (items as Value[]).reduce((sum, number) => (number === null ? sum : change(sum, number)), state)
      }
    return {
      ...sum,
      add: forEachItem(sum.add),
      remove: forEachItem(sum.remove!),
      result: (state) => sum.result(state) ?? 0,
    }
  },
  correlation,
  avg: (type, _options, reversible) => {
    if (reversible?.isInferred === false && type.kind === 'DOUBLE') {
      return { ...reversibleSum, type, result: reversibleAverage }
    }
    const isDouble = type.kind === 'DOUBLE' || digitsOf(type) !== null
    const result = (state: Sum): Value =>
      state[3] === 0 ? null : isDouble ? Number(total(state)) / state[3] : average(state)
    return { ...sumAggregate(type), type: isDouble ? DOUBLE : NUMBER, result: (state) => result(state as Sum) }
  },
  stddev_sample: sampleDeviation,
  min: extreme('min'),
  max: extreme('max'),
  first: selectingAggregate(unchanged),
  last: selectingAggregate((_state, value) => value),
}

const aggregates: ReadonlyMap<string, readonly [AggregateFactory, options: number]> = new Map([
  ...Object.entries(singleArgAggregates).map(([name, make]) => [name, [make, 0]] as const),
  ...Object.entries(listAggregates),
])

/** Returns the factory and its maximum number of constant arguments. */
export function findAggregate(name: string): readonly [AggregateFactory, options: number] | undefined {
  return aggregates.get(name)
}

export const aggregateNames: readonly string[] = [...aggregates.keys()].filter((name) => !name.includes(' '))

function mergeSums(first: Sum, second: Sum): Sum {
  const exact = exactSum(first[0], second[0])
  const count = first[3] + second[3]
  if (first[1] === null && second[1] === null) return [exact, null, 0, count]
  const [left, right] = [first[1] ?? 0, second[1] ?? 0]
  const float = left + right
  const roundingError = Math.abs(left) >= Math.abs(right) ? left - float + right : right - float + left
  return [exact, float, Number.isFinite(float) ? first[2] + second[2] + roundingError : 0, count]
}

/** Always exact, even if a sum has grown beyond 15 digits. */
function exactSum(left: Numeric, right: Numeric): Numeric {
  const approximate = Number(left) + Number(right)
  if (Number.isSafeInteger(left) && Number.isSafeInteger(right) && Number.isSafeInteger(approximate)) return approximate
  const sum = Decimal.of(left).plus(Decimal.of(right))
  return left instanceof Decimal || right instanceof Decimal ? sum : simplify(sum)
}

function total([exact, float, compensation]: Sum): Numeric {
  return float === null ? exact : float + (compensation + Number(exact))
}

function average(state: Sum): Numeric | null {
  const sum = total(state)
  if (typeof sum !== 'number') return divide(sum, state[3])
  const quotient = sum / state[3]
  // The last binary digits are noise: the average of 0.1 and 0.2 is 0.15.
  return Math.abs(quotient) < 1e15 ? Number(quotient.toPrecision(15)) : quotient
}
