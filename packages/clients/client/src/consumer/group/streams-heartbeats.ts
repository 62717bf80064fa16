import {
  ErrorCode,
  StreamsGroupDescribeRequestType,
  type StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatRequestType,
} from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import { groupCoordinator } from '../../engine/destination.ts'
import type { Engine } from '../../engine/engine.ts'
import { KafkaError } from '../../errors.ts'
import {
  type HeartbeatResult,
  type HeartbeatState,
  type Heartbeats,
  memberFields,
  type SendToCoordinator,
} from './heartbeats.ts'
import { byTopic } from './member-protocol.ts'
import type { ConsumerGroupMetadata, MembershipOptions } from './membership.ts'

const requestType = StreamsGroupHeartbeatRequestType

export type StreamsSubtopology = NonNullable<StreamsGroupHeartbeatRequest['topology']>['subtopologies'][number]
type Tasks = NonNullable<StreamsGroupHeartbeatRequest['activeTasks']>

/** The parameters of a streams group member (KIP-1071), supplied by `ottla/streams`. */
export interface StreamsGroupOptions {
  readonly subtopologies: readonly StreamsSubtopology[]
  /** Members of the same process are not assigned standbys of each other's tasks. */
  readonly processId: string
  /** Where the other members can send queries. */
  readonly userEndpoint: { readonly host: string; readonly port: number } | null
  /** Called while the partition counts of the topics do not match `subtopologies`. The group then assigns no tasks. */
  readonly onIncorrectlyPartitioned: (reason: string) => void
  /** Called whenever this member's standby tasks change. */
  readonly onStandbyTasks: (tasks: readonly { readonly subtopologyId: string; readonly partition: number }[]) => void
}

export async function servesStreamsProtocol(engine: Engine, groupId: string): Promise<boolean> {
  return (await engine.connect(groupCoordinator(groupId))).versionFor(requestType) !== null
}

/** Statuses that permanently prevent an assignment: stale topology, and shutdown. */
const FATAL_STATUSES: ReadonlySet<number> = new Set([0, 4])
const INCORRECTLY_PARTITIONED_STATUS = 2
/** The heartbeat interval while the group is not ready or a new member has no tasks. */
const FAST_HEARTBEAT_MS = 200
const MAX_FAST_HEARTBEATS = 25

/**
 * The messages of KIP-1071. The broker assigns tasks. A task reads the same partition of all topics of a sub-topology.
 */
export class StreamsHeartbeats implements Heartbeats {
  readonly name: string = 'StreamsGroupHeartbeat'
  readonly #engine: Engine
  readonly #options: MembershipOptions
  readonly #group: StreamsGroupOptions
  /** The input topics of each sub-topology. */
  readonly #topics: ReadonlyMap<string, readonly string[]>
  #standby: Tasks = []
  #warmup: Tasks = []
  #endpointEpoch = 0
  #sentTasks: string | null = null
  #heartbeatsWithoutTasks = 0
  /** The broker sends each assignment only once, so it may be in a response that was lost. */
  #mayHaveMissedAssignment = false

  constructor(engine: Engine, options: MembershipOptions, group: StreamsGroupOptions) {
    this.#engine = engine
    this.#options = options
    this.#group = group
    this.#topics = new Map(
      group.subtopologies.map((subtopology) => [
        subtopology.subtopologyId,
        [...subtopology.sourceTopics, ...subtopology.repartitionSourceTopics.map(({ name }) => name)],
      ]),
    )
  }

  async send({ identity, owned }: HeartbeatState, sendRequest: SendToCoordinator): Promise<HeartbeatResult> {
    const isJoining = identity.generationId === 0
    if (isJoining) this.#setStandbyTasks([], [])
    const tasks = { activeTasks: this.#tasksOf(owned), standbyTasks: this.#standby, warmupTasks: this.#warmup }
    const text = JSON.stringify(tasks)
    const request = requestType.create({
      ...memberFields(identity),
      endpointInformationEpoch: this.#endpointEpoch,
      ...((isJoining || text !== this.#sentTasks) && tasks),
      ...(isJoining && this.#joinFields()),
    })
    const response = await sendRequest(requestType, request)
    if (response.errorCode !== ErrorCode.NONE) return { ...response, target: null }
    this.#sentTasks = text
    this.#endpointEpoch = response.endpointInformationEpoch
    const fatal = response.status?.find(({ statusCode }) => FATAL_STATUSES.has(statusCode))
    if (fatal !== undefined) {
      throw new KafkaError('INVALID_ARGUMENT', `group "${identity.groupId}" cannot assign tasks: ${fatal.statusDetail}`)
    }
    const mismatch = response.status?.find(({ statusCode }) => statusCode === INCORRECTLY_PARTITIONED_STATUS)
    if (mismatch !== undefined) this.#group.onIncorrectlyPartitioned(mismatch.statusDetail)
    const assigned =
      response.activeTasks === null && this.#mayHaveMissedAssignment
        ? await describeAssignment(identity, sendRequest)
        : response
    const { activeTasks, standbyTasks, warmupTasks } = assigned
    if (activeTasks !== null) this.#mayHaveMissedAssignment = false
    if (activeTasks !== null) this.#setStandbyTasks(standbyTasks ?? [], warmupTasks ?? [])
    const isWaiting = owned.length === 0 && this.#heartbeatsWithoutTasks++ < MAX_FAST_HEARTBEATS
    // After a change, the broker waits for this member to report its standby tasks.
    const heartbeatIntervalMs = Math.min(
      response.heartbeatIntervalMs,
      isWaiting || activeTasks !== null ? FAST_HEARTBEAT_MS : Infinity,
    )
    return { ...response, heartbeatIntervalMs, target: activeTasks && (await this.#partitionsOf(activeTasks)) }
  }

  reset(): void {
    this.#sentTasks = null
    this.#mayHaveMissedAssignment = true
  }

  leave(identity: ConsumerGroupMetadata, sendRequest: SendToCoordinator): Promise<unknown> {
    return sendRequest(requestType, requestType.create(memberFields(identity)))
  }

  #joinFields(): Partial<StreamsGroupHeartbeatRequest> {
    const { rebalanceTimeoutMs, clientRack } = this.#options
    const { subtopologies, processId, userEndpoint } = this.#group
    return {
      rebalanceTimeoutMs,
      rackId: clientRack === '' ? null : clientRack,
      topology: { epoch: 0, subtopologies: [...subtopologies], unknownTags: null },
      processId,
      userEndpoint: userEndpoint && { ...userEndpoint, unknownTags: null },
      clientTags: [],
    }
  }

  #setStandbyTasks(standby: Tasks, warmup: Tasks): void {
    this.#standby = standby
    this.#warmup = warmup
    const all = [...standby, ...warmup]
    this.#group.onStandbyTasks(
      all.flatMap(({ subtopologyId, partitions }) => partitions.map((partition) => ({ subtopologyId, partition }))),
    )
  }

  #tasksOf(owned: readonly TopicPartition[]): Tasks {
    const byName = byTopic(owned)
    return Array.from(this.#topics).flatMap(([subtopologyId, topics]) => {
      const numbers = new Set(byName.flatMap(({ topic, partitions }) => (topics.includes(topic) ? partitions : [])))
      return numbers.size === 0
        ? []
        : { subtopologyId, partitions: [...numbers].sort((a, b) => a - b), unknownTags: null }
    })
  }

  async #partitionsOf(tasks: Tasks): Promise<TopicPartition[]> {
    const countOf = (topic: string): number => this.#engine.metadata.topic(topic)?.partitions.length ?? 0
    const candidates = tasks.flatMap(({ subtopologyId, partitions }) =>
      (this.#topics.get(subtopologyId) ?? []).flatMap((topic) => partitions.map((partition) => ({ topic, partition }))),
    )
    // A topic may have fewer partitions than the task's other topics, or the metadata may be stale.
    const unknownPartitions = candidates.filter(({ topic, partition }) => partition >= countOf(topic))
    if (unknownPartitions.length > 0) {
      await this.#engine.refresh([...new Set(unknownPartitions.map(({ topic }) => topic))])
    }
    return candidates.filter(({ topic, partition }) => partition < countOf(topic))
  }
}

/**
 * Reads the assignment of a member from the description of its group. All lists are null if that is not possible now.
 */
async function describeAssignment(
  { groupId, memberId }: ConsumerGroupMetadata,
  sendRequest: SendToCoordinator,
): Promise<Record<'activeTasks' | 'standbyTasks' | 'warmupTasks', Tasks | null>> {
  const describe = StreamsGroupDescribeRequestType
  const { groups } = await sendRequest(describe, describe.create({ groupIds: [groupId] }))
  const member = groups[0]?.members.find((candidate) => candidate.memberId === memberId)
  return member?.assignment ?? { activeTasks: null, standbyTasks: null, warmupTasks: null }
}
