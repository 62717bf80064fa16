/** Starts a child process, and restarts it after a crash or hang. The child must call `connectToParent`. */

import { type ChildProcess, fork } from 'node:child_process'
import * as nodeModule from 'node:module'
import { backoffMs, type Clock, type Logger, type Timer } from '@ottla/base'
import { CliError, errorText } from '../process/cli-error.ts'
import { openChannel, type Remote } from './channel.ts'
import { HEARTBEAT_MS } from './messages.ts'

/** Missed heartbeats before a child counts as hung. Counting ticks tolerates a suspended machine. */
const MAX_MISSED_HEARTBEATS = 20
const INITIAL_BACKOFF_MS = 500
const MAX_BACKOFF_MS = 30_000
/** The restart backoff resets after the child has run this long. */
const BACKOFF_RESET_MS = 60_000

export interface SupervisionOptions<Functions extends object, Opened> {
  /** As logs and errors name it, such as `the console service process`. */
  readonly description: string
  readonly clock: Clock
  readonly logger: Logger
  readonly code: string | URL
  /** The parent's process id follows them. */
  readonly args: readonly string[]
  readonly execArgv: readonly string[]
  /** The functions that the child may call. */
  readonly functions?: object | undefined
  /** Runs at every start. If it rejects, the child is killed. */
  readonly open: (remote: Remote<Functions>) => Promise<Opened>
  /** Logged with every restart. */
  readonly advice?: string | undefined
}

interface Child<Functions extends object, Opened> {
  readonly process: ChildProcess
  readonly remote: Remote<Functions>
  readonly opened: Promise<Opened>
  readonly ended: Promise<string>
}

export class SupervisedProcess<Functions extends object, Opened> {
  readonly #options: SupervisionOptions<Functions, Opened>
  #child: Child<Functions, Opened> | null = null
  #downReason: string | null = null
  #missedHeartbeats = 0
  #restartTimer: Timer | null = null
  /** null until the first successful start. Before that, errors go to the caller and are not retried. */
  #restartCount: number | null = null
  #isClosed = false

  constructor(options: SupervisionOptions<Functions, Opened>) {
    this.#options = options
  }

  /** null while there is no process. */
  get remote(): Remote<Functions> | null {
    return this.#child?.remote ?? null
  }

  /** null if the child is open, or was never started. */
  get downReason(): string | null {
    return this.#downReason
  }

  /** Starts the child unless it runs. Rejects with CliError. */
  async open(): Promise<Opened> {
    if (this.#isClosed) throw new CliError('cannot start the service: this process is shutting down')
    this.#child ??= this.#start()
    return await this.#child.opened
  }

  /** Kills the child once `stop` has settled. */
  async close(stop: (remote: Remote<Functions>) => Promise<unknown>): Promise<void> {
    this.#isClosed = true
    this.#restartTimer?.cancel()
    const child = this.#child
    if (child === null) return
    await stop(child.remote).catch(() => {})
    child.process.kill('SIGKILL')
    await child.ended
  }

  #start(): Child<Functions, Opened> {
    const { description, code, args, execArgv, functions, open } = this.#options
    this.#restartTimer?.cancel()
    this.#downReason = 'starting'
    this.#missedHeartbeats = 0
    const cache = nodeModule.getCompileCacheDir?.()
    const child = fork(code, [...args, String(process.pid)], {
      execArgv: [...execArgv],
      // JSON would turn a Set or a Map into an empty object, without an error.
      serialization: 'advanced',
      env: { ...(cache === undefined ? {} : { NODE_COMPILE_CACHE: cache }), ...process.env },
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    })
    const ended = new Promise<string>((resolve) => {
      child.once('exit', (status, signal) => resolve(signal ?? `exit code ${status}`))
      child.on('error', (error) => resolve(error.message))
    })
    const remote = openChannel<Functions>(child, { ...functions, heartbeat: () => (this.#missedHeartbeats = 0) })
    void this.#supervise(child, ended)
    const opened = open(remote).then(
      (result) => {
        this.#restartCount ??= 0
        this.#downReason = null
        return result
      },
      async (error: unknown) => {
        child.kill('SIGKILL')
        // Wait for the exit, so that the next call starts a new child.
        const exitReason = await ended
        throw exitReason === 'SIGKILL' ? error : new CliError(`${description} exited (${exitReason})`)
      },
    )
    return { process: child, remote, opened, ended }
  }

  async #supervise(child: ChildProcess, ended: Promise<string>): Promise<void> {
    const { description, clock, logger, advice } = this.#options
    const startedAtMs = clock.monotonic()
    const tick = (): void => {
      if (++this.#missedHeartbeats === MAX_MISSED_HEARTBEATS) child.kill('SIGKILL')
      timer = clock.schedule(HEARTBEAT_MS, tick)
    }
    let timer = clock.schedule(HEARTBEAT_MS, tick)
    const exitReason = await ended
    timer.cancel()
    this.#child = null
    if (this.#isClosed || this.#restartCount === null) return
    if (clock.monotonic() - startedAtMs > BACKOFF_RESET_MS) this.#restartCount = 0
    const delayMs = backoffMs(this.#restartCount++, INITIAL_BACKOFF_MS, MAX_BACKOFF_MS)
    const cause = this.#missedHeartbeats >= MAX_MISSED_HEARTBEATS ? 'hung, and was killed' : `exited (${exitReason})`
    this.#downReason = `${description} ${cause}`
    logger.log('warn', `${this.#downReason}; restarting it`, { delayMs, ...(advice !== undefined && { advice }) })
    this.#restartTimer = clock.schedule(delayMs, () => {
      this.open().catch((error: unknown) => {
        if (!this.#isClosed) logger.log('error', `${description} failed to restart`, { error: errorText(error) })
      })
    })
  }
}
