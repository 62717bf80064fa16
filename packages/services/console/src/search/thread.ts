import { Worker } from 'node:worker_threads'
import type { Clock, Timer } from '@ottla/base'
import type { ValuesJob, ValuesResult } from '../records/schema-values.ts'
import type { ServiceAddress } from '../service-address.ts'
import type { SearchJob, SearchResult } from './batches.ts'
import { JOB_TIMEOUT_MS, MAX_HEAP_MB, WORKER_ENTRY_POINT, type WorkerRequest, type WorkerResponse } from './messages.ts'
import type { RecordJob, RecordResult } from './one-record.ts'
import type { ProtoFileSet } from './proto-files.ts'
import type { ThreadBudget } from './thread-budget.ts'

const CLOSED_MESSAGE = 'The search was canceled because the console has been closed'

interface PendingJob {
  readonly resolve: (result: unknown) => void
  readonly reject: (error: Error) => void
  readonly timer: Timer
}

/** Runs searches in a worker thread, which starts with the first job. */
export class SearchThread {
  readonly #clock: Clock
  readonly #registry: ServiceAddress | null
  readonly #pendingJobs = new Map<number, PendingJob>()
  readonly #budget: ThreadBudget
  readonly #principal: string
  #worker: Worker | null = null
  #lastId = 0
  #isClosed = false

  constructor(clock: Clock, registry: ServiceAddress | null, budget: ThreadBudget, principal: string) {
    this.#clock = clock
    this.#registry = registry
    this.#budget = budget
    this.#principal = principal
  }

  get isIdle(): boolean {
    return this.#pendingJobs.size === 0
  }

  async run(job: SearchJob): Promise<SearchResult> {
    return (await this.#sendBatches(job)) as SearchResult
  }

  async find(job: RecordJob): Promise<RecordResult> {
    return (await this.#sendBatches(job)) as RecordResult
  }

  async encode(job: ValuesJob): Promise<ValuesResult> {
    return (await this.#send(job)) as ValuesResult
  }

  /** Resolves to the names of the messages in the files. */
  async protoMessages(files: ProtoFileSet): Promise<string[]> {
    return (await this.#send(files)) as string[]
  }

  async #sendBatches(job: SearchJob | RecordJob): Promise<unknown> {
    const release = this.#budget.jobBytes.acquire({ principal: this.#principal }, job.bytes.length)
    return await this.#send({ ...job, bytes: new Uint8Array(job.bytes) }).finally(release)
  }

  /** `job.bytes` is transferred to the thread, so it must be a copy. */
  async #send(job: WorkerRequest['job']): Promise<unknown> {
    const address = this.#registry
    const [registry, token] =
      address === null || typeof address === 'string' ? [address, null] : [address.url, await address.token()]
    if (this.#isClosed) throw new Error(CLOSED_MESSAGE)
    this.#budget.admit(this)
    const worker = (this.#worker ??= this.#start())
    const id = ++this.#lastId
    return await new Promise((resolve, reject) => {
      const timer = this.#clock.schedule(JOB_TIMEOUT_MS, () =>
        this.stop('The search timed out while evaluating records'),
      )
      this.#pendingJobs.set(id, { resolve, reject, timer })
      const message: WorkerRequest = { id, job, registry, token }
      worker.postMessage(message, 'bytes' in job ? [job.bytes.buffer as ArrayBuffer] : [])
    })
  }

  close(): void {
    this.#isClosed = true
    this.stop(CLOSED_MESSAGE)
  }

  #start(): Worker {
    const worker = new Worker(WORKER_ENTRY_POINT, { resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MB } })
    worker.unref()
    worker.on('message', (response: WorkerResponse) => {
      const waiting = this.#pendingJobs.get(response.id)
      if (waiting === undefined) return
      this.#pendingJobs.delete(response.id)
      waiting.timer.cancel()
      if ('result' in response) waiting.resolve(response.result)
      else waiting.reject(new Error(response.error))
    })
    // For example when the records need more memory than the thread may use.
    worker.on('error', (error: Error) => {
      if (this.#worker === worker) this.stop(`The search failed: ${error.message}`)
    })
    return worker
  }

  /** Rejects the pending jobs with `reason`. The next job starts a new thread. */
  stop(reason: string): void {
    this.#budget.release(this)
    void this.#worker?.terminate()
    this.#worker = null
    for (const { reject, timer } of this.#pendingJobs.values()) {
      timer.cancel()
      reject(new Error(reason))
    }
    this.#pendingJobs.clear()
  }
}
