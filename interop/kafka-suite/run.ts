import { spawnSync } from 'node:child_process'
import { rootDir } from '../harness/cache.ts'
import type { TestClass } from './catalog.ts'
import type { MethodResult, ResultStore } from './results.ts'
import { type Server, Worker } from './worker.ts'

export interface RunOptions {
  readonly server: Server
  /** The number of JVMs. */
  readonly concurrency: number
  readonly store: ResultStore
  /** No job starts after this time. */
  readonly deadlineMs?: number
  readonly onResult?: (result: MethodResult) => void
}

/** Splits classes into the smallest parts that can run on their own. */
export function jobsOf(classes: readonly TestClass[]): TestClass[] {
  return classes.flatMap((testClass) =>
    testClass.sharesCluster ? [testClass] : testClass.methods.map((method) => ({ ...testClass, methods: [method] })),
  )
}

/** Runs the tests in order, and stores the results as each job ends. */
export async function runTests(classes: readonly TestClass[], options: RunOptions): Promise<void> {
  const { server, concurrency, store, deadlineMs = Infinity, onResult } = options
  const commit = currentCommit()
  const queue = jobsOf(classes)

  async function runJob(worker: Worker, job: TestClass): Promise<void> {
    const reported = await worker.run(job)
    for (const method of job.methods) {
      const own = reported.filter((result) => result.method === method || result.method === null)
      const tests = own.map(({ name, outcome, durationMs, error }) => ({ name, outcome, durationMs, error }))
      const result = { id: `${job.id}#${method}`, commit, finishedAtMs: Date.now(), tests }
      store.add(result, own.map(({ name, log }) => (log === undefined ? '' : `${name}\n${log}\n`)).join(''))
      onResult?.(result)
    }
  }

  const hasWork = (): boolean => queue.length > 0 && Date.now() < deadlineMs

  async function drainQueue(): Promise<void> {
    while (hasWork()) {
      const worker = new Worker(server, queue[0]!.version)
      try {
        while (hasWork() && worker.canRun(queue[0]!)) await runJob(worker, queue.shift()!)
      } finally {
        await worker.close()
      }
    }
  }

  await Promise.all(Array.from({ length: concurrency }, drainQueue))
}

function currentCommit(): string {
  const { status, stdout } = spawnSync('git', ['describe', '--always', '--dirty'], { cwd: rootDir, encoding: 'utf8' })
  return status === 0 ? stdout.trim() : 'unknown'
}
