import { Worker } from 'node:worker_threads'
import type { Clock, Timer } from '@ottla/base'
import type { SearchJob, SearchResult } from './batches.ts'
import type { RecordJob, RecordResult } from './one-record.ts'
import type { ThreadJob } from './worker.ts'

/** In the package, the build puts the code of the thread beside this file. */
const CODE = new URL(import.meta.url.endsWith('.ts') ? './worker.ts' : './console-search.js', import.meta.url)
const MAX_HEAP_MB = 256
/** A job has about a megabyte, which takes milliseconds. The rest is for a slow start. */
const JOB_TIMEOUT_MS = 20_000

interface Waiting {
  readonly resolve: (result: unknown) => void
  readonly reject: (error: Error) => void
  readonly timer: Timer
}

type Answer = { readonly id: number } & ({ readonly result: unknown } | { readonly error: string })

/** Searches in a thread of its own. It starts with the first job. */
export class SearchThread {
  readonly #clock: Clock
  readonly #registry: string
  readonly #waiting = new Map<number, Waiting>()
  #worker: Worker | null = null
  #lastId = 0

  constructor(clock: Clock, registry: string) {
    this.#clock = clock
    this.#registry = registry
  }

  async run(job: SearchJob): Promise<SearchResult> {
    return (await this.#send(job)) as SearchResult
  }

  async find(job: RecordJob): Promise<RecordResult> {
    return (await this.#send(job)) as RecordResult
  }

  async #send(job: ThreadJob['job']): Promise<unknown> {
    const worker = (this.#worker ??= this.#start())
    const id = ++this.#lastId
    // The thread gets its own copy. The client may use the memory of the answer again.
    const bytes = new Uint8Array(job.bytes)
    return await new Promise((resolve, reject) => {
      const timer = this.#clock.schedule(JOB_TIMEOUT_MS, () =>
        this.#stop('The search needs too long for these records'),
      )
      this.#waiting.set(id, { resolve, reject, timer })
      const message: ThreadJob = { id, job: { ...job, bytes }, registry: this.#registry }
      worker.postMessage(message, [bytes.buffer])
    })
  }

  close(): void {
    this.#stop('The console has been closed')
  }

  #start(): Worker {
    const worker = new Worker(CODE, { resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MB } })
    worker.unref()
    worker.on('message', (answer: Answer) => {
      const waiting = this.#waiting.get(answer.id)
      if (waiting === undefined) return
      this.#waiting.delete(answer.id)
      waiting.timer.cancel()
      if ('result' in answer) waiting.resolve(answer.result)
      else waiting.reject(new Error(answer.error))
    })
    // For example when the records need more memory than the thread may use. The next job starts a new thread.
    worker.on('error', (error) => {
      if (this.#worker === worker) this.#stop(`The search has failed: ${error.message}`)
    })
    return worker
  }

  #stop(reason: string): void {
    void this.#worker?.terminate()
    this.#worker = null
    for (const { reject, timer } of this.#waiting.values()) {
      timer.cancel()
      reject(new Error(reason))
    }
    this.#waiting.clear()
  }
}
