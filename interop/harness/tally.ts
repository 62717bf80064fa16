// Counts the results of a test program, and prints them.
import { rmSync } from 'node:fs'

export class Tally {
  #passed = 0
  #failed = 0

  /** `wrong` is the reason of a failure, or null. */
  result(what: string, wrong: string | null): void {
    if (wrong === null) this.#passed++
    else this.#failed++
    console.log(`${wrong === null ? 'pass' : 'FAIL'}  ${what}`)
    if (wrong !== null) console.log(`      ${wrong}`)
  }

  /** Prints the counts, and returns the exit status. */
  end(): number {
    console.log(`${this.#passed} passed, ${this.#failed} failed`)
    return this.#failed === 0 ? 0 : 1
  }

  /** Ends the program. Keeps its files in `dir` if a check has failed. */
  exit(dir: string): never {
    if (this.#failed > 0) console.log(`the directories are in ${dir}`)
    else rmSync(dir, { recursive: true })
    process.exit(this.end())
  }
}

/** Describes a list of problems by its length and its beginning. Returns null if there are none. */
export function firstOf(wrong: readonly string[]): string | null {
  return wrong.length === 0 ? null : `${wrong.length}: ${wrong.slice(0, 5).join('; ')}`
}
