/**
 * DeleteRecords, versions 0-2 (KIP-107).
 *
 * - The client needs DELETE on each topic.
 * - Offset -1 means the high watermark. An offset above it, or another negative one, is OFFSET_OUT_OF_RANGE. An offset
 *   below the start of the log changes nothing, and the response is the current start.
 * - A topic that is only compacted is POLICY_VIOLATION, an internal one INVALID_TOPIC_EXCEPTION.
 * - The new start is on disk before the client gets its response. The low watermark is the smallest log start of the
 *   replicas. The response waits until the followers that are alive have deleted the records, too. If that takes longer
 *   than the request's timeout, it is REQUEST_TIMED_OUT.
 * - If the request names a partition twice, the last offset wins.
 */
import { LoopBudget } from '@ottla/base'
import {
  createDeleteRecordsResponse,
  createDeleteRecordsResponseDeleteRecordsPartitionResult,
  createDeleteRecordsResponseDeleteRecordsTopicResult,
  type DeleteRecordsRequest,
  DeleteRecordsRequestType,
  type DeleteRecordsResponse,
  type DeleteRecordsResponseDeleteRecordsPartitionResult,
  DeleteRecordsResponseType,
  ErrorCode,
} from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { INTERNAL_TOPICS } from '../coordinators/internal-topics.ts'
import { type AnyHandler, type Call, handler, withOpenLogs } from '../handler.ts'
import type { Partition } from '../replication/partition.ts'

export const deleteRecordsHandler: AnyHandler = handler<DeleteRecordsRequest, DeleteRecordsResponse>({
  request: DeleteRecordsRequestType,
  response: DeleteRecordsResponseType,
  handle: withOpenLogs(({ topics }) => topics, deleteRecords),
})

async function deleteRecords(request: DeleteRecordsRequest, call: Call): Promise<DeleteRecordsResponse> {
  const offsets = new Map<string, Map<number, number>>()
  for (const { name, partitions } of request.topics) {
    // Kafka leaves a topic without partitions out of the response.
    if (partitions.length === 0) continue
    let topicOffsets = offsets.get(name)
    if (topicOffsets === undefined) offsets.set(name, (topicOffsets = new Map<number, number>()))
    for (const { partitionIndex, offset } of partitions) topicOffsets.set(partitionIndex, offset)
  }
  const allowed = call.authorize('DELETE', 'TOPIC', [...offsets.keys()])
  const budget = LoopBudget.of(call.clock)
  const topics = await budget.map([...offsets], async ([name, partitions]) => {
    const results = await budget.map([...partitions], async ([partitionIndex, offset]) =>
      allowed.has(name)
        ? await deleteTo(call.broker, name, partitionIndex, offset, request.timeoutMs)
        : createDeleteRecordsResponseDeleteRecordsPartitionResult({
            partitionIndex,
            lowWatermark: -1,
            errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
          }),
    )
    return createDeleteRecordsResponseDeleteRecordsTopicResult({ name, partitions: results })
  })
  return createDeleteRecordsResponse({ topics })
}

async function deleteTo(
  broker: Broker,
  topic: string,
  partitionIndex: number,
  offset: number,
  timeoutMs: number,
): Promise<DeleteRecordsResponseDeleteRecordsPartitionResult> {
  const toResult = (errorCode: number, lowWatermark = -1): DeleteRecordsResponseDeleteRecordsPartitionResult =>
    createDeleteRecordsResponseDeleteRecordsPartitionResult({ partitionIndex, lowWatermark, errorCode })
  const partition = broker.replicas.findByName(topic, partitionIndex)
  if (partition === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return toResult(partition)
  if (INTERNAL_TOPICS.has(topic)) return toResult(ErrorCode.INVALID_TOPIC_EXCEPTION)
  if (typeof partition === 'number') return toResult(partition)
  const error = partition.checkLeader(-1)
  if (error !== ErrorCode.NONE) return toResult(error)
  const log = partition.log!
  const forbidsDeletion = partition.isReadOnly || (log.config.cleanupCompact && !log.config.cleanupDelete)
  // A restore uses this request to set the original log start offset.
  if (forbidsDeletion && partition.restoreId === null) return toResult(ErrorCode.POLICY_VIOLATION)
  const outcome = await partition.deleteRecordsTo(offset)
  if (outcome !== ErrorCode.NONE) return toResult(outcome)
  const requiredOffset = offset < 0 ? log.logStartOffset : offset
  const replicationError = await awaitLowWatermark(broker, partition, requiredOffset, timeoutMs)
  return toResult(replicationError, partition.leaderRole?.lowWatermark ?? -1)
}

/** Resolves to NONE once the low watermark reaches `offset`, or to an error code. */
function awaitLowWatermark(broker: Broker, partition: Partition, offset: number, timeoutMs: number): Promise<number> {
  return new Promise((resolve) => {
    const tryComplete = (expired: boolean): boolean => {
      const error = partition.checkLeader(-1)
      if (error !== ErrorCode.NONE) resolve(error)
      else if (partition.leaderRole!.lowWatermark >= offset) resolve(ErrorCode.NONE)
      else if (expired) resolve(ErrorCode.REQUEST_TIMED_OUT)
      else return false
      return true
    }
    if (!tryComplete(false)) broker.deleteRecordsPurgatory.park([partition], Math.max(0, timeoutMs), { tryComplete })
  })
}
