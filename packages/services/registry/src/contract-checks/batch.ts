/**
 * Validates a batch against its data contracts. Conditions can be slow and cannot yield, so they run in a worker
 * thread, which starts with the first batch.
 */
import { Worker } from 'node:worker_threads'
import type { Job, JobResult } from './checker.ts'

/** In the published package, the worker's bundle is next to this file. */
const WORKER_ENTRY = new URL(import.meta.url.endsWith('.ts') ? './checker.ts' : './contract-checker.js', import.meta.url)
const MAX_HEAP_MB = 512
/** Bounds how long one batch can block the others. */
const MAX_BATCH_MS = 2000
/** Work budgets only estimate a rule's duration. After this timeout, the thread is replaced. */
const WATCHDOG_TIMEOUT_MS = 5000
/** Time is counted in ticks, so that a pause of the whole process does not trigger the watchdog. */
const TICK_MS = 250
const MAX_VALUES = 200_000

/** The contract of one subject version. */
export interface Contract {
  /** Throws an error if a reference is missing. */
  readonly versions: () => Job['versions']
  readonly refusal: (reason: string) => string
}

export interface ContractError {
  readonly batchIndex: number
  readonly message: string
}

const NO_HEADER = Buffer.alloc(0)

export class ContractBatch {
  readonly #groups = new Map<Contract, { readonly indexes: number[]; readonly parts: Buffer[] }>()
  #values = 0

  add(contract: Contract, batchIndex: number, bytes: Buffer, header: Buffer | null): void {
    if (++this.#values > MAX_VALUES) return
    const group = this.#groups.get(contract) ?? { indexes: [], parts: [] }
    this.#groups.set(contract, group)
    group.indexes.push(batchIndex)
    group.parts.push(header === null ? NO_HEADER : Buffer.from(header), Buffer.from(bytes))
  }

  /** Resolves to some of the bad records, or to null if the check takes too long. Rejects if the thread fails. */
  async errors(): Promise<ContractError[] | null> {
    if (this.#values > MAX_VALUES) return null
    let maxMs = MAX_BATCH_MS
    for (const [{ versions, refusal }, { indexes, parts }] of this.#groups) {
      if (maxMs <= 0) return null
      const lengths = parts.map(({ length }) => length)
      const { errors, isComplete, spentMs } = await run({
        versions: versions(),
        bytes: Buffer.concat(parts),
        lengths,
        maxMs,
      })
      if (errors.length > 0) return errors.map(([at, why]) => ({ batchIndex: indexes[at]!, message: refusal(why) }))
      if (!isComplete) return null
      maxMs -= spentMs
    }
    return []
  }
}

interface Thread {
  readonly worker: Worker
  /** In the order of the jobs. */
  readonly waiting: { readonly resolve: (verdict: JobResult) => void; readonly reject: (error: unknown) => void }[]
}

let thread: Thread | null = null

function run(job: Job): Promise<JobResult> {
  thread ??= startThread()
  const { worker, waiting } = thread
  worker.postMessage(job)
  worker.ref()
  return new Promise((resolve, reject) => waiting.push({ resolve, reject }))
}

function startThread(): Thread {
  const resourceLimits = { maxOldGenerationSizeMb: MAX_HEAP_MB }
  const worker = new Worker(WORKER_ENTRY, { name: 'contracts', execArgv: [], resourceLimits })
  const waiting: Thread['waiting'] = []
  let failure: unknown = new Error('the thread has ended')
  let watchdog: NodeJS.Timeout | undefined
  const end = (): void => {
    clearInterval(watchdog)
    if (thread?.worker === worker) thread = null
    for (const { reject } of waiting.splice(0)) reject(failure)
  }
  worker.on('message', (message: JobResult | 'begun') => {
    clearInterval(watchdog)
    if (waiting.length === 0) return
    if (message !== 'begun') {
      waiting.shift()!.resolve(message)
      // A thread without work must not keep the process alive.
      if (waiting.length === 0) worker.unref()
      return
    }
    let ticks = 0
    watchdog = setInterval(() => {
      if (++ticks * TICK_MS < WATCHDOG_TIMEOUT_MS) return
      waiting.shift()!.resolve({ errors: [], isComplete: false, spentMs: WATCHDOG_TIMEOUT_MS })
      end()
      void worker.terminate()
    }, TICK_MS)
  })
  worker.on('error', (error) => (failure = error))
  worker.on('exit', end)
  return { worker, waiting }
}
