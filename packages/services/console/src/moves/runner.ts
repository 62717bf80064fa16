import type { Clock, Logger } from '@ottla/base'
import type { Admin } from '@ottla/client'
import { copiedBytes, type Move, type MoveProgress, runMoves } from '@ottla/client/moves'
import type { MoveJob } from '../api-types.ts'

/** Executes one reassignment plan at a time. */
export class ReassignmentRunner {
  readonly #admin: Admin
  readonly #clock: Clock
  readonly #logger: Logger
  #job: MoveJob | null = null
  #running: { readonly end: Promise<void>; readonly stop: AbortController } | null = null

  constructor(admin: Admin, clock: Clock, logger: Logger) {
    this.#admin = admin
    this.#clock = clock
    this.#logger = logger
  }

  /** The newest job. null if there was none. */
  get job(): MoveJob | null {
    return this.#job
  }

  /** Returns false if another plan is running. */
  start(moves: readonly Move[], bytesPerSecond: number | null, drain: readonly number[]): boolean {
    if (this.#running !== null) return false
    const bytes = moves.reduce((sum, move) => sum + copiedBytes(move), 0)
    this.#job = {
      partitions: moves.length,
      bytes: String(bytes),
      copied: '0',
      state: 'runs',
      isStalled: false,
      error: null,
    }
    const stop = new AbortController()
    this.#running = { stop, end: this.#run(moves, bytesPerSecond, drain, stop.signal) }
    return true
  }

  /** Partitions whose reassignment is incomplete keep their old replicas. */
  async stop(): Promise<void> {
    this.#running?.stop.abort()
    await this.#running?.end
  }

  /** Resolves when the job has ended. */
  async ended(): Promise<void> {
    await this.#running?.end
  }

  async #run(
    moves: readonly Move[],
    bytesPerSecond: number | null,
    drain: readonly number[],
    signal: AbortSignal,
  ): Promise<void> {
    const change = (values: Partial<MoveJob>): void => {
      this.#job = { ...this.#job!, ...values }
    }
    const progress = ({ copiedBytes: copied, remainingBytes, remainingMs }: MoveProgress): void =>
      change({ copied: String(copied), bytes: String(copied + remainingBytes), isStalled: remainingMs === Infinity })
    try {
      const arrived = await runMoves(this.#admin, moves, {
        bytesPerSecond,
        drain,
        progress,
        clock: this.#clock,
        signal,
      })
      change(signal.aborted ? { state: 'stopped' } : { state: 'done', copied: this.#job!.bytes })
      this.#logger.log('info', 'console: partitions moved', { arrived, planned: moves.length })
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error)
      change({ state: 'failed', error: message })
      this.#logger.log('warn', 'console: failed to move partitions', { error: message })
    }
    change({ isStalled: false })
    this.#running = null
  }
}
