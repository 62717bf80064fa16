/**
 * The KRaft state machine. It turns messages, time and disk results into effects, without any I/O. `README.md`
 * specifies the driver's contract.
 */
import { assert } from '@ottla/base'
import { ErrorCode, errorInfo } from '@ottla/protocol'
import { Core } from './core.ts'
import {
  onBeginQuorumEpoch,
  onBeginQuorumEpochResponse,
  onEndQuorumEpoch,
  onEndQuorumEpochResponse,
  onVote,
  onVoteResponse,
} from './elections.ts'
import type { ResponseOutcome } from './epochs.ts'
import { advanceHighWatermark, onFetch, onFetchResponse } from './fetching.ts'
import type {
  QuorumDescription,
  QuorumInput,
  QuorumOptions,
  QuorumWork,
  RaftApi,
  RaftRequest,
  RaftResponse,
  ReplicaDescription,
  StoredQuorum,
} from './interface.ts'
import type { ReplicaState } from './leadership.ts'
import {
  abandonUnreachableVoter,
  onAddVoter,
  onApiVersionsResponse,
  onJoinResponse,
  onRemoveVoter,
  onUpdateVoter,
  onUpdateVoterResponse,
  upgradeKRaftVersion,
} from './membership.ts'
import { failedResponse } from './responses.ts'
import { onFetchSnapshot, onFetchSnapshotResponse, onSnapshotDamaged, onSnapshotInstalled } from './snapshots.ts'
import { pollRole } from './timers.ts'
import { becomeCandidate, startRole } from './transitions.ts'

/**
 * If the leader's port refuses connections, a follower starts an election after a random time of up to this many ms.
 */
const MAX_EARLY_ELECTION_DELAY_MS = 100

type RequestInput = Extract<QuorumInput, { type: 'request' }>
/** A request with its body. */
export interface RequestOf<Api extends RaftApi> extends Omit<RequestInput, 'type' | 'request'> {
  readonly body: Extract<RaftRequest, { api: Api }>['body']
}
export type ResponseOf<Api extends RaftApi> = Extract<RaftResponse, { api: Api }>['body']

export class QuorumMachine {
  readonly #core: Core
  #wakeAtMs: number
  /** This node was the leader when it was asked to stop. */
  #needsSuccessor = false
  #hasStopped = false

  /** `nowMs` is monotonic, as in `step`. */
  constructor(options: QuorumOptions, stored: StoredQuorum, nowMs: number) {
    this.#core = new Core(options, stored, nowMs)
    startRole(this.#core, stored.election?.epoch === this.#core.epoch ? stored.election.leaderId : -1)
    // The first step starts the work of the first role.
    this.#wakeAtMs = nowMs
  }

  /** The latest time at which the machine needs a `tick`. Infinity if it only waits for messages. */
  get wakeAtMs(): number {
    return this.#wakeAtMs
  }

  /** The end of the log according to the machine. */
  get logEndOffset(): number {
    return this.#core.log.endOffset
  }

  describe(): QuorumDescription {
    const { role, epoch, leaderId, committed, log } = this.#core
    const leader = role.name === 'Leader' ? role : null
    return {
      role: role.name,
      epoch,
      leaderId,
      highWatermark: committed,
      logEndOffset: log.endOffset,
      kraftVersion: log.kraftVersion,
      voters: log.voters,
      voterStates: [...(leader?.voters.values() ?? [])].map(describeReplica),
      observerStates: [...(leader?.observers.values() ?? [])].map(describeReplica),
    }
  }

  /** Returns the work in the order in which it must be done. */
  step(input: QuorumInput, nowMs: number): QuorumWork[] {
    const core = this.#core
    core.nowMs = Math.max(core.nowMs, nowMs)
    if (input.type === 'stop') this.#needsSuccessor = core.role.name === 'Leader' || core.role.name === 'Resigned'
    handle(core, input)
    for (;;) {
      const { role } = core
      this.#wakeAtMs = pollRole(core)
      if (core.role === role) break
    }
    this.#maybeStop()
    return core.takeWork()
  }

  /** A stopping leader waits for a successor, so that it can keep sending EndQuorumEpoch. */
  #maybeStop(): void {
    const core = this.#core
    if (!core.isStopping || this.#hasStopped) return
    const hasRemoteLeader = core.leaderId >= 0 && core.leaderId !== core.options.nodeId
    const isWaiting = this.#needsSuccessor && !hasRemoteLeader
    if (isWaiting && core.isVoter && core.log.voters.length > 1 && othersCanElect(core)) return
    this.#hasStopped = true
    core.notify({ type: 'stopped' })
  }
}

/** False if too few other voters are reachable, as during the shutdown of a whole cluster. */
function othersCanElect({ role, log }: Core): boolean {
  const count = log.voters.length
  return role.name !== 'Resigned' || count - 1 - role.unreachable.size > count / 2
}

function describeReplica({ key, endOffset, lastFetchMs, lastCaughtUpMs }: ReplicaState): ReplicaDescription {
  return { id: key.id, directoryId: key.directoryId, logEndOffset: endOffset, lastFetchMs, lastCaughtUpMs }
}

function handle(core: Core, input: QuorumInput): void {
  switch (input.type) {
    case 'tick':
      return
    case 'request':
      return onRequest(core, input)
    case 'response':
      return onResponse(core, input.id, input.response)
    case 'failed':
      return onFailed(core, input.id, input.errorCode)
    case 'leaderDisconnected':
    case 'leaderProbed':
      return onLeaderConnection(core, input)
    case 'appended':
      if (input.endOffset > core.log.endOffset) core.log.append(input.endOffset, core.epoch, [])
      return
    case 'flushed':
      if (input.offset > core.log.flushedOffset) core.isDiskFull = false
      core.log.flushedTo(input.offset)
      return onFlushed(core)
    case 'lost':
      return onRecordsLost(core, input.endOffset)
    case 'snapshots':
      return core.log.updateSnapshots(input.snapshots, input.startOffset)
    case 'snapshotInstalled':
      return onSnapshotInstalled(core, input.snapshot, input.control)
    case 'snapshotDamaged':
      return onSnapshotDamaged(core)
    case 'resign':
      if (core.role.name === 'Leader' && core.epoch === input.epoch) core.role.resignReason = 'the controller resigned'
      return
    case 'upgradeKRaftVersion': {
      const errorMessage = upgradeKRaftVersion(core, input.version, input.validateOnly)
      return core.notify({ type: 'kraftVersionResponse', errorMessage })
    }
    case 'stop':
      core.isStopping = true
  }
}

function onRequest(core: Core, { id, version, listenerName, request }: RequestInput): void {
  const { api, body } = request
  assert(api !== 'ApiVersions', 'ApiVersions is handled by the listener, not by the quorum')
  if (body.clusterId !== null && body.clusterId !== core.options.clusterId) {
    return core.respond(id, failedResponse(api, ErrorCode.INCONSISTENT_CLUSTER_ID))
  }
  const common = { id, version, listenerName }
  switch (api) {
    case 'Vote':
      return onVote(core, { ...common, body })
    case 'BeginQuorumEpoch':
      return onBeginQuorumEpoch(core, { ...common, body })
    case 'EndQuorumEpoch':
      return onEndQuorumEpoch(core, { ...common, body })
    case 'Fetch':
      return onFetch(core, { ...common, body })
    case 'FetchSnapshot':
      return onFetchSnapshot(core, { ...common, body })
    case 'AddRaftVoter':
      return onAddVoter(core, { ...common, body })
    case 'RemoveRaftVoter':
      return onRemoveVoter(core, { ...common, body })
    case 'UpdateRaftVoter':
      return onUpdateVoter(core, { ...common, body })
  }
}

function onResponse(core: Core, id: number, response: RaftResponse): void {
  const from = core.peers.destinationOf(id)
  if (from === null) return
  const topLevelError = response.api === 'ApiVersions' || isVoterChangeApi(response.api) ? 0 : response.body.errorCode
  const handled = topLevelError === ErrorCode.NONE ? dispatchResponse(core, from, response) : 'failed'
  if (topLevelError === ErrorCode.BROKER_NOT_AVAILABLE) markUnreachable(core, from)
  if (handled === 'failed' && topLevelError !== ErrorCode.NONE) {
    core.logMessage('warn', refusalText(core, from, response.api, topLevelError))
  }
  core.peers.completed(id, handled !== 'failed', core.nowMs)
}

function refusalText({ options }: Core, from: number, api: RaftApi, errorCode: number): string {
  if (errorCode !== ErrorCode.INCONSISTENT_CLUSTER_ID) {
    return `node ${from} responded to ${api} with ${errorInfo(errorCode).name}`
  }
  return `a controller belongs to a different cluster. This node has cluster id ${options.clusterId}: compare it with meta.properties of the other controllers`
}

function isVoterChangeApi(api: RaftApi): boolean {
  return api === 'AddRaftVoter' || api === 'RemoveRaftVoter' || api === 'UpdateRaftVoter'
}

function dispatchResponse(core: Core, from: number, { api, body }: RaftResponse): ResponseOutcome {
  switch (api) {
    case 'Vote':
      return onVoteResponse(core, from, body)
    case 'BeginQuorumEpoch':
      return onBeginQuorumEpochResponse(core, body)
    case 'EndQuorumEpoch':
      return onEndQuorumEpochResponse(core, from, body)
    case 'Fetch':
      return onFetchResponse(core, body)
    case 'FetchSnapshot':
      return onFetchSnapshotResponse(core, body)
    case 'ApiVersions':
      return onApiVersionsResponse(core, from, body)
    case 'UpdateRaftVoter':
      return onUpdateVoterResponse(core, body)
    case 'AddRaftVoter':
    case 'RemoveRaftVoter':
      return onJoinResponse(core, body.errorCode)
  }
}

function markUnreachable({ role }: Core, voterId: number): void {
  if (role.name === 'Resigned') role.unreachable.add(voterId)
}

function onFailed(core: Core, id: number, errorCode: number): void {
  const from = core.peers.destinationOf(id)
  if (from === null) return
  core.peers.completed(id, false, core.nowMs)
  abandonUnreachableVoter(core, from)
  markUnreachable(core, from)
  // One of the voters is too old for pre-votes. So start the real election without one.
  if (errorCode === ErrorCode.UNSUPPORTED_VERSION && core.role.name === 'Prospective') becomeCandidate(core)
}

/** The lost records were never replicated, so the leader resigns only if they include control records. */
function onRecordsLost(core: Core, endOffset: number): void {
  const { role, log } = core
  core.isDiskFull = true
  if (endOffset >= log.endOffset) return
  const { votersOffset, kraftVersion } = log
  log.truncate(endOffset)
  const isControlStateIntact = log.votersOffset === votersOffset && log.kraftVersion === kraftVersion
  if (role.name !== 'Leader' || (isControlStateIntact && endOffset > role.epochStartOffset)) return
  role.resignReason = 'the disk is full, and metadata records of the current epoch were lost'
}

function onFlushed(core: Core): void {
  const { role, log } = core
  if (role.name === 'Leader') {
    advanceHighWatermark(core, role)
  } else if (role.name === 'Follower' && log.flushedOffset === log.endOffset) {
    role.fetchDeadlineMs = Math.max(role.fetchDeadlineMs, core.nowMs + core.randomFetchTimeoutMs())
  }
}

/** A closed connection may be a problem of the network. If the port refuses connections, the process is dead. */
function onLeaderConnection(
  core: Core,
  input: Extract<QuorumInput, { type: 'leaderDisconnected' | 'leaderProbed' }>,
): void {
  const { role } = core
  if (role.name !== 'Follower' || role.leaderId !== input.leaderId || !core.isVoter) return
  const leader = core.peerAt(role.leaderId, role.leaderEndpoints)
  if (leader === null) return
  if (input.type === 'leaderDisconnected') return core.probeLeader(leader)
  if (input.accepted) return core.peers.forget(leader.id)
  role.suspectsLeader = true
  if (!core.earlyElectionFailed) {
    role.earlyElectionAtMs ??= core.nowMs + core.options.random.below(MAX_EARLY_ELECTION_DELAY_MS + 1)
  }
}
