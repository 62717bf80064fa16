import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { jsonText, shortest, valueOf } from './json.ts'
import { described, isNumber, order } from './other.ts'

/** Combines the values of a group. Its state is JSON, so that it can be stored. */
export interface Aggregate {
  readonly initial: () => Value
  /** Is not called for null. */
  /** May change `state`. */
  readonly add: (state: Value, value: Value) => Value
  /** Combines two sessions that have become one. `state` is the older one. */
  readonly merge: (state: Value, other: Value) => Value
  readonly result: (state: Value) => Value
}

/** The sum, what its roundings have lost so far, and the number of values. So cents do not get lost in a long sum. */
type Sum = readonly [sum: number, lost: number, count: number]

const summing = {
  initial: () => [0, 0, 0],
  add: (state: Value, value: Value): Value => {
    if (!isNumber(value))
      throw new SqlError(`${described(value)} cannot be added up. Write for example sum(total::number)`)
    // The second part has the digits that the first one has lost.
    const near = Number(value)
    const rest = typeof value === 'bigint' ? Number(value - BigInt(near)) : 0
    return plus(plus(numbers(state), near, 1), rest, 0)
  },
  merge: (state: Value, other: Value): Value => {
    const [sum, lost, count] = numbers(other)
    return plus(plus(numbers(state), sum, count), lost, 0)
  },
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
    sum: { ...summing, result: (state) => total(numbers(state)) },
    avg: { ...summing, result: (state) => average(numbers(state)) },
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

function plus([sum, lost, count]: Sum, value: number, more: number): Sum {
  const next = sum + value
  const missing = Math.abs(sum) >= Math.abs(value) ? sum - next + value : value - next + sum
  return [next, lost + missing, count + more]
}

/** Older versions have stored an object whose names are the values as JSON. A list is much faster to read. */
function different(state: Value): Value[] {
  return Array.isArray(state) ? (state as Value[]) : Object.keys(state as object).map(valueOf)
}

function including(values: Value[], value: Value): Value[] {
  const isObject = typeof value === 'object'
  const text = isObject ? jsonText(value) : ''
  const isKnown = isObject
    ? values.some((one) => typeof one === 'object' && jsonText(one) === text)
    : values.includes(value)
  if (!isKnown) values.push(value)
  return values
}

/** Stored state can have large numbers as bigints. They were numbers before, so nothing gets lost. */
function numbers(state: Value): Sum {
  return (state as readonly Value[]).map(Number) as unknown as Sum
}

function total([sum, lost, count]: Sum): number | bigint | null {
  if (count === 0) return null
  if (Number.isInteger(sum) && Number.isInteger(lost)) return shortest(BigInt(sum) + BigInt(lost))
  return rounded(sum + lost)
}

function average(state: Sum): number | bigint | null {
  const sum = total(state)
  const count = state[2]
  if (typeof sum === 'bigint' && sum % BigInt(count) === 0n) return shortest(sum / BigInt(count))
  return sum === null ? null : rounded((state[0] + state[1]) / count)
}

/** Removes the last binary digits, so that 0.1 + 0.2 is 0.3. */
function rounded(number: number): number {
  return Math.abs(number) < 1e15 ? Number(number.toPrecision(15)) : number
}
