/** Encodes and partitions the records of `__remote_log_metadata` as Apache Kafka does. */
import { uuidToBytes } from '@ottla/base'
import { partitionOfKey } from '@ottla/client'
import {
  createRemoteLogSegmentMetadataRecord,
  createRemoteLogSegmentMetadataUpdateRecord,
  encodeRemoteLogRecord,
  remoteLogRecord,
} from '@ottla/protocol'
import { type PartitionId, type RemoteSegment, SegmentState } from './remote-segments.ts'

/** The key is Java's hash of the two halves of the topic id and the partition. */
export function metadataPartitionOf({ topicId, index }: PartitionId, partitionCount: number): number {
  const id = Buffer.from(uuidToBytes(topicId))
  const half = (position: number): number => id.readInt32BE(position) ^ id.readInt32BE(position + 4)
  const key = Buffer.alloc(4)
  key.writeInt32BE([half(8), half(0), index].reduce((hash, part) => (Math.imul(31, hash) + part) | 0, 1))
  return partitionOfKey(key, partitionCount)
}

/** Encodes the segment's transition to `state`. */
export function encodeSegmentRecord(segment: RemoteSegment, state: number, brokerId: number, nowMs: number): Buffer {
  const { topic: name, topicId: id, index: partition } = segment.partition
  const common = {
    remoteLogSegmentId: {
      topicIdPartition: { name, id, partition, unknownTags: null },
      id: segment.id,
      unknownTags: null,
    },
    brokerId,
    eventTimestampMs: nowMs,
    customMetadata: segment.customMetadata,
    remoteLogSegmentState: state,
  }
  if (state !== SegmentState.COPY_STARTED) {
    const update = createRemoteLogSegmentMetadataUpdateRecord(common)
    return encodeRemoteLogRecord(remoteLogRecord('RemoteLogSegmentMetadataUpdateRecord', 0, update))
  }
  const record = createRemoteLogSegmentMetadataRecord({
    ...common,
    startOffset: segment.startOffset,
    endOffset: segment.nextOffset - 1,
    maxTimestampMs: segment.maxTimestamp,
    segmentLeaderEpochs: segment.epochs.map((epoch) => ({
      leaderEpoch: epoch.epoch,
      offset: epoch.startOffset,
      unknownTags: null,
    })),
    segmentSizeInBytes: segment.size,
    txnIndexEmpty: !segment.hasAborts,
  })
  return encodeRemoteLogRecord(remoteLogRecord('RemoteLogSegmentMetadataRecord', 0, record))
}
