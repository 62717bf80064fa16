/**
 * A member of a group in the classic protocol, one request at a time. It joins, syncs, assigns partitions if it is the
 * leader, sends heartbeats, and commits offsets for its partitions. It may vanish without leaving, and its old process
 * may send another request later.
 */
import {
  createHeartbeatRequest,
  createJoinGroupRequest,
  createJoinGroupRequestProtocol,
  createLeaveGroupRequest,
  createLeaveGroupRequestMemberIdentity,
  createSyncGroupRequest,
  createSyncGroupRequestAssignment,
  ErrorCode,
  errorInfo,
  HeartbeatRequestType,
  HeartbeatResponseType,
  JoinGroupRequestType,
  type JoinGroupResponse,
  JoinGroupResponseType,
  LeaveGroupRequestType,
  LeaveGroupResponseType,
  type MessageType,
  SyncGroupRequestType,
  SyncGroupResponseType,
} from '@ottla/protocol'
import type { HeartbeatOp, JoinOp, LeaveOp, MemberRef, SyncOp } from '../group-ops.ts'
import { type History, keyOf, type Op, type PartitionRef } from '../history.ts'
import { assign, decodeAssignment, encodeAssignment, encodeSubscription } from './assignment.ts'
import { type Client, networkErrorName } from './client.ts'
import { OffsetsClient } from './offsets.ts'

export interface MemberSettings {
  readonly group: string
  /** Only set for static members. */
  readonly instanceId: string | null
  readonly topics: readonly string[]
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
}

/** The partitions that a leader distributes. */
export type AssignablePartitions = () => readonly PartitionRef[]

const FIRST_VERSION_WITH_INSTANCE_ID = { join: 5, sync: 3, heartbeat: 3, leave: 3 }
/** Older versions have one timeout for session and rebalance. */
const FIRST_JOIN_WITH_REBALANCE_TIMEOUT = 1
const FIRST_LEAVE_WITH_MEMBERS = 3

/** Errors after which the request certainly has no effect. */
const DEFINITE_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
  ErrorCode.MEMBER_ID_REQUIRED,
  ErrorCode.UNKNOWN_MEMBER_ID,
  ErrorCode.ILLEGAL_GENERATION,
  ErrorCode.FENCED_INSTANCE_ID,
  ErrorCode.REBALANCE_IN_PROGRESS,
  ErrorCode.INCONSISTENT_GROUP_PROTOCOL,
])

const REJOIN_ERRORS: ReadonlySet<string> = new Set([
  'ILLEGAL_GENERATION',
  'REBALANCE_IN_PROGRESS',
  'INCONSISTENT_GROUP_PROTOCOL',
])

interface Identity {
  readonly memberId: string
  readonly generation: number
}

export class Member {
  readonly settings: MemberSettings
  /** The partitions that the member believes to own. Empty while it is in no generation. */
  owned: readonly PartitionRef[] = []
  readonly #client: Client
  readonly #history: History
  readonly #offsets: OffsetsClient
  readonly #assignable: AssignablePartitions
  #state: 'out' | 'joined' | 'in' = 'out'
  #memberId = ''
  #generation = -1
  /** The members to which this leader assigns partitions. null if it is not the leader. */
  #membersToAssign: JoinOp['members'] | null = null
  #zombie: Identity | null = null
  readonly #positions = new Map<string, number>()

  constructor(client: Client, history: History, settings: MemberSettings, assignable: AssignablePartitions) {
    this.#client = client
    this.#history = history
    this.settings = settings
    this.#assignable = assignable
    this.#offsets = new OffsetsClient(client, history)
  }

  /** -1 if it is in no generation. */
  get generation(): number {
    return this.#state === 'in' ? this.#generation : -1
  }

  /** Sends the next request that brings the member into the group or keeps it there. */
  async step(): Promise<void> {
    await this.#client.coordinator(this.settings.group)
    if (this.#state === 'out') await this.#join()
    else if (this.#state === 'joined') await this.#sync()
    else await this.#heartbeat({ memberId: this.#memberId, generation: this.#generation })
  }

  /** Commits offsets for its partitions. Returns false if it has none. */
  async commit(): Promise<boolean> {
    const { group, instanceId } = this.settings
    if (this.#state !== 'in' || this.owned.length === 0) return false
    const at = this.#client.random.pick(this.owned)
    let position = this.#positions.get(keyOf(at))
    if (position === undefined) {
      const { outcome, offset } = await this.#offsets.committed(at, group)
      if (outcome !== 'ok') return true
      position = Math.max(0, offset)
    } else {
      position += 1 + this.#client.random.below(10)
      const member = { generation: this.#generation, memberId: this.#memberId, instanceId }
      const { error } = await this.#offsets.commit(at, group, position, member)
      this.#onError(error)
    }
    this.#positions.set(keyOf(at), position)
    return true
  }

  /** Joins again, like a leader that found new partitions, or a member that changed its subscription. */
  rejoin(): void {
    this.#resetGeneration()
  }

  async leave(): Promise<void> {
    const { group, instanceId } = this.settings
    if (this.#memberId === '') return
    const body: LeaveOp = { kind: 'leave', group, memberId: this.#memberId, instanceId }
    const op = this.#history.begin(this.#client.name, body)
    const identity = createLeaveGroupRequestMemberIdentity({ memberId: this.#memberId, groupInstanceId: instanceId })
    await this.#exchange(op, async () => {
      const types = { request: LeaveGroupRequestType, response: LeaveGroupResponseType }
      const { response, version } = await this.#call(types, this.#minVersion('leave', 0), (requestVersion) =>
        requestVersion >= FIRST_LEAVE_WITH_MEMBERS
          ? createLeaveGroupRequest({ groupId: group, members: [identity] })
          : createLeaveGroupRequest({ groupId: group, memberId: this.#memberId }),
      )
      const own = version >= FIRST_LEAVE_WITH_MEMBERS ? response.members[0]?.errorCode : undefined
      return response.errorCode === ErrorCode.NONE ? (own ?? ErrorCode.NONE) : response.errorCode
    })
    this.#forgetIdentity()
  }

  /** The process dies and comes back without its member id. */
  crashAndRestart(): void {
    this.#client.close()
    if (this.#state === 'in') this.#zombie = { memberId: this.#memberId, generation: this.#generation }
    this.#forgetIdentity()
  }

  /** Sends a heartbeat with the identity of the crashed process. */
  async sendZombieRequest(): Promise<void> {
    if (this.#zombie !== null) await this.#heartbeat(this.#zombie)
  }

  async #join(): Promise<void> {
    const { group, instanceId, sessionTimeoutMs, rebalanceTimeoutMs, topics } = this.settings
    const op = this.#history.begin<JoinOp>(this.#client.name, {
      kind: 'join',
      group,
      memberId: this.#memberId,
      instanceId,
      sessionTimeoutMs,
      rebalanceTimeoutMs,
      generation: -1,
      assignedId: '',
      leader: '',
      members: [],
    })
    const protocols = [createJoinGroupRequestProtocol({ name: 'range', metadata: encodeSubscription(topics) })]
    const error = await this.#exchange(op, async () => {
      const types = { request: JoinGroupRequestType, response: JoinGroupResponseType }
      const { response } = await this.#call(types, this.#minVersion('join', FIRST_JOIN_WITH_REBALANCE_TIMEOUT), () =>
        createJoinGroupRequest({
          groupId: group,
          sessionTimeoutMs,
          rebalanceTimeoutMs,
          memberId: op.memberId,
          groupInstanceId: instanceId,
          protocolType: 'consumer',
          protocols,
        }),
      )
      op.assignedId = response.memberId
      if (response.errorCode === ErrorCode.NONE) this.#onJoined(op, response)
      return response.errorCode
    })
    if (error === 'MEMBER_ID_REQUIRED') this.#memberId = op.assignedId
  }

  #onJoined(op: Op<JoinOp>, { generationId, memberId, leader, members, skipAssignment }: JoinGroupResponse): void {
    op.generation = generationId
    op.leader = leader
    op.members = members.map((each) => ({ memberId: each.memberId, instanceId: each.groupInstanceId }))
    this.#memberId = memberId
    this.#generation = generationId
    this.#membersToAssign = leader === memberId && !skipAssignment ? op.members : null
    this.#state = 'joined'
  }

  async #sync(): Promise<void> {
    const { group, instanceId } = this.settings
    const sent = this.#membersToAssign === null ? null : assign(this.#membersToAssign, this.#assignable())
    const op = this.#history.begin<SyncOp>(this.#client.name, {
      kind: 'sync',
      group,
      memberId: this.#memberId,
      instanceId,
      generation: this.#generation,
      sent: sent === null ? null : new Map([...sent].map(([id, partitions]) => [id, partitions.map(keyOf)])),
      received: [],
    })
    const assignments = [...(sent ?? [])].map(([memberId, partitions]) =>
      createSyncGroupRequestAssignment({ memberId, assignment: encodeAssignment(partitions) }),
    )
    await this.#exchange(op, async () => {
      const types = { request: SyncGroupRequestType, response: SyncGroupResponseType }
      const { response } = await this.#call(types, this.#minVersion('sync', 0), () =>
        createSyncGroupRequest({
          groupId: group,
          generationId: op.generation,
          memberId: op.memberId,
          groupInstanceId: instanceId,
          protocolType: 'consumer',
          protocolName: 'range',
          assignments,
        }),
      )
      if (response.errorCode !== ErrorCode.NONE) return response.errorCode
      this.owned = decodeAssignment(response.assignment)
      op.received = this.owned.map(keyOf)
      this.#state = 'in'
      this.#positions.clear()
      return response.errorCode
    })
  }

  async #heartbeat({ memberId, generation }: Identity): Promise<void> {
    const { group, instanceId } = this.settings
    const body: HeartbeatOp = { kind: 'heartbeat', group, memberId, instanceId, generation }
    const op = this.#history.begin(this.#client.name, body)
    await this.#exchange(op, async () => {
      const types = { request: HeartbeatRequestType, response: HeartbeatResponseType }
      const { response } = await this.#call(types, this.#minVersion('heartbeat', 0), () =>
        createHeartbeatRequest({ groupId: group, generationId: generation, memberId, groupInstanceId: instanceId }),
      )
      return response.errorCode
    })
  }

  async #call<Q, R>(
    types: { readonly request: MessageType<Q>; readonly response: MessageType<R> },
    minVersion: number,
    body: (version: number) => Q,
  ): Promise<{ readonly response: R; readonly version: number }> {
    return await this.#client.call(types, minVersion, body, await this.#client.coordinator(this.settings.group))
  }

  #minVersion(api: keyof typeof FIRST_VERSION_WITH_INSTANCE_ID, minVersion: number): number {
    return this.settings.instanceId === null ? minVersion : FIRST_VERSION_WITH_INSTANCE_ID[api]
  }

  /** Sends a request once. Returns the name of the error, or null. */
  async #exchange(
    op: Op<MemberRef & (JoinOp | SyncOp | HeartbeatOp | LeaveOp)>,
    send: () => Promise<number>,
  ): Promise<string | null> {
    try {
      const code = await send()
      this.#client.onErrorCode(code)
      if (code === ErrorCode.NONE) this.#history.end(op, 'ok')
      else this.#history.end(op, isRefusal(op.kind, code) ? 'refused' : 'unknown', errorInfo(code).name)
    } catch (error) {
      this.#history.end(op, 'unknown', networkErrorName(error))
    }
    // An error for an old member id does not affect the current one.
    if (op.memberId === this.#memberId || op.memberId === '') this.#onError(op.error)
    else if (op.error === 'UNKNOWN_MEMBER_ID' || op.error === 'FENCED_INSTANCE_ID') this.#zombie = null
    return op.error
  }

  #onError(error: string | null): void {
    if (error === 'UNKNOWN_MEMBER_ID' || error === 'FENCED_INSTANCE_ID') this.#forgetIdentity()
    else if (error !== null && REJOIN_ERRORS.has(error)) this.#resetGeneration()
  }

  #resetGeneration(): void {
    this.#state = 'out'
    this.owned = []
  }

  #forgetIdentity(): void {
    this.#memberId = ''
    this.#resetGeneration()
  }
}

/** A leader's assignment may be stored even if the response reports a rebalance or a stopped coordinator. */
function isRefusal(kind: string, code: number): boolean {
  return DEFINITE_ERRORS.has(code) && !(kind === 'sync' && code === ErrorCode.REBALANCE_IN_PROGRESS)
}
