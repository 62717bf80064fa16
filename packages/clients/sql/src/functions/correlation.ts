import type { Value } from '../language/syntax.ts'
import { DOUBLE } from '../types/type.ts'
import type { AggregateFactory } from './aggregates.ts'
import { reversibleMoments } from './reversible-moments.ts'

/** The count, the means, and the sums of products of deviations. Raw sums would lose precision for large values. */
type Comoments = readonly [count: number, meanX: number, meanY: number, xx: number, yy: number, xy: number]

const EMPTY: Comoments = [0, 0, 0, 0, 0, 0]

function merge([count, meanX, meanY, xx, yy, xy]: Comoments, other: Comoments): Comoments {
  const total = count + other[0]
  if (total === 0) return EMPTY
  const [dx, dy] = [other[1] - meanX, other[2] - meanY]
  const share = other[0] / total
  const weight = count * share
  return [
    total,
    meanX + dx * share,
    meanY + dy * share,
    xx + other[3] + dx * dx * weight,
    yy + other[4] + dy * dy * weight,
    xy + other[5] + dx * dy * weight,
  ]
}

function add(state: Value, pair: Value): Comoments {
  const [x, y] = pair as readonly [number, number]
  return merge(state as Comoments, [1, x, y, 0, 0, 0])
}

function coefficient(count: number, xx: number, yy: number, xy: number): number {
  if (count < 2 || xx <= 0 || yy <= 0) return Number.NaN
  // One root is more precise than two, unless the product overflows or underflows.
  const product = xx * yy
  const scale = product > 1e-300 && product < Infinity ? Math.sqrt(product) : Math.sqrt(xx) * Math.sqrt(yy)
  return Math.max(-1, Math.min(1, xy / scale))
}

/** Pearson's coefficient of `[x, y]` pairs. NaN if it is undefined. */
export const correlation: AggregateFactory = (_type, _options, reversible) => {
  if (reversible !== undefined) return reversibleMoments((pair) => pair as readonly [number, number], coefficient)
  return {
    type: DOUBLE,
    initial: () => EMPTY,
    add,
    merge: (state, other) => merge(state as Comoments, other as Comoments),
    result: (state) => {
      const [count, , , xx, yy, xy] = state as Comoments
      return coefficient(count, xx, yy, xy)
    },
  }
}
