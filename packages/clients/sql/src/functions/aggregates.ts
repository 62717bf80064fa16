import { Decimal } from '@ottla/base'
import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import type { Numeric } from './define.ts'
import { identityOf, valueOf } from './json.ts'
import { divided, isExact, isNumber, simplest } from './numbers.ts'
import { described, order } from './other.ts'

/** Combines the values of a group. Its state is a value, so that it can be stored. */
export interface Aggregate {
  readonly initial: () => Value
  /** Is not called for null. */
  /** May change `state`. */
  readonly add: (state: Value, value: Value) => Value
  /** Combines two sessions that have become one. `state` is the older one. */
  readonly merge: (state: Value, other: Value) => Value
  readonly result: (state: Value) => Value
}

/**
 * The exact sum of integers and decimals, the sum of floating-point numbers with what its roundings have lost so far,
 * and the number of values.
 */
type Sum = readonly [exact: Numeric, float: number | null, lost: number, count: number]

const summing = {
  initial: (): Sum => [0, null, 0, 0],
  add: (state: Value, value: Value): Value => {
    if (!isNumber(value))
      throw new SqlError(`${described(value)} cannot be added up. Write for example sum(total::number)`)
    return merged(sumOf(state), isExact(value) ? [value, null, 0, 1] : [0, Number(value), 0, 1])
  },
  merge: (state: Value, other: Value): Value => merged(sumOf(state), sumOf(other)),
}

const same = (state: Value): Value => state
const pick = (choose: (state: Value, value: Value) => Value): Aggregate => {
  const either = (state: Value, value: Value): Value =>
    state === null ? value : value === null ? state : choose(state, value)
  return { initial: () => null, add: either, merge: either, result: same }
}

const aggregates: ReadonlyMap<string, Aggregate> = new Map(
  Object.entries({
    count: {
      initial: () => 0,
      add: (state) => (state as number) + 1,
      merge: (state, other) => (state as number) + (other as number),
      result: same,
    },
    /** Keeps each different value. */
    'count distinct': {
      initial: () => [],
      // A copy for each record would take longer and longer.
      add: (state, value) => including(different(state), value),
      merge: (state, other) => different(other).reduce(including, different(state)),
      result: (state) => different(state).length,
    },
    sum: { ...summing, result: (state) => total(sumOf(state)) },
    avg: { ...summing, result: (state) => average(sumOf(state)) },
    min: pick((state, value) => (order(value, state) < 0 ? value : state)),
    max: pick((state, value) => (order(value, state) > 0 ? value : state)),
    first: pick(same),
    last: pick((_state, value) => value),
  } satisfies Record<string, Aggregate>),
)

export function aggregateNamed(name: string): Aggregate | undefined {
  return aggregates.get(name)
}

export const aggregateNames: readonly string[] = [...aggregates.keys()].filter((name) => !name.includes(' '))

function merged(one: Sum, other: Sum): Sum {
  const exact = exactSum(one[0], other[0])
  const count = one[3] + other[3]
  if (one[1] === null && other[1] === null) return [exact, null, 0, count]
  const [left, right] = [one[1] ?? 0, other[1] ?? 0]
  const float = left + right
  const missing = Math.abs(left) >= Math.abs(right) ? left - float + right : right - float + left
  return [exact, float, Number.isFinite(float) ? one[2] + other[2] + missing : 0, count]
}

/** Always exact, also if a sum has grown beyond 15 digits. */
function exactSum(left: Numeric, right: Numeric): Numeric {
  const near = Number(left) + Number(right)
  if (Number.isSafeInteger(left) && Number.isSafeInteger(right) && Number.isSafeInteger(near)) return near
  const sum = Decimal.of(left).plus(Decimal.of(right))
  return left instanceof Decimal || right instanceof Decimal ? sum : simplest(sum)
}

/** Older versions have stored an object whose names are the values as JSON. A list is much faster to read. */
function different(state: Value): Value[] {
  return Array.isArray(state) ? (state as Value[]) : Object.keys(state as object).map(valueOf)
}

function including(values: Value[], given: Value): Value[] {
  const value = given instanceof Decimal ? simplest(given) : given
  const identity = typeof value === 'object' ? identityOf(value) : null
  const isKnown =
    identity === null
      ? values.includes(value)
      : values.some((one) => typeof one === 'object' && identityOf(one) === identity)
  if (!isKnown) values.push(value)
  return values
}

/** Older versions have stored no exact part. */
function sumOf(state: Value): Sum {
  const parts = state as readonly Value[]
  return (parts.length === 3 ? [0, ...parts.map(Number)] : parts) as unknown as Sum
}

function total([exact, float, lost, count]: Sum): Numeric | null {
  if (count === 0) return null
  return float === null ? exact : float + (lost + Number(exact))
}

function average(state: Sum): Numeric | null {
  const sum = total(state)
  if (typeof sum !== 'number') return sum === null ? null : divided(sum, state[3])
  const quotient = sum / state[3]
  // The last binary digits are noise: the average of 0.1 and 0.2 is 0.15.
  return Math.abs(quotient) < 1e15 ? Number(quotient.toPrecision(15)) : quotient
}
