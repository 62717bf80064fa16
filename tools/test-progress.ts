/**
 * Prints a line for each finished test file, and every few seconds the files that are running. Errors come at the end.
 */
import { DefaultReporter, type TestModule, type TestSpecification } from 'vitest/node'

const QUIET_MS = 10_000

export default class TestProgress extends DefaultReporter {
  #files = 0
  #done = 0
  #failedTests = 0
  readonly #underWay = new Map<string, number>()
  #reminder: NodeJS.Timeout | null = null

  constructor() {
    super({ summary: false })
  }

  override onTestRunStart(specifications: readonly TestSpecification[]): void {
    super.onTestRunStart(specifications)
    this.#files = specifications.length
    this.#reminder = setInterval(() => this.#printUnderWay(), QUIET_MS)
    this.#reminder.unref()
  }

  onTestModuleStart(file: TestModule): void {
    this.#underWay.set(file.relativeModuleId, performance.now())
  }

  override printTestModule(file: TestModule): void {
    const started = this.#underWay.get(file.relativeModuleId)
    this.#underWay.delete(file.relativeModuleId)
    const states = [...file.children.allTests()].map((test) => test.result().state)
    const failed = states.filter((state) => state === 'failed').length
    this.#done++
    this.#failedTests += failed
    const failure = failed > 0 ? `, ${failed} FAILED` : file.state() === 'failed' ? ', FAILED' : ''
    const seconds = started === undefined ? '' : `, ${secondsSince(started)} s`
    this.log(`  ${this.#count()}  ${file.relativeModuleId}: ${states.length} tests${failure}${seconds}`)
    this.#reminder?.refresh()
  }

  override onTestRunEnd(...run: Parameters<DefaultReporter['onTestRunEnd']>): void {
    if (this.#reminder !== null) clearInterval(this.#reminder)
    super.onTestRunEnd(...run)
  }

  #printUnderWay(): void {
    const files = [...this.#underWay].map(([name, started]) => `${name} (${secondsSince(started)} s)`)
    const failures = this.#failedTests > 0 ? `, ${this.#failedTests} tests failed so far` : ''
    if (files.length > 0) this.log(`  ${this.#count()}  under way: ${files.join(', ')}${failures}`)
  }

  #count(): string {
    return `${String(this.#done).padStart(String(this.#files).length)}/${this.#files}`
  }
}

function secondsSince(started: number): string {
  return ((performance.now() - started) / 1000).toFixed(1)
}
