/** Manages a worker's group membership, so that each connector and task runs on exactly one worker. */

import { maxOf } from '@ottla/base/arrays'
import { KafkaError } from '@ottla/client'
import type { RebalanceHandler } from '@ottla/client/internal'
import { type PeerAuthenticator, PeerGroup, type ServiceContext } from '@ottla/service-kit'
import { JAVA_PLUGINS_GUIDE } from '../config/plugin.ts'
import { assignWork } from './assignor.ts'
import {
  decodeAssignment,
  decodeState,
  encodeAssignment,
  encodeState,
  PROTOCOL,
  type WorkerState,
  type WorkUnit,
} from './messages.ts'

export interface WorkerGroupOptions extends ServiceContext {
  readonly groupId: string
  /** The group evicts a worker after `sessionTimeoutMs` without a heartbeat. */
  readonly times: {
    readonly sessionTimeoutMs: number
    readonly heartbeatIntervalMs: number
    readonly rebalanceTimeoutMs: number
  }
  /** Authenticates group members. If null, all members are trusted. */
  readonly peerAuthenticator: PeerAuthenticator | null
  /** The REST API of this worker. */
  readonly url: string
  /** All connectors and tasks, from the newest configurations. */
  readonly allUnits: () => Promise<readonly WorkUnit[]>
  readonly configOffset: () => number
  /** Applies an assignment. Resolves when all units outside it have stopped. */
  readonly run: (units: readonly WorkUnit[]) => Promise<void>
  readonly failed: (error: Error) => void
}

type JoinGroupResponse = Parameters<RebalanceHandler['assign']>[0]

export class WorkerGroup implements RebalanceHandler {
  readonly protocolType: string = 'connect'
  readonly #options: WorkerGroupOptions
  readonly #group: PeerGroup
  #units: readonly WorkUnit[] = []
  /** Set while members of another kind occupy the group. */
  #conflict: string | null = null

  constructor(options: WorkerGroupOptions) {
    this.#options = options
    const member = {
      groupId: options.groupId,
      groupInstanceId: null,
      clientRack: '',
      lane: `connect ${options.groupId}`,
    }
    this.#group = new PeerGroup(options, { ...member, ...options.times }, this, options.peerAuthenticator)
  }

  /** Why this worker has no assignment. null if it has one. */
  get problem(): string | null {
    return this.#conflict ?? this.#group.problem
  }

  start(): void {
    this.#group.start()
  }

  /** Call when the set of connectors or tasks has changed. */
  changed(): void {
    this.#group.rejoin()
  }

  async leave(): Promise<void> {
    await this.#group.leave()
  }

  async prepare(): Promise<void> {}

  protocols(): ReturnType<RebalanceHandler['protocols']> {
    const state = { url: this.#options.url, configOffset: this.#options.configOffset(), units: this.#units }
    return [{ name: PROTOCOL, metadata: encodeState(state), unknownTags: null }]
  }

  async assign({ leader, members }: JoinGroupResponse): ReturnType<RebalanceHandler['assign']> {
    const states = new Map(members.flatMap(({ memberId, metadata }) => decodeMemberState(memberId, metadata as Buffer)))
    if (!states.has(leader)) throw new Error('cannot assign tasks: another client used the member id of this worker')
    const all = await this.#options.allUnits()
    const changes = assignWork(all, new Map([...states].map(([member, { units }]) => [member, units])))
    const configOffset = maxOf(Array.from(states.values(), (state) => state.configOffset))
    const common = { leader, leaderUrl: states.get(leader)!.url, configOffset }
    return Array.from(changes, ([memberId, change]) => ({
      memberId,
      assignment: encodeAssignment({ ...common, ...change }),
      unknownTags: null,
    }))
  }

  /** Revoked units are reassigned in a follow-up rebalance. */
  async take(assignment: Buffer): Promise<boolean> {
    this.#conflict = null
    const { assigned, revoked } = decodeAssignment(assignment)
    const isRevoked = (unit: WorkUnit): boolean =>
      revoked.some(({ connector, task }) => connector === unit.connector && task === unit.task)
    this.#units = [...this.#units.filter((unit) => !isRevoked(unit)), ...assigned]
    await this.#options.run(this.#units)
    return revoked.length > 0
  }

  async release(): Promise<void> {
    this.#units = []
    await this.#options.run([])
  }

  lost(): Promise<void> {
    return this.release()
  }

  failed(error: Error): void {
    if (!(error instanceof KafkaError && error.code === 'INCONSISTENT_GROUP_PROTOCOL')) {
      this.#conflict = null
      this.#options.failed(error)
    } else if (this.#conflict === null) {
      this.#conflict =
        `group ${this.#options.groupId} is in use by Apache Kafka workers or other clients. ` +
        `Stop them, or give this worker its own group.id and storage topics: see ${JAVA_PLUGINS_GUIDE}`
      this.#options.failed(new Error(this.#conflict))
    }
  }
}

/** Empty for malformed metadata, so that one bad member cannot block the group. */
function decodeMemberState(memberId: string, metadata: Buffer): [string, WorkerState][] {
  try {
    return [[memberId, decodeState(metadata)]]
  } catch {
    return []
  }
}
