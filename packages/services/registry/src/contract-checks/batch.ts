/**
 * Validates a batch against its data contracts. Conditions can be slow and cannot yield, so they run in a child
 * process, which starts with the first batch. A thread would not do: it cannot be terminated inside a V8 builtin, and a
 * large allocation beyond its heap limit aborts the whole process.
 */
import { type ChildProcess, fork } from 'node:child_process'
import { Mutex } from '@ottla/base'
import type { Job, JobResult } from './checker.ts'

/** In the published package, the checker's bundle is next to this file. */
const ENTRY_POINT = new URL(import.meta.url.endsWith('.ts') ? './checker.ts' : './contract-checker.js', import.meta.url)
const MAX_HEAP_MB = 512
/** Bounds how long one batch can block the others. */
const MAX_BATCH_MS = 2000
/** Work budgets only estimate a rule's duration. After this timeout, the process is killed. */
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

  /** Resolves to some bad records, or to null if the check takes too long. Rejects if the checker cannot start. */
  async errors(): Promise<ContractError[] | null> {
    if (this.#values > MAX_VALUES) return null
    let maxMs = MAX_BATCH_MS
    for (const [{ versions, refusal }, { indexes, parts }] of this.#groups) {
      if (maxMs <= 0) return null
      const lengths = parts.map(({ length }) => length)
      const { errors, isComplete, spentMs } = await runJob({
        versions: versions(),
        bytes: Buffer.concat(parts),
        lengths,
        maxMs,
      })
      if (errors.length > 0) {
        return errors.map(([index, why]) => ({ batchIndex: indexes[index]!, message: refusal(why) }))
      }
      if (!isComplete) return null
      maxMs -= spentMs
    }
    return []
  }
}

const ABORTED_RESULT: JobResult = { errors: [], isComplete: false, spentMs: WATCHDOG_TIMEOUT_MS }

/** The checker holds one job at a time, so its death affects no other batch. */
const mutex = new Mutex()
let checker: ChildProcess | null = null

function runJob(job: Job): Promise<JobResult> {
  return mutex.runExclusive(() => {
    if (checker === null || !checker.connected || checker.killed) checker = startChecker()
    return runInChecker(checker, job)
  })
}

function startChecker(): ChildProcess {
  const child = fork(ENTRY_POINT, {
    execArgv: [`--max-old-space-size=${MAX_HEAP_MB}`],
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
  child.on('error', () => child.kill('SIGKILL'))
  // An idle checker must not keep the broker alive. During a job, the watchdog does.
  child.unref()
  child.channel?.unref()
  return child
}

async function runInChecker(child: ChildProcess, job: Job): Promise<JobResult> {
  let cleanUp = (): void => {}
  const result = new Promise<JobResult>((resolve, reject) => {
    let hasBegun = false
    let ticks = 0
    const watchdog = setInterval(() => {
      if (hasBegun && ++ticks * TICK_MS >= WATCHDOG_TIMEOUT_MS) child.kill('SIGKILL')
    }, TICK_MS)
    const onMessage = (message: JobResult | 'begun'): void => {
      if (message === 'begun') hasBegun = true
      else resolve(message)
    }
    const onClose = (code: number | null, signal: string | null): void => {
      if (hasBegun) resolve(ABORTED_RESULT)
      else reject(new Error(`the contract checker exited with code ${signal ?? code}`))
    }
    cleanUp = () => {
      clearInterval(watchdog)
      child.off('message', onMessage).off('close', onClose).off('error', reject)
    }
    child.on('message', onMessage).on('close', onClose).on('error', reject).send(job)
  })
  return await result.finally(cleanUp)
}
