/** The work budget for untrusted schemas and data. A unit is one comparison in a loop, about 10 ns. */
import { WorkBudget } from '@ottla/base'
import { SchemaError } from './format.ts'

/** The work for visiting one part of a schema or one value. */
export const STEP_WORK = 50
/** For one comparison of schemas, one check of a record, or one generated source file. */
export const MAX_WORK = 50_000_000

const budget = new WorkBudget(
  (task) =>
    new SchemaError('TOO_COMPLEX', `${task} exceeded the work limit, because the schema or the data is too complex`),
)

/** Throws a SchemaError that names `task` once `work` has spent more than `units`. */
export function withBudget<T>(
  task: string,
  work: () => T,
  units: number = MAX_WORK,
  onEnd?: (spent: number) => void,
): T {
  return budget.run(task, units, work, onEnd)
}

export function spendWork(units: number): void {
  budget.spend(units)
}

/** The budget for decoding or checking a record of this size in bytes. */
export function budgetForData(bytes: number): number {
  return Math.min(5 * MAX_WORK, 1_000_000 + 200 * STEP_WORK * bytes)
}

/** Like `list.find`, but charges the search to the budget. */
export function meteredFind<T>(list: readonly T[], predicate: (item: T) => boolean): T | undefined {
  const index = list.findIndex(predicate)
  spendWork(index < 0 ? list.length : index + 1)
  return list[index]
}
