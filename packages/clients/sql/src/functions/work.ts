/**
 * Limits the work of a statement, because it shares its process with others. A step is about an operation, an item of a
 * value, or eight characters. An evaluation never waits, so all queries can use the same counter.
 */
import { Decimal } from '@ottla/base'
import { SqlError } from '../errors.ts'

export const MAX_STEPS = 5_000_000
const MAX_DEPTH = 500
const SMALL = 2n ** 128n

export class WorkLimitError extends SqlError {}

let left: number | null = null

/** Everything inside shares these steps. Inside of another budget, that one counts. `onEnd` gets the spent steps. */
export function withBudget<T>(work: () => T, steps: number = MAX_STEPS, onEnd?: (spent: number) => void): T {
  if (left !== null) return work()
  left = steps
  try {
    return work()
  } finally {
    const spent = steps - left
    left = null
    onEnd?.(spent)
  }
}

export function hasBudget(): boolean {
  return left !== null
}

/** Throws WorkLimitError. */
export function spend(steps: number): void {
  if (left === null) return
  left -= steps
  if (left < 0)
    throw new WorkLimitError('a row needs too many steps. Use smaller values, or fewer functions and windows')
}

/** Spends the size of a value, and returns it. A part that it has twice counts twice, as it does in JSON. */
export function chargeFor<T>(value: T, depth = 0): T {
  if (left === null) return value
  if (typeof value === 'string' || Buffer.isBuffer(value)) spend(1 + value.length / 8)
  else if (typeof value === 'bigint') spend(value < SMALL && value > -SMALL ? 1 : value.toString(16).length * 4)
  else if (typeof value !== 'object' || value === null) spend(1)
  else if (value instanceof Decimal) chargeFor(value.unscaled)
  else {
    if (depth > MAX_DEPTH) throw new SqlError(`a value has more than ${MAX_DEPTH} levels`)
    spend(4)
    if (Array.isArray(value)) for (const item of value) chargeFor(item, depth + 1)
    else for (const name in value) chargeFor(value[chargeFor(name)], depth + 1)
  }
  return value
}

/** At worst, a search compares the part at each place of the text. */
export function spendSearch(text: string, part: string): void {
  spend((Math.max(0, text.length - part.length) * part.length) / 256)
}
