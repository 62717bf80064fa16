/**
 * A Vitest pool that reuses its process for several mutants. Stryker switches mutants at run time, and loading and
 * compiling a broker takes much longer than most tests. Vitest imports the test files themselves anew for each run.
 */
import { EventEmitter } from 'node:events'
import { ForksPoolWorker, type PoolOptions, type PoolRunnerInitializer, type WorkerRequest } from 'vitest/node'

/** Bounds the memory and any other state that failed tests leave behind. */
const MAX_RUNS_PER_PROCESS = 40

const idleWorkers = new Set<WarmWorker>()

class WarmWorker extends ForksPoolWorker {
  readonly #events = new EventEmitter()
  #runs = 0
  #isReusable = false

  override async start(): Promise<void> {
    this.#isReusable = false
    if (this.#runs++ > 0) return
    await super.start()
    super.on('message', (response: { type?: string }) => {
      if (response.type === 'testfileFinished') this.#isReusable = this.#runs < MAX_RUNS_PER_PROCESS
    })
    super.on('exit', () => idleWorkers.delete(this))
    for (const event of ['message', 'error', 'exit']) {
      super.on(event, (...args: unknown[]) => this.#events.emit(event, ...args))
    }
  }

  override on(event: string, listener: (...args: unknown[]) => void): void {
    this.#events.on(event, listener)
  }

  override off(event: string, listener: (...args: unknown[]) => void): void {
    this.#events.off(event, listener)
  }

  override send(request: WorkerRequest): void {
    if (request.type === 'run') this.#isReusable = false
    if (request.type === 'stop' && this.#isReusable) {
      // A process that receives this request stops listening, so confirm it on the process's behalf.
      queueMicrotask(() => this.#events.emit('message', { __vitest_worker_response__: true, type: 'stopped' }))
    } else {
      super.send(request)
    }
  }

  override async stop(): Promise<void> {
    this.#events.removeAllListeners()
    if (this.#isReusable) idleWorkers.add(this)
    else await super.stop()
  }
}

export const warmPool: PoolRunnerInitializer = {
  name: 'warm',
  createPoolWorker(options: PoolOptions) {
    // The initial run and mutants of code that runs during an import need modules that have not been loaded yet.
    const { mutantActivation } = options.project.getProvidedContext() as { mutantActivation?: string }
    if (mutantActivation !== 'runtime') return new ForksPoolWorker(options)
    const [worker = new WarmWorker(options)] = idleWorkers
    idleWorkers.delete(worker)
    return worker
  },
}
