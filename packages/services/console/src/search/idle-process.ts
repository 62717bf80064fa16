import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import type { Clock, Logger, Timer } from '@ottla/base'
import { lengthOf } from '@ottla/protocol'
import type { SearchResult } from './batches.ts'
import {
  type Answer,
  type ChunkedJob,
  type FileQuestion,
  JOB_TIMEOUT_MS,
  MAX_HEAP_MB,
  type Started,
  WORKER_CODE,
} from './messages.ts'
import { MAX_FILE_BYTES, SharedFile } from './shared-file.ts'

/** A job takes about ten milliseconds. If it takes this long, the machine seems to have no processor free. */
const PATIENCE_MS = 500

interface Child {
  readonly process: ChildProcess
  readonly file: SharedFile
  isReady: boolean
  /** The job that the process has not answered yet. The file has its bytes, so no other job can begin. */
  running: { readonly resolve: (result: SearchResult | null) => void; timer: Timer } | null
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
  #child: Child | null = null
  #mayStart = true
  #lastTurn: Promise<unknown> = Promise.resolve()

  constructor(options: IdleProcessOptions) {
    this.#options = options
  }

  get pid(): number | null {
    return this.#child?.process.pid ?? null
  }

  /**
   * Resolves to null if the process is still starting, cannot start, has failed or is late, or if the job is too large. Then the caller must do the job in
   * another way.
   */
  async run(job: ChunkedJob): Promise<SearchResult | null> {
    if (this.#child === null && this.#mayStart) this.#start()
    if (lengthOf(job.bytes) > MAX_FILE_BYTES) return null
    const turn = this.#lastTurn.then(() => this.#ask(job))
    this.#lastTurn = turn
    return await turn
  }

  close(): void {
    this.#mayStart = false
    this.#stop()
  }

  async #ask({ bytes, ...job }: ChunkedJob): Promise<SearchResult | null> {
    const child = this.#child
    if (child === null || !child.isReady || child.running !== null) return null
    try {
      await child.file.write(bytes)
    } catch (error) {
      if (this.#child === child) this.#giveUp((error as Error).message)
    }
    if (this.#child !== child) return null
    const { clock, registry } = this.#options
    return await new Promise((resolve) => {
      const beLate = (): void => {
        running.timer = clock.schedule(JOB_TIMEOUT_MS, () => this.#stop())
        resolve(null)
      }
      const running = (child.running = { resolve, timer: clock.schedule(PATIENCE_MS, beLate) })
      // This process needs no pauses, because Linux interrupts it.
      child.process.send({ job: { ...job, isGentle: false }, size: lengthOf(bytes), registry } satisfies FileQuestion)
    })
  }

  #start(): void {
    const args = [`--max-old-space-size=${MAX_HEAP_MB}`, fileURLToPath(WORKER_CODE), this.#options.chrt ?? 'chrt']
    let file: SharedFile | null = null
    try {
      file = new SharedFile()
      const started = spawn(process.execPath, args, {
        stdio: [file.fd, 'ignore', 'ignore', 'ipc'],
        serialization: 'advanced',
      })
      this.#child = { process: started, file, isReady: false, running: null }
    } catch (error) {
      file?.close()
      this.#giveUp((error as Error).message)
      return
    }
    this.#listen(this.#child)
  }

  #listen(child: Child): void {
    const ended = (reason: string): void => {
      if (this.#child !== child) return
      // If the process has worked before, the next job starts a new one.
      if (child.isReady) this.#stop()
      else this.#giveUp(reason)
    }
    child.process.on('error', (error) => ended(error.message))
    child.process.on('exit', (status, signal) =>
      ended(`the process has ended with ${signal ?? `the status ${status!}`}`),
    )
    child.process.on('message', (message: Answer | Started) => {
      // After an error, the caller repeats the job and reports the error itself.
      if (!('problem' in message)) finish(child, 'result' in message ? (message.result as SearchResult) : null)
      else if (message.problem === null) child.isReady = true
      else ended(message.problem)
    })
    child.process.unref()
    child.process.channel?.unref()
  }

  #giveUp(reason: string): void {
    const message =
      'console: searches delay producers more, because the process for them does not work. It needs `chrt` of util-linux, and 2 MiB in /dev/shm'
    this.#options.logger.log('warn', message, { reason })
    this.close()
  }

  #stop(): void {
    const child = this.#child
    if (child === null) return
    this.#child = null
    child.process.kill('SIGKILL')
    child.file.close()
    finish(child, null)
  }
}

function finish(child: Child, result: SearchResult | null): void {
  child.running?.timer.cancel()
  child.running?.resolve(result)
  child.running = null
}
