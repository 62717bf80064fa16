/**
 * Replication. Followers fetch records, and the requested offset tells the leader which records they already have.
 * KIP-595, KIP-630.
 */
import { METADATA_TOPIC_ID } from '@ottla/base'
import { minOf } from '@ottla/base/arrays'
import {
  createFetchResponseEpochEndOffset,
  createFetchResponseSnapshotId,
  decodeOffsetTag,
  EMPTY_BYTES,
  ErrorCode,
  encodeOffsetTag,
  type FetchResponsePartitionData,
  FULLY_REPLICATED_OFFSET_TAG,
  toSingleBuffer,
} from '@ottla/protocol'
import type { Core } from './core.ts'
import { handleReportedLeader, leaderRequestError, type ResponseOutcome } from './epochs.ts'
import { readFetchedBatches } from './fetched-batches.ts'
import type { DelayedFetch, Leadership } from './leadership.ts'
import type { RequestOf, ResponseOf } from './machine.ts'
import { onlyFetchPartition } from './messages.ts'
import { failedResponse, fetchResponse } from './responses.ts'
import type { Follower } from './roles.ts'
import { checkQuorumTimeoutMs, completeVoterChange } from './transitions.ts'
import { isVoter } from './voter-set.ts'

export function onFetch(core: Core, { id, version, listenerName, body }: RequestOf<'Fetch'>): void {
  const fetch = onlyFetchPartition(body.topics, ({ partition }) => partition)
  if (fetch === null) return core.respond(id, failedResponse('Fetch', ErrorCode.INVALID_REQUEST))
  const { fetchOffset, lastFetchedEpoch, currentLeaderEpoch } = fetch
  const fail = (errorCode: number): void =>
    core.respond(id, fetchResponse(core.knownLeader(listenerName), version, { errorCode, records: EMPTY_BYTES }))
  if (body.maxWaitMs < 0 || fetchOffset < 0 || lastFetchedEpoch < 0 || lastFetchedEpoch > currentLeaderEpoch) {
    return fail(ErrorCode.INVALID_REQUEST)
  }
  const error = leaderRequestError(core, currentLeaderEpoch)
  if (error !== ErrorCode.NONE || core.role.name !== 'Leader') return fail(error)
  const replica = {
    id: version >= 15 ? body.replicaState.replicaId : body.replicaId,
    directoryId: fetch.replicaDirectoryId,
  }
  // A node with the leader's own id cannot be distinguished from the leader.
  if (replica.id === core.options.nodeId) return fail(ErrorCode.INVALID_REQUEST)
  const delayedFetch: DelayedFetch = {
    id,
    version,
    listenerName,
    replica,
    fetchOffset,
    lastFetchedEpoch,
    maxBytes: body.maxBytes,
    expiresAtMs: core.nowMs + body.maxWaitMs,
  }
  const isValid = core.log.validateOffsetAndEpoch(fetchOffset, lastFetchedEpoch).type === 'valid'
  if (isValid && replica.id >= 0) updateReplicaState(core, core.role, delayedFetch)
  const knowsHighWatermark = Number(fetch.highWatermark) >= core.role.highWatermark
  const canComplete = !isValid || fetchOffset < core.log.flushedOffset || !knowsHighWatermark
  if (canComplete || body.maxWaitMs === 0) respondToFetch(core, core.role, delayedFetch)
  else core.role.delayedFetches.push(delayedFetch)
}

/** A fetch offset acknowledges that the replica has flushed all earlier records. */
function updateReplicaState(core: Core, leader: Leadership, { replica, fetchOffset }: DelayedFetch): void {
  leader.recordFetch(replica, fetchOffset, core.log.endOffset, core.nowMs)
  leader.recordContact(replica, core.nowMs, checkQuorumTimeoutMs(core.options))
  advanceHighWatermark(core, leader)
}

/** Call this when a voter has new records or the voters have changed. */
export function advanceHighWatermark(core: Core, leader: Leadership): void {
  leader.replica(core.self).endOffset = core.log.flushedOffset
  if (!leader.advance()) return
  core.epochsWithoutCommit = 0
  core.committed = Math.max(core.committed, leader.highWatermark)
  advanceFullyReplicated(core, minOf(Array.from(leader.voters.values(), ({ endOffset }) => endOffset)))
  for (const delayedFetch of leader.delayedFetches.splice(0)) respondToFetch(core, leader, delayedFetch)
  const pending = leader.change
  if (pending !== null && pending.offset !== null && pending.offset < leader.highWatermark) {
    completeVoterChange(core, leader, ErrorCode.NONE, null)
  }
  // Check the log, not the pending request: a removal can commit after its request has timed out.
  const { voters, votersOffset } = core.log
  if (votersOffset !== null && votersOffset < leader.highWatermark && !isVoter(voters, core.self)) {
    leader.resignReason = 'it is no longer a voter'
  }
}

function advanceFullyReplicated(core: Core, offset: number): void {
  core.fullyReplicatedOffset = Math.max(core.fullyReplicatedOffset, Math.min(offset, core.committed))
}

/** Completes the delayed fetches that have new records or have expired. Returns the time of the next expiration. */
export function completeDelayedFetches(core: Core, leader: Leadership): number {
  const isDue = ({ fetchOffset, expiresAtMs }: DelayedFetch): boolean =>
    fetchOffset < core.log.flushedOffset || expiresAtMs <= core.nowMs
  for (const delayedFetch of leader.delayedFetches.splice(0)) {
    if (isDue(delayedFetch)) respondToFetch(core, leader, delayedFetch)
    else leader.delayedFetches.push(delayedFetch)
  }
  return minOf(leader.delayedFetches.map(({ expiresAtMs }) => expiresAtMs))
}

function respondToFetch(core: Core, leader: Leadership, fetch: DelayedFetch): void {
  const { id, version, fetchOffset: offset, maxBytes } = fetch
  const position = core.log.validateOffsetAndEpoch(offset, fetch.lastFetchedEpoch)
  const data: Partial<FetchResponsePartitionData> = {
    highWatermark: leader.highWatermark,
    logStartOffset: core.log.startOffset,
    records: EMPTY_BYTES,
  }
  if (isVoter(core.log.voters, fetch.replica)) {
    data.unknownTags = [encodeOffsetTag(FULLY_REPLICATED_OFFSET_TAG, core.fullyReplicatedOffset)]
  }
  if (position.type === 'diverging') {
    const { epoch, offset: endOffset } = position.end
    data.divergingEpoch = createFetchResponseEpochEndOffset({ epoch, endOffset })
  } else if (position.type === 'snapshot') {
    const { epoch, offset: endOffset } = position.id
    data.snapshotId = createFetchResponseSnapshotId({ epoch, endOffset })
  }
  const endOffset = core.log.flushedOffset
  const hasRecords = position.type === 'valid' && offset < endOffset
  const response = fetchResponse(core.knownLeader(fetch.listenerName), version, data)
  core.respond(id, response, hasRecords ? { from: 'log', offset, endOffset, maxBytes } : null)
}

export function onFetchResponse(core: Core, body: ResponseOf<'Fetch'>): ResponseOutcome {
  const partition = onlyFetchPartition(body.responses, ({ partitionIndex }) => partitionIndex)
  if (partition === null || body.responses[0]?.topicId !== METADATA_TOPIC_ID) return 'failed'
  const { errorCode, currentLeader, divergingEpoch, snapshotId } = partition
  const handled = handleReportedLeader(core, { errorCode, ...currentLeader, endpoint: body.nodeEndpoints[0] ?? null })
  const { role, options } = core
  // The leader refuses a follower with its own id.
  if (errorCode === ErrorCode.INVALID_REQUEST && currentLeader.leaderId === options.nodeId) {
    core.logMessage(
      'error',
      `another node with node.id ${options.nodeId} leads the quorum: assign this node a different node.id`,
    )
    return 'failed'
  }
  if (handled !== 'open' || role.name !== 'Follower') return handled
  if (divergingEpoch.epoch >= 0) {
    if (!truncate(core, { epoch: divergingEpoch.epoch, offset: divergingEpoch.endOffset })) return 'failed'
  } else if (snapshotId.epoch >= 0 || snapshotId.endOffset >= 0) {
    if (snapshotId.epoch < 0 || snapshotId.endOffset < 0) return 'failed'
    const id = { offset: snapshotId.endOffset, epoch: snapshotId.epoch }
    // The log begins after its newest snapshot. A node that already has this snapshot does not need it again.
    if (core.log.snapshot(id) !== null) return 'failed'
    if (isCommitted(core, id.offset)) {
      refuseLeader(core, id.offset)
      return 'failed'
    }
    role.snapshot = { id, position: 0 }
  } else if (!append(core, toSingleBuffer(partition.records ?? EMPTY_BYTES))) {
    return 'failed'
  } else if (partition.highWatermark >= 0) {
    updateFollowerHighWatermark(core, partition)
  }
  recordLeaderContact(core, role)
  return 'done'
}

function updateFollowerHighWatermark(core: Core, { highWatermark, unknownTags }: FetchResponsePartitionData): void {
  core.epochsWithoutCommit = 0
  core.committed = Math.max(core.committed, Math.min(highWatermark, core.log.endOffset))
  advanceFullyReplicated(core, decodeOffsetTag(unknownTags, FULLY_REPLICATED_OFFSET_TAG) ?? 0)
  if (core.catchUpOffset === Infinity) core.catchUpOffset = highWatermark
  checkCaughtUp(core)
}

/** Returns false if the leader lacks committed records. Then this node keeps them and does not follow that leader. */
function truncate(core: Core, leaderEnd: { readonly epoch: number; readonly offset: number }): boolean {
  const offset = core.log.truncationOffset(leaderEnd)
  // A leader never loses records of its own epoch that it has sent.
  const isOwnEpoch = leaderEnd.epoch === core.epoch && offset < core.log.endOffset
  if (isCommitted(core, offset) || isOwnEpoch) return refuseLeader(core, offset)
  if (offset >= core.log.endOffset) return true
  core.log.truncate(offset)
  core.queueLogWork({ type: 'truncate', offset })
  core.logMessage('info', `truncated to offset ${offset}, where the log of node ${core.leaderId} diverges`)
  return true
}

function isCommitted(core: Core, offset: number): boolean {
  return offset < Math.max(core.committed, core.committedBeforeStart)
}

function refuseLeader(core: Core, offset: number): false {
  const reason = `node ${core.leaderId} leads epoch ${core.epoch}, but lacks this node's metadata from offset ${offset} on`
  core.notify({ type: 'diverged', reason })
  return false
}

/** The high watermark of a leader covers every record that was committed with this node's earlier acknowledgements. */
function checkCaughtUp(core: Core): void {
  if (core.catchUpOffset === null || core.log.flushedOffset < core.catchUpOffset) return
  core.catchUpOffset = null
  core.notify({ type: 'caughtUp' })
  core.logMessage('info', 'the metadata log has been replicated again')
}

/** Returns false if even the first batch is unusable. */
function append(core: Core, bytes: Buffer): boolean {
  if (bytes.length === 0) return true
  const baseOffset = core.log.endOffset
  const { batches, records, problem } = readFetchedBatches(bytes, core.log, core.epoch)
  if (problem !== null) core.logMessage('warn', `rejected records from node ${core.leaderId}: ${problem}`)
  const last = batches.at(-1)
  if (last === undefined) return problem === null
  for (const { endOffset, epoch, control } of batches) core.log.append(endOffset, epoch, control)
  core.queueLogWork({ type: 'append', baseOffset, endOffset: last.endOffset, records })
  return true
}

export function recordLeaderContact(core: Core, role: Follower): void {
  role.fetchDeadlineMs = core.nowMs + core.randomFetchTimeoutMs()
  role.hasFetched = true
  role.suspectsLeader = false
  role.earlyElectionAtMs = null
  core.earlyElectionFailed = false
  core.startupGraceUntilMs = core.nowMs
}
