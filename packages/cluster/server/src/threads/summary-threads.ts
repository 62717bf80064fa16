import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import type { Logger } from '@ottla/base'
import type { RecordSummarizer, RecordSummary, SummaryRules } from '@ottla/protocol'
import type { SummaryRequest, SummaryResponse } from './summary-thread.ts'

/** In the published package, the worker's bundle is next to this file. */
const WORKER_URL = new URL(
  import.meta.url.endsWith('.ts') ? './summary-thread.ts' : './summary-thread.js',
  import.meta.url,
)
/** Below this size in bytes, a message to another thread costs more than the work itself. */
const MIN_BATCH_BYTES = 16 * 1024
/** The minimum buffer size, which keeps the free list short. */
const MIN_BUFFER_BYTES = 4096
/** The maximum total size of pooled buffers. */
const MAX_POOLED_BYTES = 8 * 1024 * 1024
const MAX_HEAP_MB = 256

interface Job {
  readonly memory: SharedArrayBuffer
  readonly done: (summary: RecordSummary | null) => void
}

interface Thread {
  readonly worker: Worker
  readonly jobs: Map<number, Job>
}

/**
 * A worker pool for compressed batches, with one thread per spare core and at least one. Threads start on demand and
 * exit with the process. If a thread fails, the event loop reads its batches.
 */
export class SummaryThreads implements RecordSummarizer {
  readonly #logger: Logger
  readonly #maxThreads: number
  readonly #threads: Thread[] = []
  readonly #pooledBuffers: SharedArrayBuffer[] = []
  #pooledBytes = 0
  #lastId = 0

  constructor(logger: Logger, maxThreads: number = Math.max(1, availableParallelism() - 1)) {
    this.#logger = logger
    this.#maxThreads = maxThreads
  }

  wants(batch: Buffer): boolean {
    return batch.length >= MIN_BATCH_BYTES
  }

  summarize(batch: Buffer, rules: SummaryRules): Promise<RecordSummary | null> {
    const { worker, jobs } = this.#leastBusy()
    const id = ++this.#lastId
    const memory = this.#acquireBuffer(batch.length)
    // `set` and `copy` write shared memory byte by byte. `fill` is more than ten times as fast.
    Buffer.from(memory).fill(batch, 0, batch.length)
    const message: SummaryRequest = { id, memory, length: batch.length, rules }
    worker.postMessage(message)
    if (jobs.size === 0) worker.ref()
    return new Promise((done) => jobs.set(id, { memory, done }))
  }

  #leastBusy(): Thread {
    const [first] = this.#threads.toSorted((a, b) => a.jobs.size - b.jobs.size)
    if (first === undefined || (first.jobs.size > 0 && this.#threads.length < this.#maxThreads)) return this.#start()
    return first
  }

  #start(): Thread {
    const worker = new Worker(WORKER_URL, { name: 'batches', resourceLimits: { maxOldGenerationSizeMb: MAX_HEAP_MB } })
    const thread: Thread = { worker, jobs: new Map() }
    this.#threads.push(thread)
    worker.on('message', ({ id, summary }: SummaryResponse) => {
      const job = thread.jobs.get(id)!
      thread.jobs.delete(id)
      // A thread without work must not keep the process alive after the broker has stopped.
      if (thread.jobs.size === 0) worker.unref()
      this.#recycle(job.memory)
      job.done(summary)
    })
    worker.on('error', (error) =>
      this.#logger.log('warn', 'a decompression thread failed; falling back to the main thread', {
        error,
      }),
    )
    worker.on('exit', () => {
      this.#threads.splice(this.#threads.indexOf(thread), 1)
      for (const { done } of thread.jobs.values()) done(null)
    })
    return thread
  }

  /** Buffers are pooled, because allocating one costs more than reading the batch. */
  #acquireBuffer(length: number): SharedArrayBuffer {
    const size = Math.max(MIN_BUFFER_BYTES, 2 ** Math.ceil(Math.log2(length)))
    const index = this.#pooledBuffers.findIndex(({ byteLength }) => byteLength === size)
    if (index < 0) return new SharedArrayBuffer(size)
    this.#pooledBytes -= size
    return this.#pooledBuffers.splice(index, 1)[0]!
  }

  /** Evicts the oldest buffers first, because their sizes may never be needed again. */
  #recycle(memory: SharedArrayBuffer): void {
    this.#pooledBytes += memory.byteLength
    this.#pooledBuffers.push(memory)
    while (this.#pooledBytes > MAX_POOLED_BYTES) this.#pooledBytes -= this.#pooledBuffers.shift()!.byteLength
  }
}
