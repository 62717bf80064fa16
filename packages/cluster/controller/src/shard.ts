import type { Logger, Random } from '@ottla/base'
import type { RequestContext } from '@ottla/dispatch'
import { ConfigResourceType, versionedRecord } from '@ottla/metadata'
import {
  type AllocateProducerIdsRequest,
  type AllocateProducerIdsResponse,
  type AlterClientQuotasRequest,
  type AlterClientQuotasResponse,
  type AlterConfigsRequest,
  type AlterConfigsResponse,
  type AlterPartitionReassignmentsRequest,
  type AlterPartitionReassignmentsResponse,
  type AlterPartitionRequest,
  type AlterPartitionResponse,
  type AlterUserScramCredentialsRequest,
  type AlterUserScramCredentialsResponse,
  type AssignReplicasToDirsRequest,
  type AssignReplicasToDirsResponse,
  type BrokerHeartbeatRequest,
  type BrokerHeartbeatResponse,
  type BrokerRegistrationRequest,
  type BrokerRegistrationResponse,
  type ControllerRegistrationRequest,
  type ControllerRegistrationResponse,
  type CreateAclsRequest,
  type CreateAclsResponse,
  type CreateDelegationTokenRequest,
  type CreateDelegationTokenResponse,
  type CreatePartitionsRequest,
  type CreatePartitionsResponse,
  type CreateTopicsRequest,
  type CreateTopicsResponse,
  createAllocateProducerIdsResponse,
  createBrokerHeartbeatResponse,
  createBrokerRegistrationResponse,
  createControllerRegistrationResponse,
  createNoOpRecord,
  createProducerIdsRecord,
  createUnregisterBrokerResponse,
  createUnregisterControllerResponse,
  type DeleteAclsRequest,
  type DeleteAclsResponse,
  type DeleteTopicsRequest,
  type DeleteTopicsResponse,
  type ElectLeadersRequest,
  type ElectLeadersResponse,
  type ExpireDelegationTokenRequest,
  type ExpireDelegationTokenResponse,
  type IncrementalAlterConfigsRequest,
  type IncrementalAlterConfigsResponse,
  type ListPartitionReassignmentsRequest,
  type ListPartitionReassignmentsResponse,
  type MetadataRecord,
  PRODUCER_ID_FLOOR_CONFIG,
  parseProducerIdFloor,
  type RenewDelegationTokenRequest,
  type RenewDelegationTokenResponse,
  type UnregisterBrokerRequest,
  type UnregisterBrokerResponse,
  type UnregisterControllerRequest,
  type UnregisterControllerResponse,
} from '@ottla/protocol'
import type { Decision, Shard, ShardTimers, Timeline } from '@ottla/state-machine'
import { AclControl } from './acls/acl-control.ts'
import { activationRecords } from './bootstrap.ts'
import { BrokerControl, type VoterStatus } from './brokers/brokers.ts'
import { DirectoryControl } from './brokers/directories.ts'
import { type Cause, describeChanges, heartbeatCause } from './change-log.ts'
import { alterClientQuotas } from './configs/client-quotas.ts'
import { alterConfigs, incrementalAlterConfigs } from './configs/config-requests.ts'
import { ConfigControl } from './configs/configs.ts'
import { FeatureControl, type FeatureUpdate } from './configs/features.ts'
import { DelegationTokenControl } from './credentials/delegation-tokens.ts'
import { alterScramCredentials, deletedUsers } from './credentials/scram-credentials.ts'
import type { ControllerOptions } from './options.ts'
import { ElectionControl, MAX_BALANCED_PARTITIONS } from './partitions/elections.ts'
import { PartitionControl } from './partitions/partitions.ts'
import { ReassignmentControl } from './placement/reassignments.ts'
import { ControllerState } from './state.ts'
import { MutationQuota } from './topics/mutation-quota.ts'
import { TopicRequests } from './topics/topic-requests.ts'
import { TopicControl } from './topics/topics.ts'

/** A snapshot from this long before a crash of the whole cluster may go unnoticed when it is restored. */
const GENERATIONS_INTERVAL_MS = 10_000

export const PRODUCER_ID_BLOCK_SIZE = 1000

type ControllerResult<T> = Decision<MetadataRecord, T>

export interface ControllerHost {
  readonly timers: ShardTimers<MetadataRecord>
  /** Receives a line for each change of a broker or partition, so it should summarize. */
  readonly logger?: Logger
  /** The offset of the first record of the current operation. */
  nextOffset(): number
  /** The voters as the quorum leader sees them. Absent if the log is not replicated. */
  readonly voters?: (() => readonly VoterStatus[]) | undefined
}

/**
 * The controller as a state machine on the metadata log. Every operation returns records and a response. Only the
 * records change the state. All operations are synchronous. An operation throws ControllerError if it rejects the whole
 * request.
 */
export class ControllerShard implements Shard<MetadataRecord> {
  readonly state: ControllerState = new ControllerState()
  readonly configs: ConfigControl
  readonly #options: ControllerOptions
  readonly #host: ControllerHost
  readonly #partitions: PartitionControl
  readonly #brokers: BrokerControl
  readonly #topics: TopicRequests
  readonly #elections: ElectionControl
  readonly #features: FeatureControl
  readonly #reassignments: ReassignmentControl
  readonly #directories: DirectoryControl
  readonly #acls: AclControl
  readonly #tokens: DelegationTokenControl

  constructor(options: ControllerOptions, host: ControllerHost, random: Random) {
    this.#options = options
    this.#host = host
    this.configs = new ConfigControl(this.state, options)
    const partitions = new PartitionControl(this.state, this.configs)
    this.#partitions = partitions
    this.#brokers = new BrokerControl(this.state, options, partitions, () => host.voters?.() ?? [])
    const topics = new TopicControl(this.state, options, { configs: this.configs, partitions, random })
    const quota = new MutationQuota(this.state, options.mutationBurstSeconds)
    this.#topics = new TopicRequests(this.state, options, topics, quota)
    this.#features = new FeatureControl(this.state, options)
    this.#directories = new DirectoryControl(this.state, partitions, this.#brokers)
    this.#elections = new ElectionControl(this.state, partitions, this.#brokers, this.#directories)
    this.#reassignments = new ReassignmentControl(this.state, partitions, options)
    this.#acls = new AclControl(this.state, random, options.hasAuthorizer === true)
    this.#tokens = new DelegationTokenControl(this.state, random, options.delegationTokens ?? null)
  }

  get timeline(): Timeline {
    return this.state.timeline
  }

  replay(offset: number, record: MetadataRecord): void {
    this.state.replay(offset, record)
  }

  loaded(): void {
    this.#brokers.activate()
    for (const id of this.state.brokers.keys()) this.#extendSession(id)
    this.#scheduleNoOp()
    this.#scheduleGenerations()
    this.#scheduleTokenCheck()
    this.#scheduleUncleanElections()
    this.#scheduleBalance(this.#options.leaderBalanceIntervalMs)
  }

  unloaded(): void {
    this.#host.timers.cancel('no-op')
    this.#host.timers.cancel('delegation-tokens')
    this.#host.timers.cancel('balance')
    this.#host.timers.cancel('unclean-elections')
    for (const id of this.state.brokers.keys()) this.#host.timers.cancel(sessionKey(id))
  }

  /** Run this operation first, when the log is loaded. It writes the bootstrap records into an empty log. */
  activate(): ControllerResult<void> {
    return { records: activationRecords(this.state, this.#options), reply: undefined }
  }

  createTopics(
    request: CreateTopicsRequest,
    context: RequestContext,
    nowMs: number,
  ): ControllerResult<CreateTopicsResponse> {
    const { records, response } = this.#topics.createTopics(request, context, nowMs)
    return { records, reply: response }
  }

  deleteTopics(
    request: DeleteTopicsRequest,
    context: RequestContext,
    nowMs: number,
  ): ControllerResult<DeleteTopicsResponse> {
    const { records, response } = this.#topics.deleteTopics(request, context, nowMs)
    return { records, reply: response }
  }

  createPartitions(
    request: CreatePartitionsRequest,
    context: RequestContext,
    nowMs: number,
  ): ControllerResult<CreatePartitionsResponse> {
    const { records, response } = this.#topics.createPartitions(request, context, nowMs)
    return { records, reply: response }
  }

  incrementalAlterConfigs(
    request: IncrementalAlterConfigsRequest,
    context: RequestContext,
  ): ControllerResult<IncrementalAlterConfigsResponse> {
    const { records, response } = incrementalAlterConfigs(this.configs, request, context)
    return { records, reply: response }
  }

  alterConfigs(request: AlterConfigsRequest, context: RequestContext): ControllerResult<AlterConfigsResponse> {
    const { records, response } = alterConfigs(this.configs, request, context)
    return { records, reply: response }
  }

  createAcls(request: CreateAclsRequest): ControllerResult<CreateAclsResponse> {
    const { records, response } = this.#acls.create(request)
    return { records, reply: response }
  }

  deleteAcls(request: DeleteAclsRequest): ControllerResult<DeleteAclsResponse> {
    const { records, response } = this.#acls.delete(request)
    return { records, reply: response }
  }

  alterScramCredentials(
    request: AlterUserScramCredentialsRequest,
  ): ControllerResult<AlterUserScramCredentialsResponse> {
    const { records, response } = alterScramCredentials(this.state, this.#options.cryptography, request)
    const tokens = this.#tokens.removeForPrincipals(deletedUsers(this.state, request, response))
    return { records: [...records, ...tokens], reply: response }
  }

  alterClientQuotas(request: AlterClientQuotasRequest): ControllerResult<AlterClientQuotasResponse> {
    const { records, response } = alterClientQuotas(this.state, request)
    return { records, reply: response }
  }

  createDelegationToken(
    request: CreateDelegationTokenRequest,
    requester: string,
    owner: string,
    now: number,
  ): ControllerResult<CreateDelegationTokenResponse> {
    const { records, response } = this.#tokens.create(request, requester, owner, now)
    return { records, reply: response }
  }

  renewDelegationToken(
    request: RenewDelegationTokenRequest,
    principal: string,
    now: number,
  ): ControllerResult<RenewDelegationTokenResponse> {
    const { records, response } = this.#tokens.renew(request, principal, now)
    return { records, reply: response }
  }

  expireDelegationToken(
    request: ExpireDelegationTokenRequest,
    principal: string,
    now: number,
  ): ControllerResult<ExpireDelegationTokenResponse> {
    const { records, response } = this.#tokens.expire(request, principal, now)
    return { records, reply: response }
  }

  electLeaders(request: ElectLeadersRequest): ControllerResult<ElectLeadersResponse> {
    const { records, response } = this.#elections.electLeaders(request)
    return this.#logged(records, response, { reason: 'an administrator or the balancer requested an election' })
  }

  updateFeatures(updates: readonly FeatureUpdate[], validateOnly: boolean): ControllerResult<void> {
    const records = this.#features.update(updates)
    return { records: validateOnly ? [] : records, reply: undefined }
  }

  alterPartition(request: AlterPartitionRequest, apiVersion: number): ControllerResult<AlterPartitionResponse> {
    const { records, response } = this.#elections.alterPartition(request, apiVersion)
    return this.#logged(records, response, { reason: `requested by the leader, broker ${request.brokerId}` })
  }

  alterPartitionReassignments(
    request: AlterPartitionReassignmentsRequest,
  ): ControllerResult<AlterPartitionReassignmentsResponse> {
    const { records, response } = this.#reassignments.alter(request)
    return this.#logged(records, response, { reason: 'a reassignment was requested' })
  }

  listPartitionReassignments(
    request: ListPartitionReassignmentsRequest,
  ): ControllerResult<ListPartitionReassignmentsResponse> {
    return { records: [], reply: this.#reassignments.list(request) }
  }

  assignReplicasToDirs(request: AssignReplicasToDirsRequest): ControllerResult<AssignReplicasToDirsResponse> {
    const { reasons, response } = this.#directories.assign(request)
    const reason = `broker ${request.brokerId} reported its replicas`
    return this.#logged([...reasons.keys()], response, { reason, reasons })
  }

  registerBroker(request: BrokerRegistrationRequest): ControllerResult<BrokerRegistrationResponse> {
    const { records, brokerEpoch } = this.#brokers.register(request, this.#host.nextOffset())
    this.#extendSession(request.brokerId, brokerEpoch)
    return this.#logged(records, createBrokerRegistrationResponse({ brokerEpoch }), {
      reason: `broker ${request.brokerId} restarted`,
    })
  }

  brokerHeartbeat(request: BrokerHeartbeatRequest): ControllerResult<BrokerHeartbeatResponse> {
    const decided = this.#brokers.heartbeat(request, this.#host.nextOffset())
    const { records, isCaughtUp, isFenced, shouldShutDown } = decided
    const reply = createBrokerHeartbeatResponse({ isCaughtUp, isFenced, shouldShutDown })
    const result = this.#logged(records, reply, heartbeatCause(this.state, request))
    // The response waits for a commit, and the broker's next heartbeat for the response. If that time counted as
    // silence, slow commits would fence brokers, and so cause more commits.
    const { brokerId, brokerEpoch } = request
    this.#host.timers.cancel(sessionKey(brokerId))
    const resumeSession = (): void => {
      if (this.state.brokers.get(brokerId)?.epoch === brokerEpoch) this.#extendSession(brokerId)
    }
    const onCommitted = (): void => {
      result.onCommitted?.()
      resumeSession()
    }
    return { ...result, onCommitted, onFailed: resumeSession }
  }

  unregisterBroker(request: UnregisterBrokerRequest): ControllerResult<UnregisterBrokerResponse> {
    const records = [...this.#brokers.unregister(request.brokerId), ...this.configs.uncordon(request.brokerId)]
    return this.#logged(records, createUnregisterBrokerResponse(), {
      reason: `broker ${request.brokerId} was unregistered`,
    })
  }

  /** Moves the leaderships of a broker whose process has died, without waiting for its session to expire. */
  fenceDeadBroker(brokerId: number, epoch: number): ControllerResult<void> {
    const reason = `broker ${brokerId} closed its connections and refuses new ones`
    return this.#logged(this.#brokers.fenceDead(brokerId, epoch), undefined, { reason, isFailure: true })
  }

  registerController(request: ControllerRegistrationRequest): ControllerResult<ControllerRegistrationResponse> {
    return { records: this.#brokers.registerController(request), reply: createControllerRegistrationResponse() }
  }

  unregisterController(request: UnregisterControllerRequest): ControllerResult<UnregisterControllerResponse> {
    return {
      records: this.#brokers.unregisterController(request.controllerId),
      reply: createUnregisterControllerResponse(),
    }
  }

  allocateProducerIds(request: AllocateProducerIdsRequest): ControllerResult<AllocateProducerIdsResponse> {
    const { brokerId, brokerEpoch } = request
    this.#brokers.checkEpoch(brokerId, brokerEpoch)
    const floor = parseProducerIdFloor(this.state.configs(ConfigResourceType.BROKER, '').get(PRODUCER_ID_FLOOR_CONFIG))
    const producerIdStart = Math.max(this.state.nextProducerId, floor)
    const nextProducerId = producerIdStart + PRODUCER_ID_BLOCK_SIZE
    const record = createProducerIdsRecord({ brokerId, brokerEpoch, nextProducerId })
    return {
      records: [versionedRecord('ProducerIdsRecord', record, this.state.metadataVersion)],
      reply: createAllocateProducerIdsResponse({ producerIdStart, producerIdLen: PRODUCER_ID_BLOCK_SIZE }),
    }
  }

  #extendSession(brokerId: number, epoch = this.state.brokers.get(brokerId)?.epoch ?? -1): void {
    const { sessionTimeoutMs } = this.#options
    this.#host.timers.schedule(sessionKey(brokerId), sessionTimeoutMs, () => {
      const reason = `broker ${brokerId} sent no heartbeat for ${sessionTimeoutMs} ms`
      return this.#logged(this.#brokers.expire(brokerId, epoch), undefined, { reason, isFailure: true })
    })
  }

  /** Returns a decision that logs its changes to brokers and partitions once they are committed. */
  #logged<T>(records: readonly MetadataRecord[], reply: T, cause: Cause): ControllerResult<T> {
    const { logger } = this.#host
    if (logger === undefined || records.length === 0) return { records, reply }
    const lines = describeChanges(this.state, records, cause)
    const onCommitted = (): void => {
      for (const [level, message, fields] of lines) logger.log(level, message, fields)
    }
    return { records, reply, onCommitted }
  }

  #scheduleTokenCheck(): void {
    const settings = this.#options.delegationTokens ?? null
    if (settings === null) return
    this.#host.timers.schedule('delegation-tokens', settings.checkIntervalMs, (now) => {
      this.#scheduleTokenCheck()
      return { records: this.#tokens.sweep(now), reply: undefined }
    })
  }

  /** Schedules preferred leader elections. Without them, a restarted broker would never regain its leaderships. */
  #scheduleBalance(delayMs: number): void {
    const { leaderBalanceIntervalMs } = this.#options
    if (leaderBalanceIntervalMs <= 0) return
    this.#host.timers.schedule('balance', delayMs, () => {
      const records = this.#elections.balanceLeaders()
      this.#scheduleBalance(records.length === MAX_BALANCED_PARTITIONS ? 0 : leaderBalanceIntervalMs)
      return this.#logged(records, undefined, { reason: 'automatic preferred leader election' })
    })
  }

  /** If unclean elections are enabled for a partition that is already offline, no broker event would trigger one. */
  #scheduleUncleanElections(): void {
    this.#host.timers.schedule('unclean-elections', this.#options.uncleanElectionIntervalMs, () => {
      this.#scheduleUncleanElections()
      return this.#logged(this.#partitions.uncleanElections(), undefined, {
        reason: 'unclean.leader.election.enable is set',
      })
    })
  }

  #scheduleGenerations(): void {
    this.#host.timers.schedule('directory generations', GENERATIONS_INTERVAL_MS, () => {
      this.#scheduleGenerations()
      return { records: this.#brokers.generationChanges(), reply: undefined }
    })
  }

  /** Writes NoOpRecords periodically, so that followers and observers see that the leader is alive. */
  #scheduleNoOp(): void {
    const { maxIdleIntervalMs } = this.#options
    if (maxIdleIntervalMs <= 0) return
    this.#host.timers.schedule('no-op', maxIdleIntervalMs, () => {
      this.#scheduleNoOp()
      return {
        records: [versionedRecord('NoOpRecord', createNoOpRecord(), this.state.metadataVersion)],
        reply: undefined,
      }
    })
  }
}

function sessionKey(brokerId: number): string {
  return `session:${brokerId}`
}
