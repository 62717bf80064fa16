/**
 * Limits the work of a statement, because it shares its process with others. A step is about an operation, an item of a
 * value, or eight characters. Evaluation is synchronous, so all queries can use the same counter.
 */
import { Decimal, WorkBudget } from '@ottla/base'
import { SqlError } from '../errors.ts'

export const MAX_STEPS = 5_000_000
const MAX_DEPTH = 500
const SMALL_BIGINT_LIMIT = 2n ** 128n

export class WorkLimitError extends SqlError {}

const budget = new WorkBudget(
  () =>
    new WorkLimitError('evaluating a row exceeded the work limit. Use smaller values, or fewer functions and windows'),
)

/** Only the outermost call sets a limit and reports to `onEnd`, so all expressions of a row share its steps. */
export function withStepLimit<T>(work: () => T, steps: number = MAX_STEPS, onEnd?: (spent: number) => void): T {
  return budget.isActive ? work() : budget.run('a row', steps, work, onEnd)
}

export function hasBudget(): boolean {
  return budget.isActive
}

/** Throws WorkLimitError. */
export function spendSteps(steps: number): void {
  budget.spend(steps)
}

/** Charges the budget for a value's size. Shared references count each time, as they would in JSON. */
export function chargeFor<T>(value: T, depth = 0): T {
  if (!budget.isActive) return value
  if (typeof value === 'number') {
    spendSteps(1)
  } else if (typeof value === 'string' || Buffer.isBuffer(value)) {
    spendSteps(1 + value.length / 8)
  } else if (typeof value === 'bigint') {
    spendSteps(value < SMALL_BIGINT_LIMIT && value > -SMALL_BIGINT_LIMIT ? 1 : value.toString(16).length * 4)
  } else if (typeof value !== 'object' || value === null) {
    spendSteps(1)
  } else if (value instanceof Decimal) {
    chargeFor(value.unscaled)
  } else {
    if (depth > MAX_DEPTH) throw new SqlError(`a value is nested more than ${MAX_DEPTH} levels deep`)
    spendSteps(4)
    if (Array.isArray(value)) {
      for (const item of value) chargeFor(item, depth + 1)
    } else {
      for (const name in value) chargeFor(value[chargeFor(name)], depth + 1)
    }
  }
  return value
}

/** Charges for the worst case of a substring search. */
export function chargeForSearch(text: string, part: string): void {
  spendSteps((Math.max(0, text.length - part.length) * part.length) / 256)
}
