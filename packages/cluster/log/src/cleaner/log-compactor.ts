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

  constructor(log: LogCore, writer: LogWriter) {
    this.#log = log
    this.#writer = writer
  }

  /** Resolves when the latest compaction has closed its files. */
  get ended(): Promise<void> | null {
    return this.#ended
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
      return await running
    } catch (error) {
      if (error instanceof DiskError) log.onDiskError(error)
      throw error
    }
  }
}
