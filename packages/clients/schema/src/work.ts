/**
 * The budget for work on schemas and on data that others wrote. All this work is synchronous, so one counter serves all
 * functions, and they need no argument for it. A unit is one comparison in a loop, about 10 ns.
 */
import { SchemaError } from './format.ts'

/** The work for visiting one part of a schema or one value. */
export const STEP = 50
/** For one comparison of schemas, one check of a record, or one generated source file. */
export const MAX_WORK = 50_000_000

let left = Number.POSITIVE_INFINITY
let task = ''

/**
 * Runs `work`, which throws SchemaError when it has spent `units`. Inside another budget, it also counts for that one.
 * `what` begins the message of the error.
 */
export function withBudget<T>(what: string, work: () => T, units: number = MAX_WORK): T {
  const [outerLeft, outerTask] = [left, task]
  if (units < left) [left, task] = [units, what]
  const granted = left
  try {
    return work()
  } finally {
    left = outerLeft - (granted - left)
    task = outerTask
  }
}

export function spend(units: number): void {
  left -= units
  if (left < 0) throw new SchemaError(`${task} takes too long, because the schema or the data is too complex`)
}

/** The budget for decoding or checking a record of this size in bytes. */
export function budgetForData(bytes: number): number {
  return Math.min(5 * MAX_WORK, 1_000_000 + 200 * STEP * bytes)
}

/** Like `list.find`, with the cost of the search. */
export function found<T>(list: readonly T[], isWanted: (one: T) => boolean): T | undefined {
  const at = list.findIndex(isWanted)
  spend(at < 0 ? list.length : at + 1)
  return list[at]
}
