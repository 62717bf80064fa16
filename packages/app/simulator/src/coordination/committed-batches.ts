/**
 * Turns the appends of all leaders into one stream of committed batches. The logs on the disks would not do, because
 * the cleaner removes records, and because the order between partitions matters.
 */
import type { AppendResult, PartitionLog } from '@ottla/log'
import { batchProducerEpoch, batchProducerId, ErrorCode, isTransactional, readRecords } from '@ottla/protocol'
import type { CoordinationRules } from './coordination-rules.ts'

export interface Marker {
  readonly committed: boolean
  readonly coordinatorEpoch: number
}

export interface Batch {
  readonly baseOffset: number
  readonly endOffset: number
  /** -1 outside a transaction. */
  readonly producerId: number
  readonly producerEpoch: number
  /** null for a batch with records. */
  readonly marker: Marker | null
  /** Empty for topics that are not internal. */
  readonly records: readonly { readonly key: Buffer | null; readonly value: Buffer | null }[]
}

export class CommittedBatches {
  readonly #rules: CoordinationRules
  readonly #onCommitted: (log: PartitionLog, batch: Batch) => void
  /** By partition, leader epoch and base offset. After a loss, a later batch replaces the lost one. */
  readonly #appended = new Map<string, Batch>()
  readonly #ends = new Map<string, number>()

  constructor(rules: CoordinationRules, onCommitted: (log: PartitionLog, batch: Batch) => void) {
    this.#rules = rules
    this.#onCommitted = onCommitted
  }

  /** The highest high watermark that any replica of the partition had. */
  endOf(log: PartitionLog): number {
    return this.#ends.get(nameOf(log)) ?? 0
  }

  appended(log: PartitionLog, leaderEpoch: number, result: AppendResult, bytes: Buffer): void {
    if (result.errorCode !== ErrorCode.NONE || result.duplicate) return
    const records = log.topic.startsWith('__') ? readRecords(bytes, 0).records! : []
    this.#add(log, leaderEpoch, result, {
      producerId: isTransactional(bytes, 0) ? batchProducerId(bytes, 0) : -1,
      producerEpoch: batchProducerEpoch(bytes, 0),
      marker: null,
      records,
    })
  }

  marked(log: PartitionLog, marker: Parameters<PartitionLog['appendEndTxnMarker']>[0], result: AppendResult): void {
    if (result.errorCode !== ErrorCode.NONE) return
    const { producerId, producerEpoch, leaderEpoch } = marker
    this.#add(log, leaderEpoch, result, { producerId, producerEpoch, marker, records: [] })
  }

  /** Call this when the high watermark of a replica may have moved. */
  advance(log: PartitionLog): void {
    const name = nameOf(log)
    for (let end = this.endOf(log); end < log.highWatermark;) {
      const key = `${name} ${log.epochForOffset(end)} ${end}`
      const batch = this.#appended.get(key)
      this.#rules.must('committed-is-appended', batch !== undefined, () => `${name} has a different batch at ${end}`)
      if (batch === undefined) return
      this.#appended.delete(key)
      end = batch.endOffset
      this.#ends.set(name, end)
      this.#onCommitted(log, batch)
    }
  }

  #add(
    log: PartitionLog,
    leaderEpoch: number,
    { baseOffset, lastOffset }: AppendResult,
    content: Omit<Batch, 'baseOffset' | 'endOffset'>,
  ): void {
    const batch = { ...content, baseOffset, endOffset: lastOffset + 1 }
    this.#appended.set(`${nameOf(log)} ${leaderEpoch} ${baseOffset}`, batch)
  }
}

/** A text like `orders-0`. */
export function nameOf({ topic, partition }: Pick<PartitionLog, 'topic' | 'partition'>): string {
  return `${topic}-${partition}`
}
