import { option, type SecurityContext, type Uuid } from '@ottla/base'
import type { ControlResources } from '@ottla/base/system-topics'
import {
  ACCEPT_LOSS_TAG,
  AddRaftVoterRequestType,
  AlterReplicaLogDirsRequestType,
  ApiVersionsRequestType,
  BALANCER_TAG,
  type BalancerStatus,
  DAMAGE_TAG,
  type DescribeClusterRequest,
  DescribeClusterRequestType,
  type DescribeClusterResponse,
  type DescribeLogDirsRequest,
  DescribeLogDirsRequestType,
  type DescribeLogDirsResponse,
  DescribeQuorumRequestType,
  decodeBalancerStatus,
  decodeDataLosses,
  decodeDiskSpeed,
  decodeFormerLosses,
  decodeMachine,
  decodeOffsetTag,
  decodeReplicaCondition,
  ErrorCode,
  HIDDEN_TOPICS_TAG,
  MetadataRequestType,
  PRODUCER_LIMIT_TAG,
  RETENTION_SUSPENDED_TAG,
  RemoveRaftVoterRequestType,
  STRAY_BYTES_TAG,
  TIERING_PROBLEM_TAG,
  type UnknownTag,
  UnregisterBrokerRequestType,
  UpdateFeaturesRequestType,
} from '@ottla/protocol'
import { checkOptions } from '../check-options.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import { throwIfAborted } from '../engine/deadline.ts'
import { anyBroker, broker, controller, type Destination } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import type { BrokerInfo } from '../engine/metadata.ts'
import { fetchControlResources, fetchSecurityContext } from '../engine/security-context.ts'
import { brokerError, KafkaError } from '../errors.ts'
import { CALL_OPTIONS, CHANGE_OPTIONS } from './option-names.ts'
import { type AdminCallOptions, type OneOrMany, toArray } from './partial.ts'
import type { ChangeOptions } from './topics.ts'

const SALVAGE_TIMEOUT_MS = 600_000

export interface ClusterDescription {
  readonly clusterId: string
  /** In a cluster with KRaft, this can be any broker. `quorum()` returns the real controller. */
  readonly controllerId: number
  /** Sorted by id. */
  readonly brokers: readonly (BrokerInfo & {
    /** A fenced broker leads no partitions. Only brokers from 4.0 on list fenced ones. */
    readonly isFenced: boolean
    /** Only if the broker has declared its machine, as those of `ottla start --brokers` do. */
    readonly machine?: { readonly name: string; readonly allowsSharedReplicas: boolean }
  })[]
}

export interface Feature {
  readonly name: string
  /** The current level. 0 if the feature is off. */
  readonly level: number
  /** The levels that the responding broker supports. */
  readonly supported: { readonly min: number; readonly max: number }
}

export interface QuorumReplica {
  readonly nodeId: number
  readonly directoryId: Uuid
  /** The controller listeners of a voter. Empty for an observer, and if the brokers are older than 3.9. */
  readonly endpoints: readonly { readonly name: string; readonly host: string; readonly port: number }[]
  readonly endOffset: number
  /** The time of its last fetch, in ms since the epoch. null if the leader has received none. */
  readonly lastFetch: number | null
  readonly lastCaughtUp: number | null
}

export interface Quorum {
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly highWatermark: number
  readonly voters: readonly QuorumReplica[]
  readonly observers: readonly QuorumReplica[]
}

/** Records that a partition has lost, or may have lost, and that no replica could restore. */
export interface DataLoss {
  /** Identifies this report for `acceptDataLoss`. */
  readonly id: string
  /** The lost offsets. `to` is exclusive, or null if an unknown number of records may have followed `from`. */
  readonly ranges: readonly { readonly from: number; readonly to: number | null }[]
  readonly reason: string
}

export interface LogDirectory {
  readonly brokerId: number
  readonly path: string
  /** For example KAFKA_STORAGE_ERROR if the directory is offline. null if it works. */
  readonly error: string | null
  /** The size of its file system. null if the broker is older than 3.3. */
  readonly totalBytes: number | null
  readonly usableBytes: number | null
  /** True if it gets no new replicas (`cordoned.log.dirs`, KIP-1066). */
  readonly isCordoned: boolean
  /** Present while an Ottla broker finds that flushes to this directory are persistently slow. */
  readonly isSlow?: true
  /** The size of the `-stray` directories, if there are any. Only Ottla's brokers report it. */
  readonly strayBytes?: number
  /** Present from a recovery of an Ottla cluster's metadata until an operator has restored the topics' retention. */
  readonly isRetentionSuspended?: true
  /** Present for a minute after an Ottla broker has refused a producer because of `ottla.max.producer.ids`. */
  readonly refusesProducers?: true
  /** Like a replica's `dataLosses`, for the replicas that have moved to other brokers since. */
  readonly formerLosses?: readonly (TopicPartition & DataLoss)[]
  readonly replicas: readonly (TopicPartition & {
    readonly bytes: number
    /** The number of records that the replica still has to copy. */
    readonly lag: number
    /** True for the new copy while the replica moves to another directory. */
    readonly isFuture: boolean
    /** Absent if the replica is healthy. Only Ottla's brokers report it. */
    readonly condition?: 'lagging' | 'slow' | 'unverified' | 'rebuilding' | 'full' | 'damaged' | 'offline'
    /** The damage that the broker has found in this replica. Only Ottla's brokers report it. */
    readonly damage?: string
    /** The losses that no operator has accepted yet: see `acceptDataLoss`. Only Ottla's brokers report them. */
    readonly dataLosses?: readonly DataLoss[]
    /** Why remote segments cannot be uploaded, verified or read. Only Ottla's brokers report it. */
    readonly tieringProblem?: string
  })[]
}

/** `admin.cluster`: brokers, features, the KRaft quorum and log directories. */
export class Cluster {
  readonly #engine: Engine

  /** @internal */
  constructor(engine: Engine) {
    this.#engine = engine
  }

  /** Returns the id of the cluster and its brokers. */
  async describe(options: AdminCallOptions = {}): Promise<ClusterDescription> {
    checkOptions('`cluster.describe`', options, CALL_OPTIONS)
    const type = DescribeClusterRequestType
    const body = (version: number): DescribeClusterRequest => type.create({ includeFencedBrokers: version >= 2 })
    let response: Pick<DescribeClusterResponse, 'clusterId' | 'controllerId' | 'brokers'>
    try {
      response = await this.#engine.call(type, body, anyBroker, options)
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== 'UNSUPPORTED_VERSION') throw error
      response = await this.#describeViaMetadata(options)
    }
    const { clusterId, controllerId } = response
    const brokers = response.brokers
      .map(({ brokerId: id, host, port, rack, isFenced, unknownTags }) => ({
        id,
        host,
        port,
        rack,
        isFenced,
        ...decodeMachine(unknownTags),
      }))
      .sort((a, b) => a.id - b.id)
    return { clusterId, controllerId, brokers }
  }

  /** Returns this client's principal and the broker's static security settings, or null if the broker is not Ottla. */
  async securityContext(options: AdminCallOptions = {}): Promise<SecurityContext | null> {
    checkOptions('`cluster.securityContext`', options, CALL_OPTIONS)
    return await fetchSecurityContext(this.#engine, options)
  }

  /**
   * Returns the custom names of the topics and groups that hold the state of services, such as the Schema Registry.
   * Tools that act for other users should refuse them. Cached for a minute, and empty for Apache Kafka.
   */
  async controlResources(options: AdminCallOptions = {}): Promise<ControlResources> {
    checkOptions('`cluster.controlResources`', options, CALL_OPTIONS)
    const { totalTimeoutMs, signal } = options
    throwIfAborted(signal)
    // Callers share one request, so the options end only this caller's wait.
    const shared = fetchControlResources(this.#engine)
    if (totalTimeoutMs === undefined && signal === undefined) return await shared
    return await this.#engine.deadline(totalTimeoutMs, signal).within(shared)
  }

  /** Brokers before 2.8 do not have DescribeCluster. */
  async #describeViaMetadata(
    options: AdminCallOptions,
  ): Promise<Pick<DescribeClusterResponse, 'clusterId' | 'controllerId' | 'brokers'>> {
    const body = MetadataRequestType.create({ topics: [] })
    const { clusterId, controllerId, brokers } = await this.#engine.call(MetadataRequestType, body, anyBroker, options)
    return {
      clusterId: clusterId ?? '',
      controllerId,
      brokers: brokers.map(({ nodeId, ...rest }) => ({ ...rest, brokerId: nodeId, isFenced: false })),
    }
  }

  /** Returns the features with their levels, for example `metadata.version` (KIP-584). */
  async features(options: AdminCallOptions = {}): Promise<Feature[]> {
    checkOptions('`cluster.features`', options, CALL_OPTIONS)
    const type = ApiVersionsRequestType
    const body = type.create({ clientSoftwareName: 'ottla', clientSoftwareVersion: '0' })
    const { supportedFeatures, finalizedFeatures } = await this.#engine.call(type, body, anyBroker, options)
    const levels = new Map(finalizedFeatures.map(({ name, maxVersionLevel }) => [name, maxVersionLevel]))
    return supportedFeatures
      .map(({ name, minVersion: min, maxVersion: max }) => ({
        name,
        level: levels.get(name) ?? 0,
        supported: { min, max },
      }))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /**
   * Raises features to these levels. `downgrade: 'safe'` can also lower them, and `'unsafe'` even if metadata is lost.
   * Throws a KafkaError, for example INVALID_UPDATE_VERSION.
   */
  async updateFeatures(
    levels: Readonly<Record<string, number>>,
    options: ChangeOptions & { readonly downgrade?: 'safe' | 'unsafe' } = {},
  ): Promise<void> {
    checkOptions('`cluster.updateFeatures`', options, { ...CHANGE_OPTIONS, downgrade: option.oneOf('safe', 'unsafe') })
    const { validateOnly, downgrade, ...call } = options
    const upgradeType = downgrade === undefined ? 1 : downgrade === 'safe' ? 2 : 3
    const type = UpdateFeaturesRequestType
    const body = type.create({
      timeoutMs: 30_000,
      featureUpdates: Object.entries(levels).map(([feature, maxVersionLevel]) => ({
        feature,
        maxVersionLevel,
        allowDowngrade: false,
        upgradeType,
        unknownTags: null,
      })),
      validateOnly: validateOnly === true,
    })
    const response = await this.#engine.call(type, body, controller, call)
    const failed = response.results.find(({ errorCode }) => errorCode !== ErrorCode.NONE)
    if (failed !== undefined) throw brokerError(failed.errorCode, failed.errorMessage, { request: 'UpdateFeatures' })
  }

  /**
   * Returns the controllers, and how far each has copied the metadata log (KIP-595). Only for clusters with KRaft.
   * Throws a KafkaError, for example CLUSTER_AUTHORIZATION_FAILED.
   */
  async quorum(options: AdminCallOptions = {}): Promise<Quorum> {
    checkOptions('`cluster.quorum`', options, CALL_OPTIONS)
    return await describeQuorum(this.#engine, anyBroker, options)
  }

  /**
   * Makes a controller a voter (KIP-853). It must run and be caught up, so `quorum()` lists it as an observer. Throws a
   * KafkaError, for example DUPLICATE_VOTER.
   */
  async addVoter(
    { nodeId, directoryId, endpoints }: Pick<QuorumReplica, 'nodeId' | 'directoryId' | 'endpoints'>,
    options: AdminCallOptions = {},
  ): Promise<void> {
    checkOptions('`cluster.addVoter`', options, CALL_OPTIONS)
    const listeners = endpoints.map(({ name, host, port }) => ({ name, host, port, unknownTags: null }))
    const voter = { clusterId: null, voterId: nodeId, voterDirectoryId: directoryId }
    const body = AddRaftVoterRequestType.create({ ...voter, listeners, timeoutMs: 30_000 })
    await this.#engine.call(AddRaftVoterRequestType, body, anyBroker, options)
  }

  /**
   * Removes a voter (KIP-853). A majority of the remaining voters must run, or the cluster loses its controller. Throws
   * a KafkaError, for example VOTER_NOT_FOUND.
   */
  async removeVoter(
    { nodeId, directoryId }: Pick<QuorumReplica, 'nodeId' | 'directoryId'>,
    options: AdminCallOptions = {},
  ): Promise<void> {
    checkOptions('`cluster.removeVoter`', options, CALL_OPTIONS)
    const body = RemoveRaftVoterRequestType.create({ clusterId: null, voterId: nodeId, voterDirectoryId: directoryId })
    await this.#engine.call(RemoveRaftVoterRequestType, body, anyBroker, options)
  }

  /**
   * Deletes the registration of a broker that has left for good (KIP-631). Its replicas are not reassigned. Throws a
   * KafkaError, for example BROKER_ID_NOT_REGISTERED.
   */
  async unregisterBroker(brokerId: number, options: AdminCallOptions = {}): Promise<void> {
    checkOptions('`cluster.unregisterBroker`', options, CALL_OPTIONS)
    await this.#engine.call(
      UnregisterBrokerRequestType,
      UnregisterBrokerRequestType.create({ brokerId }),
      anyBroker,
      options,
    )
  }

  /**
   * Returns the log directories of brokers, with the size of each replica in bytes. Default: all brokers. Throws a
   * KafkaError, for example CLUSTER_AUTHORIZATION_FAILED.
   */
  async logDirectories(brokerIds?: OneOrMany<number>, options: AdminCallOptions = {}): Promise<LogDirectory[]> {
    checkOptions('`cluster.logDirectories`', options, CALL_OPTIONS)
    if (brokerIds === undefined) await this.#engine.refresh()
    const ids =
      brokerIds === undefined ? [...this.#engine.metadata.brokers.keys()].sort((a, b) => a - b) : toArray(brokerIds)
    const type = DescribeLogDirsRequestType
    const lists = await Promise.all(
      ids.map(async (brokerId) => {
        const { results } = await this.#engine.call(type, type.create({ topics: null }), broker(brokerId), options)
        return results.map(
          (result): LogDirectory => ({
            brokerId,
            path: result.logDir,
            error: result.errorCode === ErrorCode.NONE ? null : brokerError(result.errorCode, null).code,
            totalBytes: result.totalBytes < 0 ? null : result.totalBytes,
            usableBytes: result.usableBytes < 0 ? null : result.usableBytes,
            isCordoned: result.isCordoned,
            ...conditionIn(result.unknownTags),
            replicas: result.topics.flatMap(({ name: topic, partitions }) =>
              partitions.map(
                ({
                  partitionIndex: partition,
                  partitionSize: bytes,
                  offsetLag: lag,
                  isFutureKey: isFuture,
                  unknownTags,
                }) => ({
                  topic,
                  partition,
                  bytes,
                  lag,
                  isFuture,
                  ...problemsIn(unknownTags),
                }),
              ),
            ),
          }),
        )
      }),
    )
    return lists.flat()
  }

  /** @internal */
  async describeLogDirs(
    brokerId: number,
    request: (version: number) => DescribeLogDirsRequest,
    options: AdminCallOptions,
  ): Promise<DescribeLogDirsResponse> {
    return await this.#engine.call(DescribeLogDirsRequestType, request, broker(brokerId), options)
  }

  /** @internal Returns null if the broker is not Ottla. */
  async balancerStatusAt(brokerId: number, options: AdminCallOptions): Promise<BalancerStatus | null> {
    return decodeBalancerStatus(await this.#describeExtension(BALANCER_TAG, brokerId, options))
  }

  /** @internal Returns null if the broker is not Ottla, or the user lacks DESCRIBE on the cluster. */
  async hidesTopics(brokerId: number | undefined, options: AdminCallOptions): Promise<boolean | null> {
    const tags = await this.#describeExtension(HIDDEN_TOPICS_TAG, brokerId, options)
    const field = tags?.find(({ tag }) => tag === HIDDEN_TOPICS_TAG)
    return field === undefined ? null : field.data[0] !== 0
  }

  async #describeExtension(
    tag: number,
    brokerId: number | undefined,
    options: AdminCallOptions,
  ): Promise<DescribeClusterResponse['unknownTags']> {
    const type = DescribeClusterRequestType
    const body = type.create({ unknownTags: [{ tag, data: Buffer.alloc(0) }] })
    const destination = brokerId === undefined ? anyBroker : broker(brokerId)
    try {
      return (await this.#engine.call(type, body, destination, options)).unknownTags
    } catch (error) {
      if (error instanceof KafkaError && error.code === 'UNSUPPORTED_VERSION') return null
      throw error
    }
  }

  /**
   * Accepts a loss that `logDirectories` reports for a broker, and resolves when a damaged log is back in service with
   * its intact records. Requires ALTER on the cluster. Throws a KafkaError: INVALID_REQUEST with the broker's reason,
   * or UNSUPPORTED_VERSION if the broker is not Ottla. The default timeout is ten minutes.
   */
  async acceptDataLoss(brokerId: number, lossId: string, options: AdminCallOptions = {}): Promise<void> {
    checkOptions('`cluster.acceptDataLoss`', options, CALL_OPTIONS)
    const type = AlterReplicaLogDirsRequestType
    const body = type.create({ unknownTags: [{ tag: ACCEPT_LOSS_TAG, data: Buffer.from(lossId) }] })
    const limits = { timeoutMs: SALVAGE_TIMEOUT_MS, totalTimeoutMs: SALVAGE_TIMEOUT_MS, lane: 'salvage' }
    const { unknownTags } = await this.#engine.call(type, body, broker(brokerId), { ...limits, ...options })
    const failure = unknownTags?.find(({ tag }) => tag === ACCEPT_LOSS_TAG)?.data.toString()
    if (failure === undefined) {
      throw brokerError(
        ErrorCode.UNSUPPORTED_VERSION,
        `cannot accept the data loss: broker ${brokerId} does not track data loss`,
      )
    }
    if (failure !== '') throw brokerError(ErrorCode.INVALID_REQUEST, failure)
  }
}

/** Queries the active controller through the broker `to`. */
export async function describeQuorum(
  engine: Engine,
  to: Destination,
  options: AdminCallOptions & { readonly lane?: string },
): Promise<Quorum> {
  const type = DescribeQuorumRequestType
  const partitions = [{ partitionIndex: 0, unknownTags: null }]
  const body = type.create({ topics: [{ topicName: '__cluster_metadata', partitions, unknownTags: null }] })
  const response = await engine.call(type, body, to, {
    ...options,
    errorOf: (found) => found.errorCode || (found.topics[0]?.partitions[0]?.errorCode ?? ErrorCode.NONE),
  })
  const { leaderId, leaderEpoch, highWatermark, currentVoters, observers } = response.topics[0]!.partitions[0]!
  const replica = (state: (typeof observers)[number], isVoter: boolean): QuorumReplica => ({
    nodeId: state.replicaId,
    directoryId: state.replicaDirectoryId,
    endpoints: (isVoter ? (response.nodes.find(({ nodeId }) => nodeId === state.replicaId)?.listeners ?? []) : []).map(
      ({ name, host, port }) => ({ name, host, port }),
    ),
    endOffset: state.logEndOffset,
    lastFetch: state.lastFetchTimestamp < 0 ? null : state.lastFetchTimestamp,
    lastCaughtUp: state.lastCaughtUpTimestamp < 0 ? null : state.lastCaughtUpTimestamp,
  })
  return {
    leaderId,
    leaderEpoch,
    highWatermark,
    voters: currentVoters.map((voter) => replica(voter, true)),
    observers: observers.map((observer) => replica(observer, false)),
  }
}

function conditionIn(
  tags: readonly UnknownTag[] | null,
): Pick<LogDirectory, 'isSlow' | 'strayBytes' | 'isRetentionSuspended' | 'refusesProducers' | 'formerLosses'> {
  const formerLosses = decodeFormerLosses(tags)
  const strayBytes = decodeOffsetTag(tags, STRAY_BYTES_TAG)
  return {
    ...(decodeDiskSpeed(tags)?.isSlow === true && { isSlow: true }),
    ...(strayBytes !== null && { strayBytes }),
    ...(tags?.some(({ tag }) => tag === RETENTION_SUSPENDED_TAG) === true && { isRetentionSuspended: true }),
    ...(tags?.some(({ tag }) => tag === PRODUCER_LIMIT_TAG) === true && { refusesProducers: true }),
    ...(formerLosses.length > 0 && { formerLosses }),
  }
}

function problemsIn(tags: readonly UnknownTag[] | null): Partial<LogDirectory['replicas'][number]> {
  const textOf = (wanted: number): string | undefined => tags?.find(({ tag }) => tag === wanted)?.data.toString()
  const condition = decodeReplicaCondition(tags)
  const damage = textOf(DAMAGE_TAG)
  const tieringProblem = textOf(TIERING_PROBLEM_TAG)
  const dataLosses = decodeDataLosses(tags)
  return {
    ...(condition !== null && condition !== 'healthy' && { condition }),
    ...(dataLosses.length > 0 && { dataLosses }),
    ...(damage !== undefined && { damage }),
    ...(tieringProblem !== undefined && { tieringProblem }),
  }
}
