/**
 * Deviations and correlations over a table. As in reversible-sum.ts, the sums are exact, so retractions leave no trace.
 */
import { Decimal } from '@ottla/base'
import type { Value } from '../language/syntax.ts'
import { DOUBLE } from '../types/type.ts'
import type { Aggregate } from './aggregates.ts'

/** The numbers of all pairs and of those that are not finite, and sums over the finite ones. */
type State = readonly [count: number, nonFinite: number, sums: Sums]
type Sums = readonly [x: Decimal, y: Decimal, xx: Decimal, yy: Decimal, xy: Decimal]

const ZERO = Decimal.of(0)
const NO_SUMS: Sums = [ZERO, ZERO, ZERO, ZERO, ZERO]

function stateOf(pair: readonly [number, number]): State {
  if (!pair.every(Number.isFinite)) return [1, 1, NO_SUMS]
  const [x, y] = [Decimal.of(pair[0]), Decimal.of(pair[1])]
  return [1, 0, [x, y, x.times(x), y.times(y), x.times(y)]]
}

function combine(state: Value, [otherCount, otherNonFinite, terms]: State, sign: 1 | -1): Value {
  const [count, nonFinite, sums] = state as State
  return [
    count + sign * otherCount,
    nonFinite + sign * otherNonFinite,
    sums.map((sum, index) => (sign === 1 ? sum.plus(terms[index]!) : sum.minus(terms[index]!))),
  ]
}

/** `result` receives the count and the sums of products of deviations, which are NaN unless all values are finite. */
export function reversibleMoments(
  pairOf: (value: Value) => readonly [x: number, y: number],
  result: (count: number, xx: number, yy: number, xy: number) => number | null,
): Aggregate {
  return {
    type: DOUBLE,
    initial: (): State => [0, 0, NO_SUMS],
    add: (state, value) => combine(state, stateOf(pairOf(value)), 1),
    remove: (state, value) => combine(state, stateOf(pairOf(value)), -1),
    merge: (state, other) => combine(state, other as State, 1),
    result: (state) => {
      const [count, nonFinite, [x, y, xx, yy, xy]] = state as State
      const centered = (products: Decimal, left: Decimal, right: Decimal): number =>
        nonFinite > 0 ? Number.NaN : Number(products.times(Decimal.of(count)).minus(left.times(right))) / count
      return result(count, centered(xx, x, x), centered(yy, y, y), centered(xy, x, y))
    },
  }
}
