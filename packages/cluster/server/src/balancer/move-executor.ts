import { type Logger, type Meter, TimeSlicer, type Uuid } from '@ottla/base'
import type { Broker } from '@ottla/broker'
import {
  addedReplicas,
  type BrokerReports,
  copiedBytes,
  LagTrend,
  type Move,
  measureMove,
  nameOf,
  type PlannedMove,
} from '@ottla/client/moves'
import { isCordoned } from '@ottla/controller'
import { isReassigning, type MetadataImage, type PartitionRegistration } from '@ottla/metadata'
import { type BalancerMove, type BalancerStatus, balancerMoveKey, parseBalancerMoveKey } from '@ottla/protocol'
import { type ConditionalChange, electPreferredLeaders, reassign } from './controller-link.ts'
import { placedPartitionOf } from './load-monitor.ts'

const MAX_RUNNING_MOVES = 100
const MAX_COPIES_PER_BROKER = 20
/** A new replica must also copy incoming writes. They may take this share of the throttle, so that it catches up. */
const MAX_WRITE_SHARE = 0.5
/** A move is stalled if its lag has not shrunk for this many checks. */
export const STALL_CHECKS = 5
const MAX_LISTED_MOVES = 100
const URGENT_REASONS = ['dead-broker', 'failed-disk', 'disk']

interface OwnMove extends Move {
  readonly topicId: Uuid
  readonly reason: string
}

interface RunningMove {
  readonly move: OwnMove
  readonly trend: LagTrend
  lagBytes: number
}

/**
 * Starts the moves of a plan a few at a time, and follows them. The metadata log says which moves are running, so a
 * successor continues them. Only the moves that have not started are lost, and planned again.
 */
export class MoveExecutor {
  readonly #broker: Broker
  readonly #logger: Logger
  readonly #completed: Meter
  readonly #planned = new Set<OwnMove>()
  #plannedBytes = 0
  /** By `balancerMoveKey`. */
  readonly #running = new Map<string, RunningMove>()

  constructor(broker: Broker, logger: Logger) {
    this.#broker = broker
    this.#logger = logger
    this.#completed = broker.metrics.meter({ group: 'ottla', type: 'balancer', name: 'completed_moves' })
  }

  get hasPlan(): boolean {
    return this.#planned.size > 0
  }

  /** Stalled moves do not count, so that they cannot hold up everything else. */
  get hasActiveMoves(): boolean {
    return this.#running.size > this.stalled.length
  }

  get stalled(): Move[] {
    return [...this.#running.values()].filter(isStalled).map(({ move }) => move)
  }

  progress(): Pick<BalancerStatus, 'runningMoves' | 'plannedMoves' | 'remainingBytes' | 'moves'> {
    const running = [...this.#running.values()]
    const moves = running.map((entry) => describe(entry.move, isStalled(entry) ? 'stalled' : 'running', entry.lagBytes))
    for (const move of this.#planned) {
      if (moves.length >= MAX_LISTED_MOVES) break
      moves.push(describe(move, 'planned', copiedBytes(move)))
    }
    const remainingBytes = running.reduce((sum, { lagBytes }) => sum + lagBytes, this.#plannedBytes)
    return { runningMoves: running.length, plannedMoves: this.#planned.size, remainingBytes, moves }
  }

  /** Replaces the plan. `image` is the metadata from which the moves were planned. */
  async setPlan(moves: readonly PlannedMove[], image: MetadataImage): Promise<void> {
    this.discardPlan()
    await TimeSlicer.of(this.#broker.clock).forEach(moves, (move) => {
      this.#planned.add({ ...move, reason: reasonOf(move), topicId: image.topics.topic(move.topic)!.id })
      this.#plannedBytes += copiedBytes(move)
    })
  }

  discardPlan(): void {
    this.#planned.clear()
    this.#plannedBytes = 0
  }

  /** Adopts the moves of a predecessor, and elects the new leaders of completed moves. */
  async follow(): Promise<void> {
    const { newest, balancerConfig } = this.#broker.metadata
    for (const key of balancerConfig.moves) {
      const { topicId, partition } = parseBalancerMoveKey(key)
      const current = this.#registrationOf({ topicId, partition })
      if (this.#running.has(key) || current === undefined || !isReassigning(current)) continue
      const placed = placedPartitionOf(newest.topics.topicById(topicId)!.name, partition, current)
      this.#track({ ...placed, topicId, target: placed.movingTo!, reason: 'resumed' })
    }
    const completed: Move[] = []
    for (const [key, { move }] of this.#running) {
      const current = this.#registrationOf(move)
      if (current !== undefined && isReassigning(current) && balancerConfig.moves.has(key)) continue
      this.#running.delete(key)
      if (current?.replicas.join() === move.target.join()) completed.push(move)
    }
    this.#completed.mark(completed.length)
    await electPreferredLeaders(this.#broker, completed)
  }

  measure(reports: BrokerReports): void {
    for (const running of this.#running.values()) {
      running.lagBytes = measureMove(reports, running.move).lagBytes
      running.trend.record(this.#broker.clock.monotonic(), running.lagBytes)
    }
  }

  /** Starts as many planned moves as the limits allow, and drops those that no longer apply. */
  async startMoves(signal: AbortSignal): Promise<void> {
    const batch = await TimeSlicer.of(this.#broker.clock).runSteps(this.#takeBatch(), signal)
    for (const move of await this.#submit(batch)) this.#track(move)
  }

  /** Abandons the running moves that copy to the selected brokers. */
  async abandon(isSelected: (brokerId: number) => boolean, cause: string): Promise<void> {
    const changes = [...this.#running.values()].flatMap(({ move }) => {
      const current = this.#registrationOf(move)
      if (current === undefined || !current.addingReplicas.some(isSelected)) return []
      return { ...move, partitionEpoch: current.partitionEpoch, target: retreatTarget(current) }
    })
    const abandoned = await this.#submit(changes)
    if (abandoned.length === 0) return
    this.#logger.log('info', 'cancelled moves', { count: abandoned.length, first: nameOf(abandoned[0]!), cause })
  }

  *#takeBatch(): Generator<void, (OwnMove & ConditionalChange)[]> {
    // More copies would slow stalled ones further, which is acceptable only to restore redundancy or disk space.
    const [next] = this.#planned
    const isUrgent = next !== undefined && URGENT_REASONS.includes(next.reason)
    const active = [...this.#running.values()].filter((running) => !isUrgent || !isStalled(running))
    const capacity = new CopyCapacity(this.#broker.metadata.balancerConfig.settings.throttleBytesPerSecond)
    for (const { move } of active) capacity.reserve(move)
    const batch: (OwnMove & ConditionalChange)[] = []
    for (const move of this.#planned) {
      if (active.length + batch.length >= MAX_RUNNING_MOVES) break
      yield
      if (!capacity.allows(move)) continue
      this.#planned.delete(move)
      this.#plannedBytes -= copiedBytes(move)
      const current = this.#registrationOf(move)
      if (current === undefined || !this.#stillApplies(move, current)) continue
      capacity.reserve(move)
      batch.push({ ...move, partitionEpoch: current.partitionEpoch })
    }
    return batch
  }

  #stillApplies(move: Move, current: PartitionRegistration): boolean {
    if (isReassigning(current) || current.replicas.join() !== move.replicas.join()) return false
    if (current.leader < 0 || !move.isr.every((id) => current.isr.includes(id))) return false
    return addedReplicas(move).every((id) => {
      const broker = this.#broker.metadata.newest.cluster.broker(id)
      return broker !== undefined && !broker.fenced && !broker.inControlledShutdown && !isCordoned(broker)
    })
  }

  /** Returns the changes that the controller has accepted. */
  async #submit<T extends ConditionalChange>(changes: readonly T[]): Promise<T[]> {
    if (changes.length === 0) return []
    const { rejected } = await reassign(this.#broker, changes)
    const [first] = rejected
    if (first !== undefined) {
      this.#logger.log('info', 'the controller rejected moves', {
        count: rejected.size,
        first: first[0],
        cause: first[1],
      })
    }
    return changes.filter((change) => !rejected.has(nameOf(change)))
  }

  #track(move: OwnMove): void {
    const trend = new LagTrend(STALL_CHECKS * this.#broker.metadata.balancerConfig.settings.intervalMs)
    this.#running.set(balancerMoveKey(move.topicId, move.partition), { move, trend, lagBytes: copiedBytes(move) })
  }

  #registrationOf({ topicId, partition }: Pick<OwnMove, 'topicId' | 'partition'>): PartitionRegistration | undefined {
    return this.#broker.metadata.newest.topics.topicById(topicId)?.partitions.get(partition)
  }
}

/** Limits the copies in which each broker takes part, as the source or as a destination. One is always allowed. */
class CopyCapacity {
  readonly #maxWriteRate: number
  readonly #used = new Map<number, { readonly copies: number; readonly writeRate: number }>()

  constructor(throttleBytesPerSecond: number) {
    this.#maxWriteRate = MAX_WRITE_SHARE * throttleBytesPerSecond
  }

  allows(move: Move): boolean {
    return participantsOf(move).every((id) => {
      const used = this.#used.get(id)
      if (used === undefined) return true
      return used.copies < MAX_COPIES_PER_BROKER && used.writeRate + (move.bytesInPerSecond ?? 0) <= this.#maxWriteRate
    })
  }

  reserve(move: Move): void {
    for (const id of participantsOf(move)) {
      const { copies = 0, writeRate = 0 } = this.#used.get(id) ?? {}
      this.#used.set(id, { copies: copies + 1, writeRate: writeRate + (move.bytesInPerSecond ?? 0) })
    }
  }
}

function reasonOf({ reason, lostReplicas = [] }: PlannedMove): string {
  if (reason !== 'drain') return reason
  return lostReplicas.length > 0 ? 'failed-disk' : 'dead-broker'
}

function participantsOf(move: Move): number[] {
  return addedReplicas(move).flatMap((id) => [move.leader, id])
}

/**
 * A cancellation also discards the new replicas that are already in sync. If old ones have failed meanwhile, that would
 * lower redundancy, so the partition keeps its healthiest replicas instead. Returns null for a plain cancellation.
 */
export function retreatTarget({
  replicas,
  addingReplicas,
  isr,
}: Pick<PartitionRegistration, 'replicas' | 'addingReplicas' | 'isr'>): number[] | null {
  const original = replicas.filter((id) => !addingReplicas.includes(id))
  const lagging = original.filter((id) => !isr.includes(id))
  const caughtUp = addingReplicas.filter((id) => isr.includes(id))
  if (lagging.length === 0 || caughtUp.length === 0) return null
  return [...original.filter((id) => isr.includes(id)), ...caughtUp, ...lagging].slice(0, original.length)
}

function isStalled({ trend }: RunningMove): boolean {
  return trend.remainingMs === Infinity
}

function describe(move: OwnMove, state: BalancerMove['state'], remainingBytes: number): BalancerMove {
  const { topic, partition, replicas, target, reason } = move
  return { topic, partition, replicas, target, reason, state, remainingBytes }
}
