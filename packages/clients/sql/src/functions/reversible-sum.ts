/**
 * The sum of a table's DOUBLE column. Floating-point addition cannot be undone, so a large or infinite value would
 * distort the sum even after its row was replaced. This sum is exact, and is rounded only for the result.
 */
import { Decimal } from '@ottla/base'
import type { Value } from '../language/syntax.ts'

/** The sum of the finite values, and counts. NaN counts as both infinities. */
type State = readonly [finite: Decimal, positiveInfinities: number, negativeInfinities: number, count: number]

function merge(state: Value, other: Value): State {
  const [left, right] = [state as State, other as State]
  return [left[0].plus(right[0]), left[1] + right[1], left[2] + right[2], left[3] + right[3]]
}

function stateOf(value: number, sign: 1 | -1): State {
  if (Number.isFinite(value)) return [Decimal.of(sign * value), 0, 0, sign]
  return [Decimal.of(0), value === -Infinity ? 0 : sign, value === Infinity ? 0 : sign, sign]
}

export const reversibleSum = {
  initial: (): Value => [Decimal.of(0), 0, 0, 0],
  add: (state: Value, value: Value): Value => merge(state, stateOf(Number(value), 1)),
  remove: (state: Value, value: Value): Value => merge(state, stateOf(Number(value), -1)),
  merge: (state: Value, other: Value): Value => merge(state, other),
  result: (state: Value): number | null => {
    const [finite, positive, negative, count] = state as State
    if (count === 0) return null
    if (positive > 0) return negative > 0 ? Number.NaN : Infinity
    return negative > 0 ? -Infinity : Number(finite)
  },
}

export function reversibleAverage(state: Value): number | null {
  const [, , , count] = state as State
  return count === 0 ? null : reversibleSum.result(state)! / count
}
