import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { Clock, Logger, Timer } from '@ottla/base'
import type { SearchJob, SearchResult } from './batches.ts'
import { type Answer, JOB_TIMEOUT_MS, MAX_HEAP_MB, type Question, type Started, WORKER_CODE } from './messages.ts'

/** A job takes about a millisecond. After this time, the machine seems to have no processor free. */
const PATIENCE_MS = 500

interface Waiting {
  readonly resolve: (result: SearchResult | null) => void
  timer: Timer
  isLate: boolean
}

export interface IdleProcessOptions {
  readonly clock: Clock
  readonly logger: Logger
  /** The URL of the schema registry. */
  readonly registry: string
  /** The program that sets the class. Node cannot do that. */
  readonly chrt?: string
}

/**
 * Searches in a process of Linux's scheduling class SCHED_IDLE. Linux stops such a process at once when the broker needs the processor. A thread with a low
 * priority may finish its turn first.
 *
 * On a busy machine, this class gets almost no time. So it must not be a thread of the broker, which could hold a lock that the broker needs.
 */
export class IdleProcess {
  readonly #options: IdleProcessOptions
  readonly #waiting = new Map<number, Waiting>()
  #child: ChildProcess | null = null
  #isReady = false
  #mayStart = true
  #lastId = 0

  constructor(options: IdleProcessOptions) {
    this.#options = options
  }

  get pid(): number | null {
    return this.#child?.pid ?? null
  }

  /** Resolves to null if the process is still starting, cannot start, has failed or is late. Then the caller must do the job in another way. */
  async run(job: SearchJob): Promise<SearchResult | null> {
    if (this.#child === null && this.#mayStart) this.#start()
    if (!this.#isReady || [...this.#waiting.values()].some(({ isLate }) => isLate)) return null
    const { clock, registry } = this.#options
    const id = ++this.#lastId
    return await new Promise((resolve) => {
      const giveUp = (): void => {
        waiting.isLate = true
        waiting.timer = clock.schedule(JOB_TIMEOUT_MS, () => this.#stop())
        resolve(null)
      }
      const waiting: Waiting = { resolve, timer: clock.schedule(PATIENCE_MS, giveUp), isLate: false }
      this.#waiting.set(id, waiting)
      // This process needs no pauses, because Linux interrupts it.
      this.#child!.send({ id, job: { ...job, isGentle: false }, registry } satisfies Question)
    })
  }

  close(): void {
    this.#mayStart = false
    this.#stop()
  }

  #start(): void {
    const args = [`--max-old-space-size=${MAX_HEAP_MB}`, fileURLToPath(WORKER_CODE), this.#options.chrt ?? 'chrt']
    let child: ChildProcess
    try {
      child = spawn(process.execPath, args, {
        stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
        serialization: 'advanced',
      })
    } catch (error) {
      this.#ended((error as Error).message)
      return
    }
    this.#child = child
    const ended = (reason: string): void => {
      if (this.#child === child) this.#ended(reason)
    }
    child.on('error', (error) => ended(error.message))
    child.on('exit', (status, signal) => ended(`the process has ended with ${signal ?? `the status ${status!}`}`))
    child.on('message', (message: Answer | Started) => {
      if (this.#child !== child) return
      if ('id' in message) this.#answered(message)
      else if (message.problem === null) this.#isReady = true
      else this.#ended(message.problem)
    })
    child.unref()
    child.channel?.unref()
  }

  #answered(answer: Answer): void {
    const waiting = this.#waiting.get(answer.id)!
    this.#waiting.delete(answer.id)
    waiting.timer.cancel()
    // After an error, the caller repeats the job and reports the error itself.
    waiting.resolve('result' in answer ? (answer.result as SearchResult) : null)
  }

  /** If the process has worked before, the next job starts a new one. */
  #ended(reason: string): void {
    if (!this.#isReady) {
      this.#mayStart = false
      const message =
        'console: searches delay producers more, because the process for them did not start. It needs `chrt` of util-linux'
      this.#options.logger.log('warn', message, { reason })
    }
    this.#stop()
  }

  #stop(): void {
    this.#child?.kill('SIGKILL')
    this.#child = null
    this.#isReady = false
    for (const { resolve, timer } of this.#waiting.values()) {
      timer.cancel()
      resolve(null)
    }
    this.#waiting.clear()
  }
}
