/** Reports partition state to the controller, retrying every second until it is accepted. */

import { type Timer, TimeSlicer } from '@ottla/base'
import { chunksOf } from '@ottla/base/arrays'
import type { LocalPartition } from '@ottla/metadata'
import { ErrorCode, errorInfo } from '@ottla/protocol'
import type { Broker } from '../broker.ts'

const RETRY_BACKOFF_MS = 1000
/** After a failover, thousands of partitions are examined. Each chunk is one step, and at most one request. */
const PARTITIONS_PER_CHUNK = 1000

export type Reporter = Pick<Broker, 'clock' | 'logger' | 'brokerEpoch' | 'whenIdle'>

export interface ControllerReportOptions {
  readonly broker: Reporter
  /** The subject of the report, for log lines: "the directories of replicas". */
  readonly subject: string
  /** Sends the report for the partitions that still need it. Returns null if none do. */
  readonly send: (partitions: readonly LocalPartition[]) => Promise<{ readonly errorCode: number }> | null
}

export class ControllerReport {
  readonly #options: ControllerReportOptions
  readonly #retries = new Map<Timer, () => void>()
  #closed = false

  constructor(options: ControllerReportOptions) {
    this.#options = options
  }

  get isClosed(): boolean {
    return this.#closed
  }

  /** Resolves when the controller has accepted the report, or after `close`. Never rejects. */
  async report(partitions: readonly LocalPartition[]): Promise<void> {
    await Promise.all(Array.from(chunksOf(partitions, PARTITIONS_PER_CHUNK), (chunk) => this.#reportChunk(chunk)))
  }

  async #reportChunk(partitions: readonly LocalPartition[]): Promise<void> {
    const { broker, subject, send } = this.#options
    // The logs of new partitions exist only after the image is applied.
    await broker.whenIdle()
    if (this.#closed) return
    // The controller accepts reports of registered brokers only.
    if (broker.brokerEpoch < 0) return await this.#retry(partitions)
    try {
      const response = await TimeSlicer.of(broker.clock).run(() => (this.#closed ? null : send(partitions)))
      if (response === null || response.errorCode === ErrorCode.NONE) return
      const error = errorInfo(response.errorCode).name
      broker.logger.log('warn', `the controller rejected a report of ${subject}; retrying`, { error })
    } catch (error) {
      broker.logger.log('error', `failed to report ${subject} to the controller; retrying`, { error })
    }
    await this.#retry(partitions)
  }

  close(): void {
    this.#closed = true
    for (const [timer, wake] of this.#retries) {
      timer.cancel()
      wake()
    }
    this.#retries.clear()
  }

  async #retry(partitions: readonly LocalPartition[]): Promise<void> {
    if (this.#closed) return
    await new Promise<void>((wake) => {
      const timer = this.#options.broker.clock.schedule(RETRY_BACKOFF_MS, () => {
        this.#retries.delete(timer)
        wake()
      })
      this.#retries.set(timer, wake)
    })
    await this.#reportChunk(partitions)
  }
}
