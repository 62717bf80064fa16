/**
 * The states of a broker (KIP-631). A fenced broker leads no partitions, and clients do not see it. A broker is fenced
 * until it has read its own registration, after a shutdown, and if its heartbeats stop. Heartbeats are not written to
 * the log: a new controller gives every broker a new session.
 */

import type { Uuid } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import {
  type BrokerRegistration,
  CORDONED_DIRECTORIES_SINCE,
  directoryGenerationTags,
  versionedRecord,
} from '@ottla/metadata'
import {
  type BrokerHeartbeatRequest,
  type BrokerRegistrationRequest,
  type ControllerRegistrationRequest,
  createBrokerRegistrationChangeRecord,
  createRegisterBrokerRecord,
  createRegisterControllerRecord,
  createUnregisterBrokerRecord,
  createUnregisterControllerRecord,
  DIRECTORY_GENERATION_TAG,
  decodeMachine,
  decodeOffsetTag,
  decodeRecoveryReport,
  ErrorCode,
  METADATA_VERSION_FEATURE,
  type MetadataRecord,
  machineTags,
  requestsSafeShutdown,
} from '@ottla/protocol'
import { ControllerError } from '../controller-error.ts'
import type { ControllerOptions } from '../options.ts'
import type { PartitionControl } from '../partitions/partitions.ts'
import type { ControllerState } from '../state.ts'

/** 3.7-IV2: brokers register with their directories. Records of older versions have no field for them. */
const DIRECTORIES_SINCE = 17
/** 4.4-IV2: controllers can be unregistered (KIP-1312). */
const UNREGISTER_CONTROLLER_SINCE = 33
/** Directory ids below this number have a special meaning. */
const RESERVED_DIRECTORIES = 100n

/** Soft state of a broker, which is not in the metadata log. */
interface Session {
  readonly epoch: number
  /** True if the broker has registered or sent a heartbeat since this controller became active. */
  hasContact: boolean
  /** The broker has read the metadata up to this offset, according to its last heartbeat. */
  metadataOffset: number
  /** The last `DIRECTORY_GENERATION_TAG` of its heartbeats, or 0. */
  directoryGeneration: number
  /**
   * Offset of the last record that moved a partition of this broker to another leader. -1 if the broker is not shutting
   * down.
   */
  shutdownOffset: number
  /** The sequence number of the last heartbeat, counted across all brokers. 0 before the first. */
  lastHeartbeat: number
  /** The sequence number of the first heartbeat that asked to shut down. null if the last one did not. */
  shutdownHeartbeat: number | null
}

export interface VoterStatus {
  readonly id: number
  readonly isCaughtUp: boolean
}

export interface HeartbeatDecision {
  readonly records: MetadataRecord[]
  readonly isCaughtUp: boolean
  readonly isFenced: boolean
  readonly shouldShutDown: boolean
}

export class BrokerControl {
  readonly #state: ControllerState
  readonly #options: ControllerOptions
  readonly #partitions: PartitionControl
  readonly #sessions = new Map<number, Session>()
  readonly #voters: () => readonly VoterStatus[]
  #heartbeatCount = 0

  constructor(
    state: ControllerState,
    options: ControllerOptions,
    partitions: PartitionControl,
    voters: () => readonly VoterStatus[],
  ) {
    this.#state = state
    this.#options = options
    this.#partitions = partitions
    this.#voters = voters
  }

  /**
   * Call this when the controller becomes active. Fenced brokers also get a session, because the previous controller
   * may have fenced them before their sessions expired.
   */
  activate(): void {
    this.#sessions.clear()
    this.#partitions.fencedEarly.clear()
    for (const { id, epoch, fenced } of this.#state.brokers.values()) {
      this.#startSession(id, epoch)
      if (fenced) this.#partitions.fencedEarly.add(id)
    }
  }

  /** `nextOffset` is the offset of the first record that this operation writes. Throws ControllerError. */
  register(
    request: BrokerRegistrationRequest,
    nextOffset: number,
  ): { readonly records: MetadataRecord[]; readonly brokerEpoch: number } {
    const existing = this.#state.brokers.get(request.brokerId)
    this.#checkRegistration(request, existing)
    const isSameIncarnation = existing?.incarnationId === request.incarnationId
    const records: MetadataRecord[] = []
    if (existing !== undefined && !isSameIncarnation) pushAll(records, this.#changesOfRestart(request, existing))
    const brokerEpoch = isSameIncarnation ? existing.epoch : nextOffset
    const { machine } = decodeMachine(request.unknownTags)
    const record = createRegisterBrokerRecord({
      brokerId: request.brokerId,
      incarnationId: request.incarnationId,
      brokerEpoch,
      endPoints: request.listeners.map(({ name, host, port, securityProtocol }) => ({
        name,
        host,
        port,
        securityProtocol,
        unknownTags: null,
      })),
      features: request.features.map(({ name, minSupportedVersion, maxSupportedVersion }) => ({
        name,
        minSupportedVersion,
        maxSupportedVersion,
        unknownTags: null,
      })),
      rack: request.rack,
      fenced: isSameIncarnation ? existing.fenced : true,
      inControlledShutdown: isSameIncarnation && existing.inControlledShutdown,
      logDirs: this.#state.metadataVersion >= DIRECTORIES_SINCE ? [...request.logDirs] : [],
      unknownTags: machine === undefined ? null : machineTags(machine),
    })
    records.push(versionedRecord('RegisterBrokerRecord', record, this.#state.metadataVersion))
    this.#startSession(request.brokerId, brokerEpoch).hasContact = true
    return { records, brokerEpoch }
  }

  /** Throws ControllerError. `nextOffset` as in `register`. */
  heartbeat(request: BrokerHeartbeatRequest, nextOffset: number): HeartbeatDecision {
    const broker = this.#checkEpoch(request.brokerId, request.brokerEpoch)
    const session = this.#sessions.get(broker.id) ?? this.#startSession(broker.id, broker.epoch)
    session.hasContact = true
    session.metadataOffset = request.currentMetadataOffset
    session.directoryGeneration = decodeOffsetTag(request.unknownTags, DIRECTORY_GENERATION_TAG) ?? 0
    session.lastHeartbeat = ++this.#heartbeatCount
    session.shutdownHeartbeat = request.wantShutDown ? (session.shutdownHeartbeat ?? session.lastHeartbeat) : null
    const registrationOffset = this.#state.registrationOffsets.get(broker.id) ?? 0
    const isCaughtUp = request.currentMetadataOffset >= registrationOffset
    const next = this.#nextState(broker, session, request, isCaughtUp)
    if (next === 'unfenced') this.#partitions.fencedEarly.delete(broker.id)
    const records = this.#transitionRecords(broker, next)
    if (next === 'controlled shutdown') {
      if (session.shutdownOffset < 0) session.shutdownOffset = nextOffset + records.length - 1
    } else {
      session.shutdownOffset = -1
    }
    // The broker has stopped. If it starts again, it need not wait for the end of a session.
    if (next === 'shutdown') session.hasContact = false
    pushAll(records, this.#directoryChanges(broker, request))
    return {
      records,
      isCaughtUp,
      isFenced: next === 'fenced' || next === 'shutdown',
      shouldShutDown: next === 'shutdown',
    }
  }

  /** Call this periodically. Heartbeats do not write these records, because they must not wait for the disk. */
  generationChanges(): MetadataRecord[] {
    return [...this.#state.brokers.values()]
      .filter(({ id, directoryGeneration }) => (this.#sessions.get(id)?.directoryGeneration ?? 0) > directoryGeneration)
      .map((broker) => this.#registrationChange(broker, {}))
  }

  /** Call this when the session of a broker has expired. Returns the records that fence it, if it is not fenced. */
  expire(brokerId: number, epoch: number): MetadataRecord[] {
    // Partitions that waited for this broker may now hold an unclean election, if their topic allows it.
    const deferredElections = this.#partitions.fencedEarly.delete(brokerId)
      ? this.#partitions.changesWithoutLeader({})
      : []
    const broker = this.#state.brokers.get(brokerId)
    if (broker === undefined || broker.epoch !== epoch) return deferredElections
    const hadContact = this.#sessions.get(brokerId)?.hasContact === true
    this.#endSession(brokerId)
    if (broker.fenced) return deferredElections
    // After a cluster-wide crash, all sessions expire together. Removing the brokers from the ISRs in one step keeps
    // all of them eligible leaders. One by one, only the last would stay eligible, and it may never return.
    const expired = hadContact ? [broker] : this.#brokersWithoutContact()
    return [
      ...this.#partitions.changesWithBrokers({ remove: expired.map(({ id }) => id) }),
      ...expired.map((broker) => this.#registrationChange(broker, { fenced: 1 })),
    ]
  }

  /**
   * Fences a broker whose process has died before its session expired. Returns no records if half of the brokers are
   * already fenced this way, which suggests a network fault. Unclean elections still wait for the session.
   */
  fenceDead(brokerId: number, epoch: number): MetadataRecord[] {
    const broker = this.#state.brokers.get(brokerId)
    if (broker === undefined || broker.epoch !== epoch || broker.fenced) return []
    const { fencedEarly } = this.#partitions
    const unfenced = [...this.#state.brokers.values()].filter(({ fenced }) => !fenced).length
    if (2 * (fencedEarly.size + 1) > fencedEarly.size + unfenced) return []
    fencedEarly.add(brokerId)
    this.#endSession(brokerId)
    return this.#transitionRecords(broker, 'fenced')
  }

  /** Throws ControllerError. */
  unregister(brokerId: number): MetadataRecord[] {
    const broker = this.#state.brokers.get(brokerId)
    if (broker === undefined) {
      throw new ControllerError(ErrorCode.BROKER_ID_NOT_REGISTERED, `Broker ID ${brokerId} is not currently registered`)
    }
    this.#sessions.delete(brokerId)
    const record = createUnregisterBrokerRecord({ brokerId, brokerEpoch: broker.epoch })
    return [
      ...this.#partitions.changesWithBrokers({ remove: [brokerId] }),
      versionedRecord('UnregisterBrokerRecord', record, this.#state.metadataVersion),
    ]
  }

  registerController(request: ControllerRegistrationRequest): MetadataRecord[] {
    const record = createRegisterControllerRecord({
      controllerId: request.controllerId,
      incarnationId: request.incarnationId,
      zkMigrationReady: request.zkMigrationReady,
      endPoints: request.listeners.map(({ name, host, port, securityProtocol }) => ({
        name,
        host,
        port,
        securityProtocol,
        unknownTags: null,
      })),
      features: request.features.map(({ name, minSupportedVersion, maxSupportedVersion }) => ({
        name,
        minSupportedVersion,
        maxSupportedVersion,
        unknownTags: null,
      })),
    })
    return [versionedRecord('RegisterControllerRecord', record, this.#state.metadataVersion)]
  }

  /** Throws ControllerError. */
  unregisterController(controllerId: number): MetadataRecord[] {
    if (controllerId === this.#options.nodeId) {
      throw new ControllerError(ErrorCode.INVALID_REQUEST, 'Controller cannot unregister itself while it is active.')
    }
    if (this.#state.metadataVersion < UNREGISTER_CONTROLLER_SINCE) {
      throw new ControllerError(
        ErrorCode.UNSUPPORTED_VERSION,
        'Unregistering controllers requires metadata.version 4.4-IV2 or later.',
      )
    }
    if (!this.#state.controllers.has(controllerId)) {
      throw new ControllerError(
        ErrorCode.CONTROLLER_ID_NOT_REGISTERED,
        `Controller ID ${controllerId} is not currently registered.`,
      )
    }
    const record = createUnregisterControllerRecord({ controllerId })
    return [versionedRecord('UnregisterControllerRecord', record, this.#state.metadataVersion)]
  }

  /** Throws ControllerError if the broker is not registered with this epoch. */
  checkEpoch(brokerId: number, epoch: number): void {
    this.#checkEpoch(brokerId, epoch)
  }

  #checkEpoch(brokerId: number, epoch: number): BrokerRegistration {
    const broker = this.#state.brokers.get(brokerId)
    if (broker === undefined) {
      throw new ControllerError(ErrorCode.BROKER_ID_NOT_REGISTERED, `Broker ${brokerId} is not registered.`)
    }
    if (broker.epoch !== epoch) {
      throw new ControllerError(
        ErrorCode.STALE_BROKER_EPOCH,
        `Expected broker epoch ${epoch} but got broker epoch ${broker.epoch}`,
      )
    }
    return broker
  }

  /** The brokers that are not fenced, and have sent nothing since this controller became active. */
  #brokersWithoutContact(): BrokerRegistration[] {
    return [...this.#state.brokers.values()].filter(
      ({ id, fenced }) => !fenced && this.#sessions.get(id)?.hasContact !== true,
    )
  }

  /** Ends the session, so that a restarted broker may register immediately. */
  #endSession(brokerId: number): void {
    const session = this.#sessions.get(brokerId)
    if (session === undefined) return
    session.hasContact = false
    session.shutdownOffset = -1
  }

  #startSession(brokerId: number, epoch: number): Session {
    const session = {
      epoch,
      hasContact: false,
      metadataOffset: -1,
      directoryGeneration: 0,
      shutdownOffset: -1,
      lastHeartbeat: 0,
      shutdownHeartbeat: null,
    }
    this.#sessions.set(brokerId, session)
    return session
  }

  #checkRegistration(request: BrokerRegistrationRequest, existing: BrokerRegistration | undefined): void {
    if (request.clusterId !== this.#options.clusterId) {
      throw new ControllerError(
        ErrorCode.INCONSISTENT_CLUSTER_ID,
        `Expected cluster ID ${this.#options.clusterId}, but got cluster ID ${request.clusterId}`,
      )
    }
    if (existing !== undefined && existing.incarnationId !== request.incarnationId) this.#checkDuplicate(existing)
    if (request.isMigratingZkBroker) {
      throw new ControllerError(
        ErrorCode.BROKER_ID_NOT_REGISTERED,
        'Brokers of ZooKeeper clusters cannot be registered.',
      )
    }
    if (this.#state.metadataVersion >= DIRECTORIES_SINCE) this.#checkDirectories(request.brokerId, request.logDirs)
    this.#checkFeatures(request)
  }

  #checkDuplicate(existing: BrokerRegistration): void {
    const session = this.#sessions.get(existing.id)
    const alive = session !== undefined && (!existing.fenced || session.hasContact) && !existing.inControlledShutdown
    // In a combined node, the broker runs in the same process as this controller. If it has sent nothing since this
    // controller started, the registration belongs to an earlier process that no longer runs. If other brokers are
    // silent too, its session must expire together with theirs: see `expire`.
    const isColocated = this.#options.isCombined && existing.id === this.#options.nodeId
    const isOwnPreviousProcess =
      isColocated && session?.hasContact !== true && this.#brokersWithoutContact().every(({ id }) => id === existing.id)
    if (alive && !isOwnPreviousProcess) {
      throw new ControllerError(
        ErrorCode.DUPLICATE_BROKER_REGISTRATION,
        `Another broker is registered with that broker id. If the broker was recently restarted this should self-resolve once the heartbeat manager expires the broker's session.`,
      )
    }
  }

  #checkDirectories(brokerId: number, directories: readonly Uuid[]): void {
    const refuse = (message: string): never => {
      throw new ControllerError(ErrorCode.INVALID_REGISTRATION, message)
    }
    if (directories.length === 0) refuse('No directories specified in request')
    if (directories.some(isReserved)) refuse('Reserved directory ID in request')
    if (new Set(directories).size !== directories.length) refuse('Duplicate directory ID in request')
    for (const other of this.#state.brokers.values()) {
      const taken = other.id === brokerId ? undefined : directories.find((id) => other.directories.includes(id))
      if (taken !== undefined) refuse(`Broker ${other.id} is already registered with directory ${taken}`)
    }
  }

  /** A broker that does not support the cluster's features could not read the log. */
  #checkFeatures(request: BrokerRegistrationRequest): void {
    if (!request.features.some((feature) => feature.name === METADATA_VERSION_FEATURE)) {
      throw new ControllerError(
        ErrorCode.INVALID_REGISTRATION,
        `Unable to register because the broker does not advertise ${METADATA_VERSION_FEATURE}.`,
      )
    }
    for (const [name, level] of this.#state.features) {
      const range = request.features.find((feature) => feature.name === name)
      const min = range?.minSupportedVersion ?? 0
      const max = range?.maxSupportedVersion ?? 0
      if (level >= min && level <= max) continue
      throw new ControllerError(
        ErrorCode.UNSUPPORTED_VERSION,
        `Unable to register because the broker does not support finalized version ${level} of ${name}. The broker wants a version between ${min} and ${max}, inclusive.`,
      )
    }
  }

  /** A restarted broker loses its leaderships. After an unclean shutdown it may lack records, so it leaves the ELR. */
  #changesOfRestart(request: BrokerRegistrationRequest, existing: BrokerRegistration): MetadataRecord[] {
    const report = decodeRecoveryReport(request.unknownTags)
    const isClean = !this.#state.isElrEnabled || existing.epoch === request.previousBrokerEpoch
    if (isClean && report === null) return this.#partitions.changesWithBrokers({ remove: [existing.id] })
    const suspectReplicas = new Set(report?.suspect)
    return this.#partitions.changesWithBrokers({
      unclean: existing.id,
      uncleanDirectories: request.logDirs,
      unreadableReplicas: new Set(report?.unreadable),
      ...(report?.flushedEpoch === existing.epoch && { suspectReplicas }),
      isUnverified: (name) => report?.hasCrashed === true || suspectReplicas.has(name),
    })
  }

  #nextState(
    broker: BrokerRegistration,
    session: Session,
    request: BrokerHeartbeatRequest,
    isCaughtUp: boolean,
  ): BrokerState {
    if (broker.fenced) {
      if (request.wantShutDown) return 'shutdown'
      return !request.wantFence && isCaughtUp ? 'unfenced' : 'fenced'
    }
    if (broker.inControlledShutdown) {
      if (this.#partitions.hasLeaderships(broker.id)) return 'controlled shutdown'
      return session.shutdownOffset <= this.#lowestActiveOffset() ? 'shutdown' : 'controlled shutdown'
    }
    if (request.wantFence) return request.wantShutDown ? 'shutdown' : 'fenced'
    if (!request.wantShutDown || this.#defersShutdown(request, session)) return 'unfenced'
    return this.#partitions.hasLeaderships(broker.id) ? 'controlled shutdown' : 'shutdown'
  }

  /** The controller decides, because two brokers that checked for themselves could each count on the other. */
  #defersShutdown({ brokerId, unknownTags }: BrokerHeartbeatRequest, session: Session): boolean {
    if (!requestsSafeShutdown(unknownTags)) return false
    const active = [...this.#sessions].flatMap(([id, other]) => (this.#state.isActive(id) ? other : []))
    const isClusterStopping = active.every(({ shutdownHeartbeat }) => shutdownHeartbeat !== null)
    if (isClusterStopping) return false
    // A broker whose machine has failed stays in the ISRs until its session expires.
    const hasSilentBroker = active.some(({ lastHeartbeat }) => lastHeartbeat < session.shutdownHeartbeat!)
    return hasSilentBroker || this.#isNeededForMajority(brokerId) || this.#partitions.isNeededForMinIsr(brokerId)
  }

  /** A quorum of one or two voters tolerates no restart, so there it suffices that the other voter is available. */
  #isNeededForMajority(nodeId: number): boolean {
    const voters = this.#voters()
    const others = voters.filter(({ id }) => id !== nodeId)
    if (others.length === voters.length) return false
    // A combined node keeps fetching for a moment after its own shutdown was granted.
    const mayBeLeaving = (id: number): boolean => this.#state.brokers.has(id) && !this.#state.isActive(id)
    const available = others.filter(({ id, isCaughtUp }) => isCaughtUp && !mayBeLeaving(id))
    return available.length < others.length && 2 * available.length <= voters.length
  }

  /** The lowest metadata offset of the active brokers, which know all leader changes below it. */
  #lowestActiveOffset(): number {
    let lowest = Number.POSITIVE_INFINITY
    for (const [id, session] of this.#sessions) {
      if (this.#state.isActive(id)) lowest = Math.min(lowest, session.metadataOffset)
    }
    return lowest
  }

  #transitionRecords(broker: BrokerRegistration, next: BrokerState): MetadataRecord[] {
    const { id } = broker
    switch (next) {
      case 'unfenced':
        if (!broker.fenced) return []
        return [this.#registrationChange(broker, { fenced: -1 }), ...this.#partitions.changesWithoutLeader({ add: id })]
      case 'controlled shutdown':
        if (broker.inControlledShutdown) return []
        return [
          this.#registrationChange(broker, { inControlledShutdown: 1 }),
          ...this.#partitions.changesWithBrokers({ remove: [id] }),
        ]
      case 'fenced':
      case 'shutdown':
        if (broker.fenced) return []
        return [
          ...this.#partitions.changesWithBrokers({ remove: [id] }),
          this.#registrationChange(broker, { fenced: 1 }),
        ]
    }
  }

  #registrationChange(broker: BrokerRegistration, change: object): MetadataRecord {
    const { id: brokerId, epoch: brokerEpoch } = broker
    const unknownTags = directoryGenerationTags(this.#sessions.get(brokerId)?.directoryGeneration ?? 0)
    const record = createBrokerRegistrationChangeRecord({ brokerId, brokerEpoch, unknownTags, ...change })
    return versionedRecord('BrokerRegistrationChangeRecord', record, this.#state.metadataVersion)
  }

  #directoryChanges(broker: BrokerRegistration, request: BrokerHeartbeatRequest): MetadataRecord[] {
    const records: MetadataRecord[] = []
    const { cordonedLogDirs } = request
    if (cordonedLogDirs !== null && this.#state.metadataVersion >= CORDONED_DIRECTORIES_SINCE) {
      const known = broker.cordonedDirectories
      if (known === null || !sameSet(known, cordonedLogDirs)) {
        records.push(this.#registrationChange(broker, { cordonedLogDirs: [...cordonedLogDirs] }))
      }
    }
    const lost = broker.directories.filter((id) => request.offlineLogDirs.includes(id))
    if (lost.length > 0) {
      const logDirs = broker.directories.filter((id) => !lost.includes(id))
      pushAll(records, this.#partitions.changesInDirectories(broker.id, lost))
      // An empty list would mean no change. A broker without directories stops by itself.
      if (logDirs.length > 0) records.push(this.#registrationChange(broker, { logDirs }))
    }
    return records
  }
}

type BrokerState = 'fenced' | 'unfenced' | 'controlled shutdown' | 'shutdown'

function isReserved(id: Uuid): boolean {
  return BigInt(`0x${Buffer.from(id, 'base64url').toString('hex')}`) < RESERVED_DIRECTORIES
}

function sameSet(a: readonly Uuid[], b: readonly Uuid[]): boolean {
  return a.length === b.length && a.every((id) => b.includes(id))
}
