/**
 * Checks that a leader continues the history of this node. Raft compares only offsets and epochs. That is not enough
 * if controllers with empty disks have formed a second cluster with the same id: its epochs and offsets begin again.
 *
 * After a restart, the high watermark is unknown. But a leader appends metadata records only when the first record of
 * its epoch is committed. So if this log has a metadata batch in an epoch, every later leader has that epoch. And if it
 * has a batch with the same offset and epoch, the bytes are the same.
 */
import {
  batchBaseOffset,
  batchCrc,
  batchLeaderEpoch,
  EMPTY_BYTES,
  ErrorCode,
  isControlBatch,
  nextBatch,
  toSingleBuffer,
} from '@ottla/protocol'
import { batchPositions } from '../control-batches.ts'
import type { StoredLog } from '../stored-log.ts'
import type { RaftRequest, RaftResponse } from './interface.ts'
import { onlyFetchPartition, probeRequest } from './messages.ts'

/** Enough for the control batches at the start of an epoch. */
const READ_BYTES: number = 64 * 1024

/** The first metadata batch of an epoch. */
interface ReferenceBatch {
  readonly epoch: number
  readonly epochStart: number
  readonly offset: number
  readonly crc: number
}

/** `same`: nothing contradicts this log. `unknown`: the node no longer leads this epoch. */
export type HistoryComparison = 'same' | 'different' | 'unknown'

/** `send` sends a request to the leader of `leaderEpoch`. Throws its errors. */
export async function compareHistory(
  log: StoredLog,
  clusterId: string,
  leaderEpoch: number,
  send: (request: RaftRequest) => Promise<RaftResponse>,
): Promise<HistoryComparison> {
  const reference = await findReferenceBatch(log)
  if (reference === null) return 'same'
  const { api, body } = await send(probeRequest(clusterId, leaderEpoch, reference.offset, reference.epoch))
  const partition = api === 'Fetch' ? onlyFetchPartition(body.responses, ({ partitionIndex }) => partitionIndex) : null
  if (partition === null || partition.errorCode !== ErrorCode.NONE) return 'unknown'
  const { divergingEpoch: end, snapshotId } = partition
  const verdict = (isSame: boolean): HistoryComparison => (isSame ? 'same' : 'different')
  if (end.epoch >= 0) return verdict(end.epoch === reference.epoch && end.endOffset >= reference.epochStart)
  if (snapshotId.endOffset >= 0) return verdict(snapshotId.endOffset >= reference.epochStart)
  const batch = toSingleBuffer(partition.records ?? EMPTY_BYTES)
  if (nextBatch(batch, 0) <= 0 || batchLeaderEpoch(batch, 0) > reference.epoch) return 'same'
  const isSamePosition =
    batchLeaderEpoch(batch, 0) === reference.epoch && batchBaseOffset(batch, 0) === reference.offset
  return verdict(isSamePosition && batchCrc(batch, 0) === reference.crc)
}

/** The first metadata batch of the latest epoch that contains metadata, or null. */
async function findReferenceBatch(log: StoredLog): Promise<ReferenceBatch | null> {
  for (const { epoch, startOffset: epochStart } of log.epochs.toReversed()) {
    if (epochStart >= log.flushedOffset) continue
    const bytes = Buffer.concat((await log.readBytes(epochStart, READ_BYTES)).chunks)
    for (const at of batchPositions(bytes, log.dir)) {
      if (batchLeaderEpoch(bytes, at) !== epoch) break
      if (isControlBatch(bytes, at)) continue
      return { epoch, epochStart, offset: batchBaseOffset(bytes, at), crc: batchCrc(bytes, at) }
    }
  }
  return null
}
