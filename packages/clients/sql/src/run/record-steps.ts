import { type CpuQuota } from '@ottla/base'
import { MAX_STEPS } from '../functions/work.ts'
import { STEPS_PER_MS } from './cpu-quota.ts'

/** A join can expand one record into many rows, blocking the event loop meanwhile. */
const MAX_STEPS_PER_RECORD = 4 * MAX_STEPS

export class TooManyRows extends Error {}

/** Limits the steps for all rows of one record, and charges them to the user. */
export class RecordSteps {
  readonly #cpu: CpuQuota | undefined
  #steps = 0

  constructor(cpu: CpuQuota | undefined) {
    this.#cpu = cpu
  }

  reset(): void {
    this.#steps = 0
  }

  /** Throws TooManyRows. */
  readonly add = (steps: number): void => {
    this.#cpu?.charge(steps / STEPS_PER_MS)
    this.#steps += steps
    if (this.#steps > MAX_STEPS_PER_RECORD) {
      throw new TooManyRows('the rows produced by this record exceeded the work limit')
    }
  }
}
