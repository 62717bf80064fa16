/** Manages a worker's group membership, so that each connector and task runs on exactly one worker. */

import type { Kafka } from '@ottla/client'
import type { RebalanceHandler } from '@ottla/client/internal'
import { type PeerAuthenticator, PeerGroup } from '@ottla/service-kit'
import { divide } from './divide.ts'
import {
  decodeAssignment,
  decodeState,
  encodeAssignment,
  encodeState,
  PROTOCOL,
  type WorkerState,
  type WorkUnit,
} from './messages.ts'

export interface WorkerGroupOptions {
  readonly kafka: Kafka
  readonly groupId: string
  /** The group evicts a worker after `sessionTimeoutMs` without a heartbeat. */
  readonly times: {
    readonly sessionTimeoutMs: number
    readonly heartbeatIntervalMs: number
    readonly rebalanceTimeoutMs: number
  }
  /** null: every member of the group is a peer. */
  readonly proofs: PeerAuthenticator | null
  /** The REST API of this worker. */
  readonly url: string
  /** All connectors and tasks, from the newest configurations. */
  readonly allParts: () => Promise<readonly WorkUnit[]>
  readonly configOffset: () => number
  /** Applies an assignment. Resolves when all units outside it have stopped. */
  readonly run: (parts: readonly WorkUnit[]) => Promise<void>
  readonly failed: (error: Error) => void
}

type JoinGroupResponse = Parameters<RebalanceHandler['assign']>[0]

export class WorkerGroup implements RebalanceHandler {
  readonly protocolType: string = 'connect'
  readonly #options: WorkerGroupOptions
  readonly #rounds: PeerGroup
  #parts: readonly WorkUnit[] = []

  constructor(options: WorkerGroupOptions) {
    this.#options = options
    const member = {
      groupId: options.groupId,
      groupInstanceId: null,
      clientRack: '',
      lane: `connect ${options.groupId}`,
    }
    this.#rounds = new PeerGroup(options.kafka.engine, { ...member, ...options.times }, this, options.proofs)
  }

  /** Why this worker has no assignment. null if it has one. */
  get problem(): string | null {
    return this.#rounds.problem
  }

  start(): void {
    this.#rounds.start()
  }

  /** Call when the set of connectors or tasks has changed. */
  changed(): void {
    this.#rounds.rejoin()
  }

  async leave(): Promise<void> {
    await this.#rounds.leave()
  }

  async prepare(): Promise<void> {}

  protocols(): ReturnType<RebalanceHandler['protocols']> {
    const state = { url: this.#options.url, configOffset: this.#options.configOffset(), parts: this.#parts }
    return [{ name: PROTOCOL, metadata: encodeState(state), unknownTags: null }]
  }

  async assign({ leader, members }: JoinGroupResponse): ReturnType<RebalanceHandler['assign']> {
    const states = new Map(members.flatMap(({ memberId, metadata }) => stateOf(memberId, metadata as Buffer)))
    if (!states.has(leader)) throw new Error('another client has used the member id of this worker')
    const all = await this.#options.allParts()
    const changes = divide(all, new Map([...states].map(([member, { parts }]) => [member, parts])))
    const configOffset = Math.max(...Array.from(states.values(), (state) => state.configOffset))
    const common = { leader, leaderUrl: states.get(leader)!.url, configOffset }
    return Array.from(changes, ([memberId, change]) => ({
      memberId,
      assignment: encodeAssignment({ ...common, ...change }),
      unknownTags: null,
    }))
  }

  /** Revoked units are reassigned in a follow-up rebalance. */
  async take(assignment: Buffer): Promise<boolean> {
    const { assigned, revoked } = decodeAssignment(assignment)
    const isRevoked = (part: WorkUnit): boolean =>
      revoked.some(({ connector, task }) => connector === part.connector && task === part.task)
    this.#parts = [...this.#parts.filter((part) => !isRevoked(part)), ...assigned]
    await this.#options.run(this.#parts)
    return revoked.length > 0
  }

  async release(): Promise<void> {
    this.#parts = []
    await this.#options.run([])
  }

  lost(): Promise<void> {
    return this.release()
  }

  failed(error: Error): void {
    this.#options.failed(error)
  }
}

/** Empty for malformed metadata, so that one bad member cannot block the group. */
function stateOf(memberId: string, metadata: Buffer): [string, WorkerState][] {
  try {
    return [[memberId, decodeState(metadata)]]
  } catch {
    return []
  }
}
