/** Reads and appends metadata batches on the underlying partition log. */
import type { AppendResult, PartitionLog } from '@ottla/log'
import {
  batchBaseOffset,
  batchLastOffset,
  batchLeaderEpoch,
  batchMaxTimestamp,
  batchSizeInBytes,
  ErrorCode,
  errorInfo,
  isControlBatch,
  type MetadataRecord,
} from '@ottla/protocol'
import { verifiedBatchPositions } from './control-batches.ts'
import { DamagedMetadataError } from './errors.ts'
import { readMetadataBatch } from './snapshot-file.ts'
import type { VoterHistory } from './voter-history.ts'

/** Size of one read of the log. */
const READ_BYTES: number = 1024 * 1024

/** A committed batch, as MetadataLoader expects it. Control batches have no records. */
export interface CommittedBatch {
  readonly baseOffset: number
  /** Inclusive. */
  readonly lastOffset: number
  readonly epoch: number
  readonly appendTimestamp: number
  readonly sizeInBytes: number
  readonly records: readonly MetadataRecord[]
}

/** Appends batches whose offsets and epochs are already assigned. The log may retain the buffer. */
export function appendBatches(log: PartitionLog, batches: Buffer): AppendResult {
  const retainer = { retain: () => {}, release: () => {}, retainedBytes: batches.length }
  return log.append(batches, { origin: 'replication', leaderEpoch: batchLeaderEpoch(batches, 0), retainer })
}

/**
 * Returns some complete batches, beginning with the batch that contains `offset`, and ending before `to`. Empty if the
 * log no longer has the offset. Throws DamagedMetadataError, or the error that broke the log.
 */
export async function readBatches(log: PartitionLog, offset: number, to: number): Promise<CommittedBatch[]> {
  const result = await log.read(offset, READ_BYTES, { limitOffset: to })
  // Old records may be deleted during a read.
  if (result.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE && offset < log.logStartOffset) return []
  if (result.errorCode !== ErrorCode.NONE) {
    throw (
      log.problem ??
      new DamagedMetadataError(`cannot read the metadata log at offset ${offset}: ${errorInfo(result.errorCode).name}`)
    )
  }
  const batches: CommittedBatch[] = []
  for (const chunk of result.chunks) {
    for (const at of verifiedBatchPositions(chunk, 'metadata log')) {
      const records: MetadataRecord[] = []
      if (!isControlBatch(chunk, at)) readMetadataBatch(chunk, at, 'metadata log', records)
      batches.push({
        baseOffset: batchBaseOffset(chunk, at),
        lastOffset: batchLastOffset(chunk, at),
        epoch: batchLeaderEpoch(chunk, at),
        appendTimestamp: batchMaxTimestamp(chunk, at),
        sizeInBytes: batchSizeInBytes(chunk, at),
        records,
      })
    }
  }
  return batches
}

/** Adds the voters from `fromOffset` on to the history. Resolves to the size of all batches from there on, in bytes. */
export async function scanVoters(
  log: PartitionLog,
  fromOffset: number,
  voters: VoterHistory,
  dir: string,
): Promise<number> {
  let bytes = 0
  for (let offset = Math.max(fromOffset, log.logStartOffset); offset < log.endOffset;) {
    const result = await log.read(offset, READ_BYTES)
    if (result.sizeInBytes === 0) throw new DamagedMetadataError(`${dir}: no batch found at offset ${offset}`)
    for (const chunk of result.chunks) {
      for (const at of verifiedBatchPositions(chunk, dir)) {
        if (isControlBatch(chunk, at)) voters.read(chunk, at, dir)
        bytes += batchSizeInBytes(chunk, at)
      }
    }
    offset = result.nextOffset
  }
  return bytes
}
