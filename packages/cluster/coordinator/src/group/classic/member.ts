import type { JoinGroupResponse, SyncGroupResponse } from '@ottla/protocol'

/** A protocol that a member supports, with the metadata for the leader. The bytes are kept unchanged. */
export interface MemberProtocol {
  readonly name: string
  readonly metadata: Buffer
}

export type JoinReply = (response: JoinGroupResponse) => void
export type SyncReply = (response: SyncGroupResponse) => void

export const EMPTY_BYTES: Buffer = Buffer.alloc(0)

/** The in-memory state of a classic group member. Its durable fields are stored in the group metadata record. */
export class ClassicMember {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly clientId: string
  /** With the leading slash, `/1.2.3.4`. */
  readonly clientHost: string
  readonly protocolType: string
  rebalanceTimeoutMs: number
  sessionTimeoutMs: number
  /** In the member's order of preference. */
  protocols: readonly MemberProtocol[]
  /** The assignment of the current generation. Empty until the leader's assignment is committed. */
  assignment: Buffer
  /** True until the member's first generation. A new member can expire even while its JoinGroup is pending. */
  isNew = false
  /** Completes the pending JoinGroup. Only `ClassicGroup` may set this, because it counts pending joins. */
  awaitingJoin: JoinReply | null = null
  /** Completes the pending SyncGroup. */
  awaitingSync: SyncReply | null = null

  constructor(init: MemberInit) {
    this.memberId = init.memberId
    this.groupInstanceId = init.groupInstanceId
    this.clientId = init.clientId
    this.clientHost = init.clientHost
    this.protocolType = init.protocolType
    this.rebalanceTimeoutMs = init.rebalanceTimeoutMs
    this.sessionTimeoutMs = init.sessionTimeoutMs
    this.protocols = init.protocols
    this.assignment = init.assignment
  }

  get isStatic(): boolean {
    return this.groupInstanceId !== null
  }

  /** The metadata for the protocol. null if the member does not support it. */
  metadataOf(protocolName: string | null): Buffer | null {
    return this.protocols.find((protocol) => protocol.name === protocolName)?.metadata ?? null
  }

  /** True if the protocols, their order and their metadata are the same. */
  matchesProtocols(protocols: readonly MemberProtocol[]): boolean {
    if (protocols.length !== this.protocols.length) return false
    return protocols.every((protocol, i) => {
      const own = this.protocols[i]!
      return own.name === protocol.name && own.metadata.equals(protocol.metadata)
    })
  }

  /** The first of the member's protocols that is in `candidates`. */
  vote(candidates: ReadonlySet<string>): string | null {
    return this.protocols.find((protocol) => candidates.has(protocol.name))?.name ?? null
  }

  /**
   * A member with a waiting request is alive, although it sends no heartbeats. But a member that has never been in a
   * generation may expire: its client may have given up and joined again with another id.
   */
  get hasSatisfiedHeartbeat(): boolean {
    return !this.isNew && (this.awaitingJoin !== null || this.awaitingSync !== null)
  }
}

export interface MemberInit {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly protocolType: string
  readonly rebalanceTimeoutMs: number
  readonly sessionTimeoutMs: number
  readonly protocols: readonly MemberProtocol[]
  readonly assignment: Buffer
}
