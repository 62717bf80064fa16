/** Collects the first violation of each rule. The table maps rule names to their descriptions. */
import type { Violation } from './checkers/index.ts'

export class BrokenRules<Rule extends string> {
  readonly #meanings: Readonly<Record<Rule, string>>
  readonly #first = new Map<Rule, string>()

  constructor(meanings: Readonly<Record<Rule, string>>) {
    this.#meanings = meanings
  }

  must(rule: Rule, isKept: boolean, text: () => string): void {
    if (!isKept && !this.#first.has(rule)) this.#first.set(rule, text())
  }

  get violations(): Violation[] {
    return [...this.#first].map(([invariant, text]) => ({ invariant, text: `${this.#meanings[invariant]}: ${text}` }))
  }
}
