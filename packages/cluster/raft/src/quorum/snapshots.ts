/** Transfers snapshots in chunks, which the follower fetches sequentially (KIP-630). */
import { createFetchSnapshotResponseSnapshotId, ErrorCode, type FetchSnapshotResponse } from '@ottla/protocol'
import type { Core } from './core.ts'
import { handleReportedLeader, leaderRequestError, type ResponseOutcome } from './epochs.ts'
import { recordLeaderContact } from './fetching.ts'
import type { ControlEntry, SizedSnapshot } from './interface.ts'
import type { RequestOf, ResponseOf } from './machine.ts'
import { METADATA_TOPIC } from './messages.ts'
import { failedResponse, fetchSnapshotResponse } from './responses.ts'
import { checkQuorumTimeoutMs } from './transitions.ts'

export function onFetchSnapshot(core: Core, { id, version, listenerName, body }: RequestOf<'FetchSnapshot'>): void {
  const [topic, ...others] = body.topics
  const [partition, ...more] = topic?.partitions ?? []
  if (topic === undefined || partition === undefined || others.length > 0 || more.length > 0) {
    return core.respond(id, failedResponse('FetchSnapshot', ErrorCode.INVALID_REQUEST))
  }
  const fail = (errorCode: number): void =>
    core.respond(id, fetchSnapshotResponse(core.knownLeader(listenerName), version, { errorCode }))
  if (topic.name !== METADATA_TOPIC || partition.partition !== 0) return fail(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
  const error = leaderRequestError(core, partition.currentLeaderEpoch)
  if (error !== ErrorCode.NONE || core.role.name !== 'Leader') return fail(error)
  const snapshot = core.log.snapshot({ offset: partition.snapshotId.endOffset, epoch: partition.snapshotId.epoch })
  // The bootstrap snapshot is local to the formatted node.
  if (snapshot === null || snapshot.offset === 0) return fail(ErrorCode.SNAPSHOT_NOT_FOUND)
  const { position } = partition
  if (position < 0 || position >= snapshot.sizeInBytes) return fail(ErrorCode.POSITION_OUT_OF_RANGE)
  const replica = { id: body.replicaId, directoryId: partition.replicaDirectoryId }
  core.role.recordContact(replica, core.nowMs, checkQuorumTimeoutMs(core.options))
  const response = fetchSnapshotResponse(core.knownLeader(listenerName), version, {
    snapshotId: createFetchSnapshotResponseSnapshotId({ endOffset: snapshot.offset, epoch: snapshot.epoch }),
    size: snapshot.sizeInBytes,
    position,
  })
  const maxBytes = Math.min(body.maxBytes, snapshot.sizeInBytes - position)
  core.respond(id, response, { from: 'snapshot', id: snapshot, position, maxBytes })
}

export function onFetchSnapshotResponse(core: Core, body: ResponseOf<'FetchSnapshot'>): ResponseOutcome {
  const chunk = chunkOf(body)
  if (chunk === null) return 'failed'
  const { errorCode, currentLeader, snapshotId, position, size, unalignedRecords: bytes } = chunk
  const handled = handleReportedLeader(core, { errorCode, ...currentLeader, endpoint: body.nodeEndpoints[0] ?? null })
  const { role } = core
  if (handled !== 'open' || role.name !== 'Follower') return handled
  const download = role.snapshot
  if (errorCode === ErrorCode.SNAPSHOT_NOT_FOUND || snapshotId.endOffset < 0 || snapshotId.epoch < 0) {
    // The leader has a newer snapshot. The next Fetch returns its id.
    role.snapshot = null
    recordLeaderContact(core, role)
    return 'done'
  }
  const isExpectedChunk =
    download !== null &&
    download.id.offset === snapshotId.endOffset &&
    download.id.epoch === snapshotId.epoch &&
    download.position === position
  if (!isExpectedChunk || bytes.length === 0 || position + bytes.length > size) return 'failed'
  core.queueLogWork({ type: 'writeSnapshot', id: download.id, position, bytes })
  role.snapshot = { id: download.id, position: position + bytes.length }
  if (role.snapshot.position === size) {
    role.isInstalling = true
    core.queueLogWork({ type: 'installSnapshot', id: download.id })
  }
  recordLeaderContact(core, role)
  return 'done'
}

function chunkOf({ topics }: FetchSnapshotResponse): FetchSnapshotResponse['topics'][0]['partitions'][0] | null {
  const [topic, ...others] = topics
  const [chunk, ...more] = topic?.partitions ?? []
  const isMetadataPartition =
    topic?.name === METADATA_TOPIC && chunk?.index === 0 && others.length === 0 && more.length === 0
  return isMetadataPartition ? (chunk ?? null) : null
}

export function onSnapshotInstalled(core: Core, snapshot: SizedSnapshot, control: ControlEntry | null): void {
  core.log.resetToSnapshot(snapshot, control)
  core.committed = Math.max(core.committed, snapshot.offset)
  if (core.role.name !== 'Follower') return
  core.role.snapshot = null
  core.role.isInstalling = false
}

export function onSnapshotDamaged({ role }: Core): void {
  if (role.name !== 'Follower') return
  role.snapshot = null
  role.isInstalling = false
}
