/**
 * A Produce request with `RESTORE_TAG`: batches of a backup for one partition. They keep their offsets, as in a mirror.
 *
 * A restore always sends the same batch for an offset. So a batch below the end of the log is a duplicate, and is
 * skipped. The batches can have any producer id and any marker, so the client needs ALTER on the cluster.
 */
import { isAllowed, isAllowedOnCluster } from '@ottla/dispatch'
import {
  batchBaseOffset,
  batchMagic,
  batchNextOffset,
  createProduceResponse,
  createProduceResponsePartitionProduceResponse,
  createProduceResponseTopicProduceResponse,
  ErrorCode,
  hasPossibleOffsets,
  nextBatch,
  type ProduceRequest,
  type ProduceResponse,
  readInt64,
} from '@ottla/protocol'
import type { Call } from '../handler.ts'
import { ACKS_ALL, type Partition } from '../replication/partition.ts'
import { Acknowledgements } from './acknowledgements.ts'

type RestoreError = readonly [errorCode: number, message: string | null]

export async function restore(request: ProduceRequest, restoreTag: Buffer, call: Call): Promise<ProduceResponse> {
  const [topic] = request.topicData
  const [data] = topic?.partitionData ?? []
  const result = createProduceResponsePartitionProduceResponse({ index: data?.index ?? 0, baseOffset: -1 })
  const partition = partitionOf(request, restoreTag, call)
  const problem = 'topic' in partition ? appendTo(partition, data!.records!, readInt64(restoreTag, 0)) : partition
  if (problem !== null) {
    ;[result.errorCode, result.errorMessage] = problem
  } else if ('topic' in partition) {
    const acknowledgements = new Acknowledgements()
    acknowledgements.add(result, partition, partition.log!.endOffset - 1)
    await acknowledgements.whenComplete(ACKS_ALL, request.timeoutMs, call.clock)
  }
  const response = createProduceResponseTopicProduceResponse({ name: topic?.name ?? '', partitionResponses: [result] })
  return createProduceResponse({ responses: [response] })
}

function partitionOf({ topicData, acks }: ProduceRequest, restoreTag: Buffer, call: Call): Partition | RestoreError {
  const [topic] = topicData
  const hasOnePartition =
    topicData.length === 1 && topic!.partitionData.length === 1 && topic!.partitionData[0]!.records !== null
  if (!hasOnePartition || acks !== ACKS_ALL || restoreTag.length < 8) {
    return [ErrorCode.INVALID_REQUEST, 'A restore request must have records for exactly one partition, and acks=all.']
  }
  if (!isAllowedOnCluster(call, 'ALTER')) return [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, null]
  if (!isAllowed(call, 'WRITE', 'TOPIC', topic!.name)) return [ErrorCode.TOPIC_AUTHORIZATION_FAILED, null]
  const partition = call.broker.replicas.findByName(topic!.name, topic!.partitionData[0]!.index)
  if (typeof partition === 'number') return [partition, null]
  const errorCode = partition.checkLeader(-1)
  if (errorCode !== ErrorCode.NONE) return [errorCode, null]
  if (partition.restoreId === restoreTag.toString('utf8', 8)) return partition
  return [ErrorCode.POLICY_VIOLATION, `Topic ${topic!.name} is not part of this restore.`]
}

function appendTo(partition: Partition, records: Buffer, requiredEnd: number): RestoreError | null {
  const { endOffset } = partition.log!
  if (endOffset < requiredEnd) {
    return [
      ErrorCode.OFFSET_OUT_OF_RANGE,
      `Cannot restore the batch: the log ends at ${endOffset}, before ${requiredEnd}. Run the restore again.`,
    ]
  }
  let first = 0
  for (let at = 0, size = 0; at < records.length; at += size) {
    size = nextBatch(records, at)
    if (size <= 0 || batchMagic(records, at) !== 2 || !hasPossibleOffsets(records, at)) {
      return [ErrorCode.INVALID_RECORD, `The batch at position ${at} is not valid.`]
    }
    if (at === first && batchNextOffset(records, at) <= endOffset) first += size
  }
  if (first === records.length) return null
  if (batchBaseOffset(records, first) < endOffset) {
    return [
      ErrorCode.OFFSET_OUT_OF_RANGE,
      `Cannot restore the batch: the log ends at ${endOffset}, in the middle of a backed-up batch.`,
    ]
  }
  // Copy the records, because the request buffer is reused.
  const result = partition.leaderRole!.appendMirrored(Buffer.from(records.subarray(first)))
  if (typeof result === 'number') return [result, null]
  return result.errorCode === ErrorCode.NONE ? null : [result.errorCode, result.errorMessage]
}
