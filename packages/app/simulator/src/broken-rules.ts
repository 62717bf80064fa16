/** Collects the first violation of each rule. The table maps rule names to their descriptions. */
import type { Violation } from './checkers/index.ts'

export class RuleViolations<Rule extends string> {
  readonly #descriptions: Readonly<Record<Rule, string>>
  readonly #firstViolations = new Map<Rule, string>()

  constructor(descriptions: Readonly<Record<Rule, string>>) {
    this.#descriptions = descriptions
  }

  must(rule: Rule, holds: boolean, text: () => string): void {
    if (!holds && !this.#firstViolations.has(rule)) this.#firstViolations.set(rule, text())
  }

  get violations(): Violation[] {
    return [...this.#firstViolations].map(([invariant, text]) => ({
      invariant,
      text: `${this.#descriptions[invariant]}: ${text}`,
    }))
  }
}
