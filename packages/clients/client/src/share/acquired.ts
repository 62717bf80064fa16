import type { Logger } from '@ottla/base'
import { type ShareFetchResponsePartitionData, toSingleBuffer } from '@ottla/protocol'
import { BatchReader } from '../consumer/batch-reader.ts'
import type { ConsumerRecord } from '../consumer/record.ts'

/** The types of acknowledgement, with their numbers in the protocol. */
export const Acknowledge = { gap: 0, accept: 1, release: 2, reject: 3, renew: 4 } as const
export type Acknowledge = (typeof Acknowledge)[keyof typeof Acknowledge]

export interface AcquiredOffset {
  readonly offset: number
  readonly deliveryCount: number
  /** The record, or the acknowledgement for an offset without one. */
  readonly found: ConsumerRecord | Acknowledge
}

/** The broker sends whole batches. Only the offsets in `acquiredRecords` are for this member. */
export function* acquiredOffsets(
  topic: string,
  data: ShareFetchResponsePartitionData,
  logger: Logger,
): Generator<AcquiredOffset> {
  if (data.acquiredRecords.length === 0) return
  const reader = new BatchReader(topic, data.partitionIndex, true)
  const records: ConsumerRecord[] = []
  reader.position = data.acquiredRecords[0]!.firstOffset
  reader.start({ bytes: toSingleBuffer(data.records ?? []), aborted: null })
  const oversized: (readonly [from: number, to: number])[] = []
  const warn = (message: string): void =>
    logger.log('warn', message, {
      topic,
      partition: data.partitionIndex,
      offset: reader.position,
      reason: reader.error,
    })
  let hasMore = reader.read(records, Infinity)
  for (; reader.exceedsLimit; hasMore = reader.read(records, Infinity)) {
    warn('rejected an oversized batch')
    oversized.push([reader.position, reader.batchEnd])
    reader.skipBatch()
  }
  if (reader.error !== null) warn('released a corrupt batch, which counts toward its delivery limit')
  // Offsets past the last decoded record are released for redelivery instead of being acknowledged as gaps.
  const readUntil = hasMore || reader.error !== null ? reader.position : Infinity
  const missing = (offset: number): Acknowledge => {
    if (offset >= readUntil) return Acknowledge.release
    return oversized.some(([from, to]) => offset >= from && offset < to) ? Acknowledge.reject : Acknowledge.gap
  }
  const byOffset = new Map(records.map((record) => [record.offset, record]))
  for (const { firstOffset, lastOffset, deliveryCount } of data.acquiredRecords) {
    for (let offset = firstOffset; offset <= lastOffset; offset++) {
      yield { offset, deliveryCount, found: byOffset.get(offset) ?? missing(offset) }
    }
  }
}
