/** Runs the compactions of one log. */
import { DiskError } from '@ottla/base'
import type { LogWriter } from '../append/log-writer.ts'
import type { LogCore } from '../log-core.ts'
import type { CleanableRange } from './cleanable.ts'
import { Compaction, type CompactionOptions, type CompactionResult } from './compaction.ts'

const noop = (): void => {}

export class LogCompactor {
  readonly #log: LogCore
  readonly #writer: LogWriter
  #ended: Promise<void> | null = null
  #keepsExpiredTombstones = false

  constructor(log: LogCore, writer: LogWriter) {
    this.#log = log
    this.#writer = writer
  }

  /** Resolves when the latest compaction has closed its files. */
  get ended(): Promise<void> | null {
    return this.#ended
  }

  /** As of the last completed compaction. */
  get keepsExpiredTombstones(): boolean {
    return this.#keepsExpiredTombstones
  }

  async compact(
    cleanable: CleanableRange,
    options: CompactionOptions,
    tombstoneRemovalOffset: number,
  ): Promise<CompactionResult | null> {
    const log = this.#log
    const running = new Compaction(log, this.#writer, cleanable, options).run(tombstoneRemovalOffset)
    this.#ended = running.then(noop, noop)
    try {
      const result = await running
      if (result !== null) this.#keepsExpiredTombstones = result.keepsExpiredTombstones
      return result
    } catch (error) {
      if (error instanceof DiskError) log.onDiskError(error)
      throw error
    }
  }
}
