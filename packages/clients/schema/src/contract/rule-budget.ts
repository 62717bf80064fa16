/** Limits the CEL rules of one record, and keeps a series of expensive records from blocking the event loop. */
import type { FramedValue } from '../serde/decode.ts'
import type { KnownSchema } from '../serde/registry-client.ts'
import { MAX_WORK, withBudget } from '../work.ts'
import { yieldToEventLoop } from './event-loop.ts'
import { RULE_WORK_BUDGET } from './rule-set.ts'

const WORK_PER_BYTE = 100
/** About 10 ms. */
const WORK_PER_TURN = 1_000_000

/** The work of each schema's rules since they last yielded. */
const usage = new WeakMap<KnownSchema, { work: number; pause?: Promise<unknown> }>()

/** All rules of a record share one budget, so adding rules does not add time. */
export class RuleBudget {
  readonly #known: KnownSchema
  #remaining: number

  constructor({ known, data }: FramedValue) {
    this.#known = known
    this.#remaining = Math.min(MAX_WORK, RULE_WORK_BUDGET + WORK_PER_BYTE * data.length)
  }

  /** Throws SchemaError once the budget is exhausted. */
  run<T>(rule: () => T): T {
    return withBudget('it', rule, Math.max(0, this.#remaining), (spent) => {
      this.#remaining -= spent
      const used = usage.get(this.#known) ?? { work: 0 }
      used.work += spent
      usage.set(this.#known, used)
    })
  }
}

/** Runs `work`, after yielding if the rules of this schema have used up their turn. Other schemas do not wait. */
export async function throttleRules<T>(known: KnownSchema, work: () => T | Promise<T>): Promise<T> {
  for (let used = usage.get(known); used !== undefined && used.work >= WORK_PER_TURN; used = usage.get(known)) {
    used.pause ??= yieldToEventLoop().then(() => usage.delete(known))
    await used.pause
  }
  return await work()
}
