/** Runs the controller of a node. It is active while this node leads the quorum. Each term gets a new shard. */
import { type Clock, type Logger, LogSummarizer, type Random } from '@ottla/base'
import { ErrorCode, type MetadataRecord } from '@ottla/protocol'
import { AppendError, type ReplicatedLog, Runtime } from '@ottla/state-machine'
import { Controller } from './controller.ts'
import type { ControllerOptions } from './options.ts'
import { type ControllerHost, ControllerShard } from './shard.ts'

export interface ControllerTermsOptions extends Pick<ControllerHost, 'voters'> {
  readonly options: ControllerOptions
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  /** Called when the controller fails. The callback must end the term, so that the next term loads a new shard. */
  readonly onFailure: (term: ReplicatedLog<MetadataRecord>, error: Error) => void
}

type ControllerRuntime = Runtime<MetadataRecord, ControllerShard>

export class ControllerTerms {
  readonly #options: ControllerTermsOptions
  readonly #summarizer: LogSummarizer
  #active: { readonly controller: Controller; readonly runtime: ControllerRuntime } | null = null
  #activation: Promise<void> = Promise.resolve()

  constructor(options: ControllerTermsOptions) {
    this.#options = options
    this.#summarizer = new LogSummarizer(options.clock, ['topic', 'reason', 'added', 'removed'])
  }

  /**
   * The controller of the current term, or null if this node does not lead. It rejects requests until its log is
   * loaded.
   */
  get active(): Controller | null {
    return this.#active?.runtime.state === 'closed' ? null : (this.#active?.controller ?? null)
  }

  /**
   * Call this when this node becomes the leader. `term` is the log of its term. The controller replays the log, writes
   * the first records if the log is empty, and then serves requests. When the term ends, the controller stops by
   * itself. Waiting requests get the error NOT_CONTROLLER.
   */
  lead(term: ReplicatedLog<MetadataRecord>): void {
    const { options, clock, random, logger, onFailure, voters } = this.#options
    this.close()
    const host = { voters, logger: this.#summarizer.wrap(logger), nextOffset: () => term.endOffset }
    const runtime: ControllerRuntime = new Runtime({
      log: term,
      clock,
      logger,
      errorCodes: { loading: ErrorCode.NOT_CONTROLLER, closed: ErrorCode.NOT_CONTROLLER },
      makeShard: (timers) => new ControllerShard(options, { ...host, timers }, random),
      onFatal: (error) => onFailure(term, error),
    })
    const controller = new Controller(runtime.shard, {
      write: (operation) => runtime.write((_shard, now) => operation(now)),
    })
    this.#active = { controller, runtime }
    this.#activation = activate(controller, runtime, term)
    this.#activation.catch((error: Error) => onFailure(term, error))
  }

  /**
   * Resolves when the controller serves requests, or when this node does not lead. Rejects if the controller of the
   * latest term could not become active.
   */
  whenSettled(): Promise<void> {
    return this.#activation
  }

  /** Waiting requests get the error NOT_CONTROLLER. Idempotent. */
  close(): void {
    this.#active?.runtime.close(new AppendError(ErrorCode.NOT_CONTROLLER, 'the controller is shutting down'))
    this.#summarizer.flush()
  }
}

async function activate(
  controller: Controller,
  runtime: ControllerRuntime,
  term: ReplicatedLog<MetadataRecord>,
): Promise<void> {
  try {
    await runtime.load()
    await controller.activate()
  } catch (error) {
    // A term may end during the activation. That is not an error.
    if (term.ended === null && runtime.state !== 'closed') throw error
  }
}
