import { appendFileSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** One invocation of a method, which JUnit counts as a test. */
export interface TestResult {
  /** JUnit's display name, which includes the parameters. */
  readonly name: string
  /** `skipped` by Kafka's own annotations or assumptions. `no cluster` is a pass that says nothing about Ottla. */
  readonly outcome: 'passed' | 'failed' | 'skipped' | 'no cluster'
  readonly durationMs: number
  readonly error?: string | undefined
}

export interface MethodResult {
  readonly id: string
  readonly commit: string
  readonly finishedAtMs: number
  readonly tests: readonly TestResult[]
}

/** The results of a run, on disk. Each store appends to a file of its own, so shards can share or merge directories. */
export class ResultStore {
  readonly #dir: string
  readonly #file: string
  readonly #latest: Map<string, MethodResult>

  constructor(dir: string) {
    mkdirSync(dir, { recursive: true })
    this.#dir = dir
    this.#file = join(dir, `${crypto.randomUUID()}.jsonl`)
    const results = globSync('*.jsonl', { cwd: dir })
      // Whatever follows the last newline is an interrupted write.
      .flatMap((file) => readFileSync(join(dir, file), 'utf8').split('\n').slice(0, -1))
      .map((line) => JSON.parse(line) as MethodResult)
      .sort((a, b) => a.finishedAtMs - b.finishedAtMs)
    this.#latest = new Map(results.map((result) => [result.id, result]))
  }

  get(methodId: string): MethodResult | undefined {
    return this.#latest.get(methodId)
  }

  /** `log` has the stack traces and node logs of the failed tests, if any. */
  add(result: MethodResult, log: string): void {
    if (log !== '') {
      const logFile = join(this.#dir, 'logs', `${result.id}.log`)
      mkdirSync(dirname(logFile), { recursive: true })
      writeFileSync(logFile, log)
    }
    appendFileSync(this.#file, `${JSON.stringify(result)}\n`)
    this.#latest.set(result.id, result)
  }
}
