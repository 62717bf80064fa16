/**
 * Reports progress in a single line on a terminal, and in one line every half minute elsewhere. Failing files are
 * listed as they finish, and their errors follow at the end.
 */
import { DefaultReporter, type TestModule, type TestSpecification } from 'vitest/node'

const isTerminal = process.stdout.isTTY
const INTERVAL_MS = isTerminal ? 500 : 30_000
const CLEAR_LINE = '\r\u001b[K'

export default class TestProgress extends DefaultReporter {
  #total = 0
  #finished = 0
  readonly #running = new Set<string>()
  #timer: NodeJS.Timeout | undefined

  constructor() {
    super({ summary: false })
  }

  override onTestRunStart(specifications: readonly TestSpecification[]): void {
    super.onTestRunStart(specifications)
    this.#total = specifications.length
    this.#timer = setInterval(() => this.#printProgress(), INTERVAL_MS).unref()
  }

  onTestModuleStart(file: TestModule): void {
    this.#running.add(file.relativeModuleId)
  }

  override printTestModule(file: TestModule): void {
    this.#running.delete(file.relativeModuleId)
    this.#finished++
    if (file.state() === 'failed') this.log(`${isTerminal ? CLEAR_LINE : ''}FAIL ${file.relativeModuleId}`)
  }

  override onTestRunEnd(...run: Parameters<DefaultReporter['onTestRunEnd']>): void {
    clearInterval(this.#timer)
    if (isTerminal) process.stdout.write(CLEAR_LINE)
    super.onTestRunEnd(...run)
  }

  #printProgress(): void {
    // The file that has run longest is the suspect if the run hangs.
    const [oldest = ''] = this.#running
    const line = `     ${this.#finished}/${this.#total} test files  ${oldest}`
    if (isTerminal) process.stdout.write(CLEAR_LINE + line.slice(0, process.stdout.columns - 1))
    else this.log(line)
  }
}
