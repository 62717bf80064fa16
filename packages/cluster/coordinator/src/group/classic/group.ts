/**
 * A classic group in memory: its members, its leader, and its waiting requests. All of this is lost when the
 * coordinator moves. Only the group's metadata record is kept. It is written when a generation gets its assignment and
 * when the group becomes empty.
 *
 *   Empty ──join──▶ PreparingRebalance ──`nextGeneration`──▶ CompletingRebalance ──leader's sync committed──▶ Stable
 *     ▲                 │        ▲                                  │                                           │
 *     └─ no member left ┘        └──────── a member joins, leaves, expires, or forces a new round ──────────────┘
 *
 * | state | valid data |
 * | --- | --- |
 * | Empty | no members; generation and protocol type are those of the last generation |
 * | PreparingRebalance | some members may not have rejoined yet; generation and assignments are the previous ones |
 * | CompletingRebalance | members, leader, protocol and generation are final; assignments are the previous ones or empty |
 * | Stable | everything, including assignments; the record of the generation is committed |
 */
import { assert } from '@ottla/base'
import {
  createJoinGroupResponse,
  createJoinGroupResponseMember,
  createSyncGroupResponse,
  ErrorCode,
  type JoinGroupResponse,
  type SyncGroupResponse,
} from '@ottla/protocol'
import { ClassicMember, EMPTY_BYTES, type JoinReply, type MemberProtocol } from './member.ts'
import { selectProtocol } from './protocol-vote.ts'
import { CONSUMER_PROTOCOL_TYPE, subscribedTopics } from './subscription.ts'

export type ClassicState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable'

const VALID_PREVIOUS_STATES: Record<ClassicState, readonly ClassicState[]> = {
  Empty: ['PreparingRebalance'],
  PreparingRebalance: ['Empty', 'CompletingRebalance', 'Stable'],
  CompletingRebalance: ['PreparingRebalance'],
  Stable: ['CompletingRebalance'],
}

export interface ClassicGroupInit {
  readonly groupId: string
  readonly generation: number
  /** null until the first member sets it. */
  readonly protocolType: string | null
  readonly protocolName: string | null
  readonly leaderId: string | null
  /** Wall clock time in ms. -1 if the record has an old version without it. */
  readonly stateTimestamp: number
  readonly members: readonly ClassicMember[]
}

export class ClassicGroup {
  readonly groupId: string
  /** Never decreases. */
  generation: number
  /** The generation whose assignment is being committed. -1 if there is none. */
  storingGeneration = -1
  protocolType: string | null
  /** The protocol of the current generation. null if there is none. */
  protocolName: string | null
  leaderId: string | null
  /** The wall clock time of the last state transition. Offset retention of an Empty group counts from here. */
  stateTimestamp: number
  /** Only used in the first rebalance of an Empty group: true if a member joined since the last check of the delay. */
  newMemberAdded = false
  /** Member ids that were returned with MEMBER_ID_REQUIRED and not used yet. A rebalance waits for them. */
  readonly pendingJoin: Set<string> = new Set()
  /** Members that got their generation but have not sent a SyncGroup yet. */
  readonly pendingSync: Set<string> = new Set()

  #state: ClassicState
  #previousState: ClassicState | null = null
  #subscribedTopics: ReadonlySet<string> | null = null
  #awaitingJoinCount = 0
  readonly #members = new Map<string, ClassicMember>()
  /** The number of members that support each protocol. A protocol that a member lists twice counts once. */
  readonly #protocolSupportCounts = new Map<string, number>()
  /** Member ids by group instance id. */
  readonly #staticMembers = new Map<string, string>()

  constructor(init: ClassicGroupInit) {
    this.groupId = init.groupId
    this.generation = init.generation
    this.protocolType = init.protocolType
    this.protocolName = init.protocolName
    this.leaderId = init.leaderId
    this.stateTimestamp = init.stateTimestamp
    this.#state = init.members.length === 0 ? 'Empty' : 'Stable'
    for (const member of init.members) this.add(member, null)
    this.#subscribedTopics = this.#computeSubscribedTopics()
  }

  get state(): ClassicState {
    return this.#state
  }

  /** null until the first change of the state. */
  get previousState(): ClassicState | null {
    return this.#previousState
  }

  get size(): number {
    return this.#members.size
  }

  get awaitingJoinCount(): number {
    return this.#awaitingJoinCount
  }

  get members(): MapIterator<ClassicMember> {
    return this.#members.values()
  }

  member(memberId: string): ClassicMember | undefined {
    return this.#members.get(memberId)
  }

  staticMemberId(instanceId: string): string | undefined {
    return this.#staticMembers.get(instanceId)
  }

  isLeader(memberId: string): boolean {
    return this.leaderId === memberId
  }

  get usesConsumerProtocol(): boolean {
    return this.protocolType === CONSUMER_PROTOCOL_TYPE
  }

  get canRebalance(): boolean {
    return VALID_PREVIOUS_STATES.PreparingRebalance.includes(this.#state)
  }

  /** The largest rebalance timeout of all members. A rebalance takes at most this long. */
  get rebalanceTimeoutMs(): number {
    let max = 0
    for (const member of this.members) max = Math.max(max, member.rebalanceTimeoutMs)
    return max
  }

  /** True if all known members, including pending member ids, wait for the next generation. */
  get hasAllJoined(): boolean {
    return this.#awaitingJoinCount === this.size && this.pendingJoin.size === 0
  }

  /** True if a consumer may be subscribed to the topic. Unreadable subscriptions count as subscribed to everything. */
  isSubscribedTo(topic: string): boolean {
    return this.#subscribedTopics === null ? this.usesConsumerProtocol : this.#subscribedTopics.has(topic)
  }

  /** True if all subscriptions can be read. */
  get knowsSubscriptions(): boolean {
    return this.#subscribedTopics !== null
  }

  transitionTo(state: ClassicState, now: number): void {
    assert(VALID_PREVIOUS_STATES[state].includes(this.#state), 'a classic group cannot make this change of state')
    this.#previousState = this.#state
    this.#state = state
    this.stateTimestamp = now
  }

  /**
   * True if a member with these protocols may join. It needs the group's protocol type, and a protocol that all members
   * support. An Empty group accepts any type.
   */
  supportsProtocols(protocolType: string, protocols: readonly MemberProtocol[]): boolean {
    if (this.#state === 'Empty') return protocolType !== '' && protocols.length > 0
    if (this.protocolType !== protocolType) return false
    return protocols.some((protocol) => (this.#protocolSupportCounts.get(protocol.name) ?? 0) === this.size)
  }

  add(member: ClassicMember, reply: JoinReply | null): void {
    assert(!this.#members.has(member.memberId), 'a member is added once')
    if (member.groupInstanceId !== null) this.#staticMembers.set(member.groupInstanceId, member.memberId)
    if (this.size === 0) this.protocolType = member.protocolType
    this.leaderId ??= member.memberId
    this.#members.set(member.memberId, member)
    this.#countProtocols(member, 1)
    this.#setAwaitingJoin(member, reply)
    this.pendingJoin.delete(member.memberId)
  }

  /** Removes a member or a pending member id, if known. Complete its pending requests first. */
  remove(memberId: string): void {
    const member = this.#members.get(memberId)
    if (member !== undefined) {
      this.#members.delete(memberId)
      this.#countProtocols(member, -1)
      if (member.awaitingJoin !== null) this.#awaitingJoinCount--
      if (member.groupInstanceId !== null && this.#staticMembers.get(member.groupInstanceId) === memberId) {
        this.#staticMembers.delete(member.groupInstanceId)
      }
    }
    if (this.isLeader(memberId)) this.leaderId = this.#members.keys().next().value ?? null
    this.pendingJoin.delete(memberId)
    this.pendingSync.delete(memberId)
  }

  update(
    member: ClassicMember,
    protocols: readonly MemberProtocol[],
    rebalanceTimeoutMs: number,
    sessionTimeoutMs: number,
    reply: JoinReply | null,
  ): void {
    this.#countProtocols(member, -1)
    member.protocols = protocols
    this.#countProtocols(member, 1)
    member.rebalanceTimeoutMs = rebalanceTimeoutMs
    member.sessionTimeoutMs = sessionTimeoutMs
    // A second JoinGroup supersedes the first, which must be completed so that it does not stay pending forever.
    if (reply !== null) this.respondToJoin(member, joinError(ErrorCode.REBALANCE_IN_PROGRESS, member.memberId))
    this.#setAwaitingJoin(member, reply)
  }

  /** Assigns a static member its new id. Pending requests under the old id fail with FENCED_INSTANCE_ID. */
  replaceStatic(instanceId: string, oldMemberId: string, newMemberId: string): ClassicMember {
    const old = this.#members.get(oldMemberId)
    assert(old !== undefined, 'a static member that is replaced is known')
    this.respondToJoin(old, { ...joinError(ErrorCode.FENCED_INSTANCE_ID, oldMemberId), protocolName: null })
    this.respondToSync(old, syncError(ErrorCode.FENCED_INSTANCE_ID))
    this.#members.delete(oldMemberId)
    const member = new ClassicMember({ ...memberInit(old), memberId: newMemberId })
    this.#members.set(newMemberId, member)
    if (this.pendingSync.delete(oldMemberId)) this.pendingSync.add(newMemberId)
    if (this.isLeader(oldMemberId)) this.leaderId = newMemberId
    this.#staticMembers.set(instanceId, newMemberId)
    return member
  }

  /** Returns false if no member has rejoined. */
  electLeader(): boolean {
    if (this.leaderId === null) return false
    const leader = this.#members.get(this.leaderId)
    if (leader?.awaitingJoin != null) return true
    for (const member of this.members) {
      if (member.awaitingJoin !== null) {
        this.leaderId = member.memberId
        return true
      }
    }
    return false
  }

  /** The protocol for the next generation. null if there is none. */
  selectProtocol(): string | null {
    return selectProtocol([...this.members])
  }

  nextGeneration(now: number): void {
    this.generation++
    this.protocolName = this.size === 0 ? null : this.selectProtocol()
    this.#subscribedTopics = this.#computeSubscribedTopics()
    this.transitionTo(this.size === 0 ? 'Empty' : 'CompletingRebalance', now)
    this.pendingSync.clear()
  }

  /** The error code for a request from this member, or NONE. */
  validateMember(memberId: string, instanceId: string | null): number {
    if (instanceId !== null) {
      const current = this.#staticMembers.get(instanceId)
      if (current === undefined) return ErrorCode.UNKNOWN_MEMBER_ID
      if (current !== memberId) return ErrorCode.FENCED_INSTANCE_ID
    }
    return this.#members.has(memberId) ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID
  }

  /** Completes the member's pending JoinGroup. Returns false if there is none. */
  respondToJoin(member: ClassicMember, response: JoinGroupResponse): boolean {
    const reply = member.awaitingJoin
    if (reply === null) return false
    member.awaitingJoin = null
    this.#awaitingJoinCount--
    reply(response)
    return true
  }

  /** Completes the member's pending SyncGroup. Returns false if there is none. */
  respondToSync(member: ClassicMember, response: SyncGroupResponse): boolean {
    const reply = member.awaitingSync
    if (reply === null) return false
    member.awaitingSync = null
    reply(response)
    return true
  }

  /** The JoinGroup response of the current generation for this member. Only the leader gets the list of members. */
  joinResponseFor(member: ClassicMember): JoinGroupResponse {
    return createJoinGroupResponse({
      errorCode: ErrorCode.NONE,
      generationId: this.generation,
      protocolType: this.protocolType,
      protocolName: this.protocolName,
      leader: this.leaderId ?? '',
      skipAssignment: false,
      memberId: member.memberId,
      members: this.isLeader(member.memberId) ? this.#joinedMembers() : [],
    })
  }

  syncResponseFor(member: ClassicMember): SyncGroupResponse {
    return createSyncGroupResponse({
      errorCode: ErrorCode.NONE,
      protocolType: this.protocolType,
      protocolName: this.protocolName,
      assignment: member.assignment,
    })
  }

  #joinedMembers(): JoinGroupResponse['members'] {
    return [...this.members].map((member) =>
      createJoinGroupResponseMember({
        memberId: member.memberId,
        groupInstanceId: member.groupInstanceId,
        metadata: member.metadataOf(this.protocolName) ?? EMPTY_BYTES,
      }),
    )
  }

  #countProtocols(member: ClassicMember, by: 1 | -1): void {
    for (const name of new Set(member.protocols.map((protocol) => protocol.name))) {
      const count = (this.#protocolSupportCounts.get(name) ?? 0) + by
      if (count === 0) this.#protocolSupportCounts.delete(name)
      else this.#protocolSupportCounts.set(name, count)
    }
  }

  #setAwaitingJoin(member: ClassicMember, reply: JoinReply | null): void {
    if (member.awaitingJoin === null && reply !== null) this.#awaitingJoinCount++
    if (member.awaitingJoin !== null && reply === null) this.#awaitingJoinCount--
    member.awaitingJoin = reply
  }

  #computeSubscribedTopics(): ReadonlySet<string> | null {
    if (!this.usesConsumerProtocol) return null
    const topics = new Set<string>()
    for (const member of this.members) {
      const metadata = member.metadataOf(this.protocolName)
      const subscribed = metadata === null ? null : subscribedTopics(metadata)
      if (subscribed === null) return null
      for (const topic of subscribed) topics.add(topic)
    }
    return topics
  }
}

/** The response for a failed JoinGroup, without generation, protocol and leader. */
export function joinError(errorCode: number, memberId: string): JoinGroupResponse {
  return createJoinGroupResponse({ errorCode, memberId })
}

export function syncError(errorCode: number): SyncGroupResponse {
  return createSyncGroupResponse({ errorCode, assignment: EMPTY_BYTES })
}

function memberInit(member: ClassicMember): ConstructorParameters<typeof ClassicMember>[0] {
  return {
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    protocolType: member.protocolType,
    rebalanceTimeoutMs: member.rebalanceTimeoutMs,
    sessionTimeoutMs: member.sessionTimeoutMs,
    protocols: member.protocols,
    assignment: member.assignment,
  }
}
