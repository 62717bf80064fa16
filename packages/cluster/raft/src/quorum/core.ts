/** The shared state of the quorum state machine, and the effects that the current step has collected for the driver. */

import { pushAll } from '@ottla/base/arrays'
import type { ControllerEndpoint } from '../voters.ts'
import type {
  ControlRecord,
  ElectionState,
  Peer,
  QuorumOptions,
  QuorumWork,
  RaftRequest,
  RaftResponse,
  RecordsToRead,
  ReplicaKey,
  StoredQuorum,
  Voter,
} from './interface.ts'
import { LogView } from './log-view.ts'
import type { Sender } from './messages.ts'
import { Peers } from './peers.ts'
import type { KnownLeader } from './responses.ts'
import type { Role } from './roles.ts'
import { isVoter, voterOf } from './voter-set.ts'

/** Levels of `kraft.version` that this implementation supports. */
export const KRAFT_VERSIONS = { min: 0, max: 1 } as const

/** In fetch timeouts. See `Core.startupGraceUntilMs`. */
const STARTUP_GRACE_FACTOR = 5
/** See `Core.backoffFactor`. */
const MAX_BACKOFF_FACTOR = 8

export class Core {
  readonly options: QuorumOptions
  readonly log: LogView
  readonly peers: Peers
  nowMs: number
  epoch: number
  voted: ReplicaKey | null
  role: Role
  /** All records below this offset are committed, as far as this node knows. */
  committed: number
  /** See `StoredQuorum.committedOffset`. */
  readonly committedBeforeStart: number
  /**
   * Every voter has acknowledged the committed records below this offset. A voter with a shorter log was restored from
   * a copy, and may have forgotten later acknowledgements too.
   */
  fullyReplicatedOffset: number
  /** True if an early election has failed and there was no contact with a leader since then. */
  earlyElectionFailed = false
  /** The number of epochs that this node has entered since it last saw a leader commit a record. */
  epochsWithoutCommit = 0
  /**
   * Until then, this node needs the pre-votes of all voters, so the most complete log wins after a restart of the whole
   * quorum. A majority is not enough if disks were restored from snapshots. Ends as soon as the quorum has a leader.
   */
  startupGraceUntilMs: number
  isStopping = false
  /** The log has lost records because its disk is full, and has stored nothing since then. */
  isDiskFull = false
  /**
   * The offset to reach while the log may lack acknowledged records, and null otherwise. Infinity until a leader
   * reports its high watermark.
   */
  catchUpOffset: number | null

  #storedElection: ElectionState | null
  #reportedLeader: { readonly leaderId: number; readonly epoch: number } | null = null
  #reportedCommit: number
  #termEpoch: number | null = null
  #logWork: QuorumWork[] = []
  #messages: QuorumWork[] = []
  #notifications: QuorumWork[] = []

  constructor(options: QuorumOptions, stored: StoredQuorum, nowMs: number) {
    this.options = options
    this.log = new LogView(stored, options.staticVoters)
    this.peers = new Peers(options.timeouts)
    this.nowMs = nowMs
    this.startupGraceUntilMs =
      nowMs + (this.log.endOffset > 0 ? STARTUP_GRACE_FACTOR * options.timeouts.fetchTimeoutMs : 0)
    this.catchUpOffset = stored.isCatchingUp === true ? Infinity : null
    this.epoch = Math.max(stored.election?.epoch ?? 0, this.log.lastEpoch)
    // A vote in an older epoch than that of the log is no longer valid.
    this.voted = stored.election?.epoch === this.epoch ? stored.election.voted : null
    this.role = { name: 'Unattached', leaderId: -1, electionAtMs: Infinity }
    this.committed = this.log.latestSnapshot?.offset ?? 0
    this.committedBeforeStart = stored.committedOffset ?? 0
    this.fullyReplicatedOffset = stored.fullyReplicatedOffset ?? 0
    this.#reportedCommit = this.committed
    this.#storedElection = stored.election
  }

  get self(): ReplicaKey {
    return { id: this.options.nodeId, directoryId: this.options.directoryId }
  }

  /** This node as a voter. */
  get selfAsVoter(): Voter {
    return { ...this.self, endpoints: this.options.endpoints, kraftVersions: KRAFT_VERSIONS }
  }

  get isVoter(): boolean {
    return this.options.isController && this.catchUpOffset === null && isVoter(this.log.voters, this.self)
  }

  get sender(): Sender {
    return { clusterId: this.options.clusterId, replica: this.self, epoch: this.epoch }
  }

  /** -1 if there is none. */
  get leaderId(): number {
    const { role } = this
    if (role.name === 'Leader' || role.name === 'Resigned') return this.options.nodeId
    return role.name === 'Candidate' ? -1 : role.leaderId
  }

  get leaderEndpoints(): readonly ControllerEndpoint[] {
    const { role } = this
    if (role.name === 'Leader' || role.name === 'Resigned') return this.options.endpoints
    return role.name === 'Follower' || role.name === 'Prospective' ? role.leaderEndpoints : []
  }

  /** The leader, for the response to a request on that listener. */
  knownLeader(listenerName: string): KnownLeader {
    const endpoint = this.leaderEndpoints.find(({ name }) => name === listenerName)
    const address = endpoint === undefined ? null : { host: endpoint.host, port: endpoint.port }
    return { leaderId: this.leaderId, leaderEpoch: this.epoch, address }
  }

  /** The address at which a node listens for controllers. null if it is unknown. */
  peerAt(id: number, endpoints: readonly ControllerEndpoint[]): Peer | null {
    const endpoint = endpoints.find(({ name }) => name === this.options.listenerName)
    return endpoint === undefined ? null : { id, host: endpoint.host, port: endpoint.port }
  }

  voterPeer(id: number): Peer | null {
    return this.peerAt(id, voterOf(this.log.voters, id)?.endpoints ?? [])
  }

  /**
   * Doubles with each failed election. It stretches the waits of a candidate and a new leader, because a voter's flush
   * can outlast any fixed timeout. Failed pre-votes begin no epoch, so an outage of the majority does not raise it.
   */
  get backoffFactor(): number {
    return Math.min(MAX_BACKOFF_FACTOR, 2 ** Math.max(0, this.epochsWithoutCommit - 1))
  }

  randomElectionTimeoutMs(): number {
    const { electionTimeoutMs } = this.options.timeouts
    return electionTimeoutMs + this.options.random.below(electionTimeoutMs)
  }

  /** Partly random, so that the followers of a dead leader do not all become candidates at the same time. */
  randomFetchTimeoutMs(): number {
    const { fetchTimeoutMs } = this.options.timeouts
    return fetchTimeoutMs + this.options.random.below(Math.ceil(fetchTimeoutMs / 10))
  }

  /** Sends the request if the node is ready for one. Returns the time at which to try again. */
  trySend(to: Peer, request: () => RaftRequest): number {
    if (this.peers.readyAtMs(to.id) <= this.nowMs) {
      const id = this.peers.sent(to.id, this.nowMs)
      this.#messages.push({ type: 'send', id, to, request: request() })
    }
    return this.peers.readyAtMs(to.id)
  }

  respond(id: number, response: RaftResponse, records: RecordsToRead | null = null): void {
    this.#messages.push({ type: 'respond', id, response, records })
  }

  probeLeader(leader: Peer): void {
    this.#messages.push({ type: 'probeLeader', leader })
  }

  /** Queues a log mutation for the driver. The caller must apply the same change to `log`. */
  queueLogWork(work: QuorumWork): void {
    this.#logWork.push(work)
  }

  /** Appends one batch of control records as the leader. Returns the offset of its last record. */
  appendControl(records: readonly ControlRecord[]): number {
    const baseOffset = this.log.endOffset
    this.#logWork.push({ type: 'appendControl', baseOffset, epoch: this.epoch, records })
    const entries = records.map((record, index) => ({
      offset: baseOffset + index,
      kraftVersion: record.type === 'kraftVersion' ? record.version : null,
      voters: record.type === 'voters' ? record.voters : null,
    }))
    this.log.append(baseOffset + records.length, this.epoch, entries)
    return this.log.endOffset - 1
  }

  notify(work: QuorumWork): void {
    this.#notifications.push(work)
  }

  logMessage(level: 'info' | 'warn' | 'error', message: string): void {
    this.#notifications.push({ type: 'log', level, message })
  }

  /** Drains the effects of this step, in execution order. */
  takeWork(): QuorumWork[] {
    const work = [...this.#maybeEndTerm(), ...this.#maybeStoreElection(), ...this.#logWork, ...this.#messages]
    if (this.committed > this.#reportedCommit) {
      this.#reportedCommit = this.committed
      work.push({ type: 'commit', offset: this.committed, fullyReplicatedOffset: this.fullyReplicatedOffset })
    }
    pushAll(work, [...this.#maybeReportLeader(), ...this.#maybeBeginTerm(), ...this.#notifications])
    this.#logWork = []
    this.#messages = []
    this.#notifications = []
    return work
  }

  #maybeEndTerm(): QuorumWork[] {
    const epoch = this.#termEpoch
    if (epoch === null || (this.role.name === 'Leader' && this.epoch === epoch)) return []
    this.#termEpoch = null
    return [{ type: 'endTerm', epoch }]
  }

  /**
   * A term begins once a record of its epoch is committed. Only then does the leader know everything that earlier
   * leaders committed.
   */
  #maybeBeginTerm(): QuorumWork[] {
    if (this.#termEpoch !== null || this.role.name !== 'Leader' || this.role.highWatermark < 0) return []
    this.#termEpoch = this.epoch
    return [{ type: 'beginTerm', epoch: this.epoch, startOffset: this.role.epochStartOffset }]
  }

  #maybeStoreElection(): QuorumWork[] {
    const { epoch, voted, leaderId } = this
    const before = this.#storedElection
    const isSame =
      before !== null &&
      before.epoch === epoch &&
      before.leaderId === leaderId &&
      before.voted?.id === voted?.id &&
      before.voted?.directoryId === voted?.directoryId
    if (isSame) return []
    this.#storedElection = { epoch, leaderId, voted }
    return [{ type: 'storeElection', election: this.#storedElection }]
  }

  #maybeReportLeader(): QuorumWork[] {
    const leaderId = this.role.name === 'Resigned' ? -1 : this.leaderId
    if (this.#reportedLeader?.leaderId === leaderId && this.#reportedLeader.epoch === this.epoch) return []
    this.#reportedLeader = { leaderId, epoch: this.epoch }
    return [{ type: 'leader', leaderId, epoch: this.epoch }]
  }
}
