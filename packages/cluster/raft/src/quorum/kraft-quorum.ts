/**
 * KRaft on this node. This is the driver of `QuorumMachine`: it connects the machine with the log, the clock and the
 * other controllers. `README.md` in this folder has the rules for a driver.
 */
import { type Address, type Network, Pump, sleep, type Timer, ZERO_UUID } from '@ottla/base'
import { isNoSpace, type LogWorld } from '@ottla/log'
import { type Authenticate, UnsupportedRequestError } from '@ottla/net'
import { batchBaseOffset, ErrorCode } from '@ottla/protocol'
import { AppendError } from '@ottla/state-machine'
import { DamagedMetadataError, DivergedMetadataError } from '../errors.ts'
import { LeaderTerm } from '../leader-term.ts'
import type { LeaderAndEpoch, Quorum, QuorumDescription, QuorumListener, ReplicaDescription } from '../quorum.ts'
import type { QuorumState } from '../quorum-state.ts'
import { raftStateOf, registerRaftMetrics } from '../raft-metrics.ts'
import type { StoredLog } from '../stored-log.ts'
import { controlBatch } from './control-batch.ts'
import { ControllerChannels, isRefused } from './controller-channels.ts'
import { compareHistory } from './history-check.ts'
import type {
  ElectionState,
  ReplicaDescription as MachineReplica,
  Peer,
  QuorumInput,
  QuorumOptions,
  QuorumTimeouts,
  QuorumWatcher,
  QuorumWork,
  RaftRequest,
  RaftResponse,
  RecordsToRead,
  StoredQuorum,
} from './interface.ts'
import { QuorumMachine } from './machine.ts'
import { onlyFetchPartition } from './messages.ts'
import { failedResponse, type ResponseApi } from './responses.ts'
import { checkStart } from './start-check.ts'
import { voterOf, voterSetOf } from './voter-set.ts'

/** The listener handles ApiVersions itself. */
type InboundRequest = Extract<RaftRequest, { api: ResponseApi }>

/** Kafka's defaults. */
const DEFAULT_TIMEOUTS: QuorumTimeouts = {
  electionTimeoutMs: 1000,
  fetchTimeoutMs: 2000,
  electionBackoffMaxMs: 1000,
  requestTimeoutMs: 2000,
  retryBackoffMs: 20,
}
/** The maximum time that a stopping leader waits for a successor. */
const SHUTDOWN_TIMEOUT_MS = 5000
/** The minimum interval between identical log messages. */
const LOG_REPEAT_INTERVAL_MS = 10_000
/** The retry backoff for writes to a full disk. */
const FULL_DISK_RETRY_MS = 1000

export interface KRaftQuorumOptions extends Omit<QuorumOptions, 'timeouts' | 'random'> {
  readonly log: StoredLog
  readonly world: LogWorld & { readonly network: Network; readonly authenticate?: Authenticate | undefined }
  readonly timeouts?: Partial<QuorumTimeouts>
  /** The disk failed, or the log has diverged from the quorum's. The process must stop. Called once. */
  readonly onFailure?: (error: Error) => void
  readonly watcher?: QuorumWatcher | undefined
}

/** A request of another node that has no response yet. */
interface PendingRequest {
  readonly api: ResponseApi
  readonly resolve: (response: RaftResponse) => void
}

export class KRaftQuorum implements Quorum {
  readonly #options: KRaftQuorumOptions
  readonly #log: StoredLog
  readonly #machine: QuorumMachine
  readonly #channels: ControllerChannels
  readonly #unsubscribe: () => void
  readonly #inputs: QuorumInput[] = []
  readonly #pump = new Pump(() => this.#processNextInput())
  /** By the id that the machine uses for the request. */
  readonly #pendingRequests = new Map<number, PendingRequest>()
  #upgradeCallbacks: ((errorMessage: string | null) => void)[] = []
  #lastRequestId = 0
  #listeners: readonly QuorumListener[] = []
  #leader: LeaderAndEpoch = { leaderId: -1, epoch: 0 }
  #term: LeaderTerm | null = null
  /**
   * The committed offset according to the quorum. The log's own high watermark can be lower, because it includes only
   * flushed records.
   */
  #committedOffset = 0
  #reportedSnapshots: StoredLog['snapshots']['files']['all']
  #reportedStartOffset: number
  #timer: Timer | null = null
  /** Started by a failed append. When it fires, the state machine learns that the records were lost. */
  #lostAppendTimer: Timer | null = null
  #lastLogged = { message: '', untilMs: 0 }
  #isDirectoryChecked = false
  /** The last leader that is known to continue this node's log. */
  #verifiedLeader: LeaderAndEpoch | null = null
  /** True while the disk is full. The node cannot store its vote, so it does not take part in elections. */
  #isSuspended = false
  #started = false
  #closed = false
  #onStopped: () => void = () => {}

  constructor(options: KRaftQuorumOptions) {
    const { log, world, timeouts } = options
    const { clock, random, network, authenticate, logger, metrics } = world
    this.#options = options
    this.#log = log
    this.#reportedSnapshots = log.snapshots.files.all
    this.#reportedStartOffset = log.startOffset
    const all = { ...DEFAULT_TIMEOUTS, ...timeouts }
    const machineOptions = { ...options, timeouts: all, random: random.fork('quorum') }
    this.#machine = new QuorumMachine(machineOptions, storedQuorum(log), clock.monotonic())
    const { requestTimeoutMs, retryBackoffMs } = all
    const { nodeId } = options
    this.#channels = new ControllerChannels({
      network,
      authenticate,
      clock,
      random,
      logger: logger.child('raft'),
      nodeId,
      requestTimeoutMs,
      retryBackoffMs,
    })
    this.#unsubscribe = log.subscribe({
      flushed: () => {
        log.commitTo(this.#committedOffset)
        this.#enqueue({ type: 'flushed', offset: log.flushedOffset })
      },
      lost: (endOffset) => this.#enqueue({ type: 'lost', endOffset }),
      failed: (error) => this.#fail(error),
    })
    const state = (): string => raftStateOf(this.#machine.describe(), options)
    registerRaftMetrics({ metrics, clock, quorum: this, log, state, traffic: this.#channels.traffic })
  }

  get leader(): LeaderAndEpoch {
    return this.#leader
  }

  get term(): LeaderTerm | null {
    return this.#term
  }

  /** The addresses of the voters, by node id. Empty if this node does not know them yet. */
  get controllers(): ReadonlyMap<number, Address> {
    const { listenerName } = this.#options
    const known = this.#machine.describe().voters.flatMap(({ id, endpoints }) => {
      const endpoint = endpoints.find(({ name }) => name === listenerName)
      return endpoint === undefined ? [] : [[id, { host: endpoint.host, port: endpoint.port }] as const]
    })
    return new Map(known)
  }

  /** Resolves to true if the voters whose ports refuse connections leave the quorum without a majority. */
  async isLost(): Promise<boolean> {
    const { voters } = this.#machine.describe()
    const others = [...this.controllers].filter(([id]) => id !== this.#options.nodeId)
    const responses = await Promise.all(others.map(([id, address]) => this.#channels.probe({ id, ...address })))
    const remaining = voters.length - responses.filter((accepted) => accepted === false).length
    return remaining <= voters.length / 2
  }

  subscribe(listener: QuorumListener): () => void {
    this.#listeners = [...this.#listeners, listener]
    return () => {
      this.#listeners = this.#listeners.filter((other) => other !== listener)
    }
  }

  /**
   * Throws DamagedMetadataError, NotFormattedError and NotVoterError if this node can never take part in the quorum.
   * Then nothing has changed, and the log is closed.
   */
  async start(): Promise<void> {
    try {
      checkStart(this.#log, this.#options)
    } catch (error) {
      this.#shutDown(new AppendError(ErrorCode.NOT_CONTROLLER, 'this node is not participating in the quorum'))
      await this.#log.abandon()
      throw error
    }
    this.#started = true
    this.#enqueue({ type: 'tick' })
    await this.#pump.whenIdle()
  }

  resign(epoch: number): void {
    this.#enqueue({ type: 'resign', epoch })
  }

  /** Handles a request from another node. A Fetch may wait for records. */
  handle(request: InboundRequest, version: number, listenerName: string): Promise<RaftResponse> {
    const { api } = request
    if (this.#closed || !this.#started || this.#isSuspended) {
      return Promise.resolve(failedResponse(api, ErrorCode.BROKER_NOT_AVAILABLE))
    }
    return new Promise((resolve) => {
      this.#lastRequestId++
      this.#pendingRequests.set(this.#lastRequestId, { api, resolve })
      this.#enqueue({ type: 'request', id: this.#lastRequestId, version, listenerName, request })
    })
  }

  /**
   * Raises kraft.version, for UpdateFeatures. Only the leader can do this. Resolves to an error message, or to null
   * when the change is appended.
   */
  upgradeKRaftVersion(version: number, validateOnly: boolean): Promise<string | null> {
    if (this.#closed || !this.#started) return Promise.resolve('this node is not participating in the quorum')
    return new Promise((resolve) => {
      this.#upgradeCallbacks.push(resolve)
      this.#enqueue({ type: 'upgradeKRaftVersion', version, validateOnly })
    })
  }

  describe(): QuorumDescription {
    const { kraftVersion, voters, voterStates, observerStates } = this.#machine.describe()
    const { clock } = this.#options.world
    const wallMs = (monotonicMs: number): number =>
      monotonicMs === -Infinity ? -1 : Math.round(clock.now() - clock.monotonic() + monotonicMs)
    const describeReplica = (replica: MachineReplica): ReplicaDescription => {
      const { id: nodeId, directoryId, logEndOffset } = replica
      const endpoints = voterOf(voters, nodeId)?.endpoints ?? []
      const isLeader = nodeId === this.#options.nodeId
      const lastFetchMs = isLeader ? clock.now() : wallMs(replica.lastFetchMs)
      const lastCaughtUpMs = isLeader ? clock.now() : wallMs(replica.lastCaughtUpMs)
      return { nodeId, directoryId, endpoints, logEndOffset, lastFetchMs, lastCaughtUpMs }
    }
    const known = voters.map(({ id, directoryId }) => ({
      id,
      directoryId,
      logEndOffset: -1,
      lastFetchMs: -Infinity,
      lastCaughtUpMs: -Infinity,
    }))
    return {
      ...this.#leader,
      highWatermark: this.#log.highWatermark,
      voters: (voterStates.length > 0 ? voterStates : known).map(describeReplica),
      observers: observerStates.map(describeReplica),
      kraftVersion,
    }
  }

  /** Before a leader closes, it asks the others to elect a new leader. This takes at most 5 s. */
  async close(): Promise<void> {
    if (this.#closed) return
    if (this.#started) {
      await new Promise<void>((resolve) => {
        const timer = this.#options.world.clock.schedule(SHUTDOWN_TIMEOUT_MS, resolve)
        this.#onStopped = () => {
          timer.cancel()
          resolve()
        }
        this.#enqueue({ type: 'stop' })
      })
    }
    this.#shutDown(new AppendError(ErrorCode.NOT_CONTROLLER, 'this node is stopping'))
    await this.#pump.whenIdle()
  }

  #enqueue(input: QuorumInput): void {
    if (this.#closed || !this.#started) return
    this.#inputs.push(input)
    this.#pump.pump()
  }

  /** Processes the next input and all its effects, while later inputs stay queued. */
  async #processNextInput(): Promise<boolean> {
    const input = this.#inputs.shift()
    if (input === undefined || this.#closed) return false
    try {
      for (let change = this.#pollLogChanges(); change !== null; change = this.#pollLogChanges()) {
        await this.#step(change)
      }
      // Records that were flushed when this input was created may have been truncated since then.
      await this.#step(input.type === 'flushed' ? { type: 'flushed', offset: this.#log.flushedOffset } : input)
    } catch (error) {
      this.#fail(error instanceof Error ? error : new Error(String(error)))
      return false
    }
    if (this.#closed) return false
    this.#setTimer()
    return true
  }

  /** The changes of the log since the last step: records of the controller, and new or deleted snapshots. */
  #pollLogChanges(): QuorumInput | null {
    const { endOffset, startOffset, snapshots } = this.#log
    if (this.#term !== null && endOffset > this.#machine.logEndOffset) return { type: 'appended', endOffset }
    if (snapshots.files.all === this.#reportedSnapshots && startOffset === this.#reportedStartOffset) return null
    this.#reportedSnapshots = snapshots.files.all
    this.#reportedStartOffset = startOffset
    return { type: 'snapshots', snapshots: this.#reportedSnapshots, startOffset }
  }

  async #step(input: QuorumInput): Promise<void> {
    const { watcher, world } = this.#options
    const all = this.#machine.step(input, world.clock.monotonic())
    for (const work of all) {
      watcher?.performing(work, input, this.#machine.describe())
      // Do not await work that is already done. Otherwise the controller could append records in between.
      const done = this.#perform(work)
      if (done !== null) await done
      if (this.#closed) return
    }
    watcher?.stepped(all, this.#machine.describe())
  }

  #setTimer(): void {
    const { clock } = this.#options.world
    this.#timer?.cancel()
    const { wakeAtMs } = this.#machine
    this.#timer =
      wakeAtMs === Infinity ? null : clock.schedule(wakeAtMs - clock.monotonic(), () => this.#enqueue({ type: 'tick' }))
  }

  /** Returns null if the work completed synchronously. */
  #perform(work: QuorumWork): Promise<void> | null {
    const log = this.#log
    switch (work.type) {
      case 'endTerm':
        this.#term?.end(new AppendError(ErrorCode.NOT_CONTROLLER, `this node no longer leads epoch ${work.epoch}`))
        this.#term = null
        return null
      case 'storeElection':
        return this.#storeElection(work.election)
      case 'truncate':
        return log.truncateTo(work.offset)
      case 'append':
        this.#append(work.records)
        return null
      case 'appendControl': {
        const { baseOffset, epoch: leaderEpoch, records } = work
        const timestampMs = this.#options.world.clock.now()
        this.#append(controlBatch({ baseOffset, leaderEpoch, timestampMs }, records))
        return null
      }
      case 'writeSnapshot':
        return log.snapshots.files.writeChunk(work.id, work.position, work.bytes)
      case 'installSnapshot':
        return this.#installSnapshot(work)
      case 'respond':
        void this.#respond(work)
        return null
      case 'send':
        void this.#send(work)
        return null
      case 'probeLeader':
        void this.#probe(work)
        return null
      case 'commit':
        this.#committedOffset = work.offset
        log.commitTo(work.offset, work.fullyReplicatedOffset)
        this.#warnOnDirectoryMismatch()
        return null
      case 'leader':
        this.#changeLeader({ leaderId: work.leaderId, epoch: work.epoch })
        return null
      case 'beginTerm':
        this.#term = new LeaderTerm(log, work.epoch)
        this.#changeLeader({ leaderId: this.#options.nodeId, epoch: work.epoch })
        return null
      case 'log':
        this.#logThrottled(work.level, work.message)
        return null
      case 'caughtUp':
        return log.markCaughtUp()
      case 'diverged':
        this.#fail(new DivergedMetadataError(work.reason))
        return null
      case 'stopped':
        this.#onStopped()
        return null
      case 'kraftVersionResponse':
        this.#upgradeCallbacks.shift()?.(work.errorMessage)
        return null
    }
  }

  /** The same problem can occur with every request, so the same line is logged only every 10 s. */
  #logThrottled(level: 'info' | 'warn' | 'error', message: string): void {
    const { clock, logger } = this.#options.world
    const nowMs = clock.monotonic()
    if (message === this.#lastLogged.message && nowMs < this.#lastLogged.untilMs) return
    this.#lastLogged = { message, untilMs: nowMs + LOG_REPEAT_INTERVAL_MS }
    logger.child('raft').log(level, message)
  }

  /** Warns once if this controller cannot vote because of a replaced disk or a duplicate node id. */
  #warnOnDirectoryMismatch(): void {
    const { nodeId, directoryId, isController, autoJoin } = this.#options
    if (this.#isDirectoryChecked || !isController || autoJoin) return
    const own = voterOf(this.#machine.describe().voters, nodeId)
    if (own === null) return
    this.#isDirectoryChecked = true
    if (own.directoryId === directoryId || own.directoryId === ZERO_UUID) return
    this.#logThrottled(
      'warn',
      `this controller is only an observer: node ${nodeId} votes from directory ${own.directoryId}, and this one is ${directoryId}. If another controller has this node.id, assign one of them a new id. If the old disk is lost, run \`ottla cluster add-controller ${nodeId}\``,
    )
  }

  /** Resolves when the election state is durable. On a full disk, waits for space. */
  async #storeElection({ epoch, leaderId, voted }: ElectionState): Promise<void> {
    const { kraftVersion, voters } = this.#machine.describe()
    const state: QuorumState = {
      version: kraftVersion === 0 ? 0 : 1,
      leaderId,
      leaderEpoch: epoch,
      votedId: voted?.id ?? -1,
      votedDirectoryId: voted?.directoryId ?? ZERO_UUID,
      currentVoters: voters.map(({ id }) => id),
    }
    while (!this.#closed) {
      try {
        await this.#log.writeQuorumState(state)
        this.#isSuspended = false
        return
      } catch (error) {
        if (!isNoSpace(error)) throw error
      }
      if (!this.#isSuspended) {
        this.#logThrottled(
          'error',
          'the disk is full: this node will not participate in the quorum until space is freed',
        )
      }
      this.#isSuspended = true
      await sleep(this.#options.world.clock, FULL_DISK_RETRY_MS)
    }
  }

  /**
   * An append that fails on a full disk is reported as `lost` after a backoff, which triggers a retry. Records fetched
   * in the meantime are dropped, because they would leave a gap.
   */
  #append(batches: Buffer): void {
    const log = this.#log
    try {
      if (batchBaseOffset(batches, 0) === log.endOffset) {
        log.append(batches)
        return
      }
    } catch (error) {
      if (!(error instanceof AppendError)) throw error
    }
    this.#lostAppendTimer ??= this.#options.world.clock.schedule(FULL_DISK_RETRY_MS, () => {
      this.#lostAppendTimer = null
      this.#enqueue({ type: 'lost', endOffset: log.endOffset })
    })
  }

  async #installSnapshot({ id }: Extract<QuorumWork, { type: 'installSnapshot' }>): Promise<void> {
    try {
      await this.#log.installSnapshot(id)
    } catch (error) {
      if (!(error instanceof DamagedMetadataError)) throw error
      this.#options.world.logger
        .child('raft')
        .log('error', 'the snapshot fetched from the leader is corrupt', { error })
      this.#inputs.unshift({ type: 'snapshotDamaged' })
      return
    }
    this.#reportedSnapshots = this.#log.snapshots.files.all
    this.#reportedStartOffset = this.#log.startOffset
    const snapshot = this.#reportedSnapshots.at(-1)!
    const { offset, kraftVersion, voters } = this.#log.voters
    const control = { offset, kraftVersion, voters: voters === null ? null : voterSetOf(voters) }
    this.#inputs.unshift({ type: 'snapshotInstalled', snapshot, control })
  }

  async #respond({ id, response, records }: Extract<QuorumWork, { type: 'respond' }>): Promise<void> {
    const pending = this.#pendingRequests.get(id)
    this.#pendingRequests.delete(id)
    if (pending === undefined) return
    if (records !== null) {
      try {
        const bytes = await this.#read(records)
        if (response.api === 'Fetch') response.body.responses[0]!.partitions[0]!.records = bytes
        if (response.api === 'FetchSnapshot') response.body.topics[0]!.partitions[0]!.unalignedRecords = bytes
      } catch (error) {
        // The follower receives an empty response and retries.
        this.#options.world.logger
          .child('raft')
          .log('warn', 'failed to read metadata records for a follower', { error })
      }
    }
    pending.resolve(response)
  }

  async #read(records: RecordsToRead): Promise<Buffer> {
    if (records.from === 'snapshot') {
      return await this.#log.snapshots.files.readBytes(records.id, records.position, records.maxBytes)
    }
    const result = this.#log.readBytes(records.offset, records.maxBytes)
    const { chunks } = result instanceof Promise ? await result : result
    return Buffer.concat(chunks)
  }

  async #send({ id, to, request }: Extract<QuorumWork, { type: 'send' }>): Promise<void> {
    try {
      const response = await this.#channels.request(to, request)
      const leader = this.#uncheckedLeaderOf(response)
      if (leader === null || (await this.#checkHistory(to, leader))) this.#enqueue({ type: 'response', id, response })
      else this.#enqueue({ type: 'failed', id, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER })
    } catch (error) {
      const isUnsupported = error instanceof UnsupportedRequestError
      const errorCode = isUnsupported ? ErrorCode.UNSUPPORTED_VERSION : ErrorCode.BROKER_NOT_AVAILABLE
      this.#enqueue({ type: 'failed', id, errorCode })
      if (isRefused(error)) this.#enqueue({ type: 'leaderProbed', leaderId: to.id, accepted: false })
      else if (!isUnsupported) this.#enqueue({ type: 'leaderDisconnected', leaderId: to.id })
    }
  }

  /** The sender of a successful Fetch response, if its log was not compared with this one yet. */
  #uncheckedLeaderOf({ api, body }: RaftResponse): LeaderAndEpoch | null {
    const partition =
      api === 'Fetch' ? onlyFetchPartition(body.responses, ({ partitionIndex }) => partitionIndex) : null
    if (partition === null || partition.errorCode !== ErrorCode.NONE) return null
    const { leaderId, leaderEpoch: epoch } = partition.currentLeader
    return this.#verifiedLeader?.leaderId === leaderId && this.#verifiedLeader.epoch === epoch
      ? null
      : { leaderId, epoch }
  }

  /** Resolves to true if this node may follow the leader. Stops the node if their logs have diverged. */
  async #checkHistory(to: Peer, leader: LeaderAndEpoch): Promise<boolean> {
    const send = (request: RaftRequest): Promise<RaftResponse> => this.#channels.request(to, request)
    const history = await compareHistory(this.#log, this.#options.clusterId, leader.epoch, send)
    if (history === 'same') this.#verifiedLeader = leader
    if (history === 'different') {
      const reason = `node ${leader.leaderId} leads epoch ${leader.epoch}, but lacks committed metadata of this node`
      this.#fail(new DivergedMetadataError(reason))
    }
    return history === 'same'
  }

  async #probe({ leader }: Extract<QuorumWork, { type: 'probeLeader' }>): Promise<void> {
    const accepted = await this.#channels.probe(leader)
    if (accepted !== null) this.#enqueue({ type: 'leaderProbed', leaderId: leader.id, accepted })
  }

  /** If this node wins an election, listeners learn this only when its term begins. */
  #changeLeader(leader: LeaderAndEpoch): void {
    if (leader.leaderId === this.#options.nodeId && this.#term === null) return
    this.#leader = leader
    for (const listener of this.#listeners) listener.leaderChanged(leader, this.#term)
  }

  #fail(error: Error): void {
    if (this.#closed) return
    this.#options.world.logger
      .child('raft')
      .log('error', 'this node is leaving the quorum after a fatal error', { error })
    this.#shutDown(error instanceof AppendError ? error : new AppendError(ErrorCode.KAFKA_STORAGE_ERROR, error.message))
    this.#options.onFailure?.(error)
  }

  #shutDown(error: AppendError): void {
    if (this.#closed) return
    this.#closed = true
    this.#timer?.cancel()
    this.#lostAppendTimer?.cancel()
    this.#unsubscribe()
    this.#channels.close()
    this.#onStopped()
    for (const { api, resolve } of this.#pendingRequests.values()) {
      resolve(failedResponse(api, ErrorCode.BROKER_NOT_AVAILABLE))
    }
    this.#pendingRequests.clear()
    for (const resolve of this.#upgradeCallbacks.splice(0)) {
      resolve('this node is no longer participating in the quorum')
    }
    const term = this.#term
    this.#term = null
    term?.end(error)
    this.#changeLeader({ leaderId: -1, epoch: this.#leader.epoch })
  }
}

function storedQuorum(log: StoredLog): StoredQuorum {
  const { quorumState: state, startOffset, endOffset, epochs } = log
  const control = log.voterHistory.map(({ offset, kraftVersion, voters }) => ({
    offset,
    kraftVersion,
    voters: voters === null ? null : voterSetOf(voters),
  }))
  const voted = state === null || state.votedId < 0 ? null : { id: state.votedId, directoryId: state.votedDirectoryId }
  const election = state === null ? null : { epoch: state.leaderEpoch, leaderId: state.leaderId, voted }
  return {
    election,
    startOffset,
    endOffset,
    epochs,
    snapshots: log.snapshots.files.all,
    control,
    isCatchingUp: log.wasCatchingUp,
    committedOffset: log.committedBeforeStart,
    fullyReplicatedOffset: log.fullyReplicatedOffset,
  }
}
