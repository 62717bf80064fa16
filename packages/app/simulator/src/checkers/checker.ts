/** The interface of a checker, and functions that several checkers use. A checker sees only the history. */

import { maxOf } from '@ottla/base/arrays'
import { type DeleteRecordsOp, type FaultOp, type History, keyOf, type Op, type PartitionRef } from '../history.ts'
import { topicsOf } from '../names.ts'
import type { Fault } from '../swarm.ts'

/** The client that reads everything at the end. */
export const FINAL_READER = 'reader'

export interface Checker {
  readonly name: string
  /** Returns one text for each violation. */
  check(history: History): string[]
}

export interface Violation {
  readonly invariant: string
  readonly text: string
}

/** The ids of topics whose deletion was requested before `historyIndex`. */
export function topicsDeletedBefore(history: History, historyIndex: number): Set<string> {
  const ids = history.of('delete-topic').filter(({ invoked }) => invoked < historyIndex)
  return new Set(ids.map(({ topicId }) => topicId))
}

/** By partition: the requests to delete records that may have had an effect. */
export function deletionsOf(history: History): Map<string, Op<DeleteRecordsOp>[]> {
  const deletions = new Map<string, Op<DeleteRecordsOp>[]>()
  for (const op of history.of('delete-records')) {
    if (op.outcome === 'refused') continue
    for (const topicId of topicsOf(history, op)) {
      const key = keyOf({ ...op.topicPartition, topicId })
      deletions.set(key, [...(deletions.get(key) ?? []), op])
    }
  }
  return deletions
}

/** For each topic with a retention limit, the history index from which its records may be deleted. */
export function expiringSince(history: History): Map<string, number> {
  const since = new Map<string, number>()
  for (const { topic, retentionMs, invoked } of history.of('retention')) {
    if (retentionMs >= 0 && !since.has(topic)) since.set(topic, invoked)
  }
  return since
}

/** The offset below which records may have been deleted on request before `historyIndex`. */
export function deletableBelow(
  deletions: readonly Op<DeleteRecordsOp>[] | undefined,
  historyIndex: number = Infinity,
): number {
  return Math.max(
    0,
    maxOf((deletions ?? []).filter(({ invoked }) => invoked < historyIndex).map(({ offset }) => offset)),
  )
}

/**
 * True if the response may come from a deposed leader or coordinator, which serves reads until it learns of the new
 * leader epoch, or if a follower served a Fetch (KIP-392). The final read of a run is never exempt.
 */
export function mayBeStale(history: History, op: Op): boolean {
  return (
    history.isReplicated &&
    op.client !== FINAL_READER &&
    mayReachStaleBroker(op) &&
    history.exemptions.allow('stale-read')
  )
}

export function mayReachStaleBroker({ kind, broker, leadershipAtStart }: Op): boolean {
  // A broker also serves a deleted topic until it learns of the deletion.
  if (leadershipAtStart === null) return true
  const { staleBrokers, leader } = leadershipAtStart
  if (broker === null) return staleBrokers.length > 0
  return staleBrokers.includes(broker) || (kind === 'read' && broker !== leader)
}

/** The leader epoch in which the operation was served, or null if it overlapped with a leader change. */
export function servingEpoch(op: Op): number | null {
  const epoch = op.leadershipAtEnd?.leaderEpoch
  return epoch === undefined || epoch !== op.leadershipAtStart?.leaderEpoch || mayReachStaleBroker(op) ? null : epoch
}

/** Splits observations of state that a leader holds only in memory, and that its successor may therefore lack. */
export function byLeaderEpoch<O extends ObservedValue>(observations: readonly O[]): O[][] {
  const stable = observations.filter(({ op }) => servingEpoch(op) !== null)
  return [...groupBy(stable, ({ op }) => String(servingEpoch(op))).values()]
}

export function groupBy<T>(items: Iterable<T>, keyOfItem: (item: T) => string): Map<string, T[]> {
  const groups = new Map<string, T[]>()
  for (const item of items) {
    const key = keyOfItem(item)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [item])
    else group.push(item)
  }
  return groups
}

/** A value that a client saw during an operation, and that must not decrease later. */
export interface ObservedValue {
  readonly op: Op
  readonly value: number
  /** True if later values must not be lower than this one. */
  readonly setsFloor: boolean
  /** True if this value must not be lower than earlier ones. */
  readonly mustReachFloor: boolean
}

/** An observed value that belongs to a partition. */
export interface Observation extends ObservedValue {
  readonly topicPartition: PartitionRef
}

export interface Regression<O extends ObservedValue> {
  readonly observation: O
  readonly floor: number
}

export function subjectKey({ topicPartition }: Pick<Observation, 'topicPartition'>): string {
  return keyOf(topicPartition)
}

/**
 * Finds values that are lower than an earlier value of the same subject. The earlier operation must have ended before
 * the later one began.
 */
export function findRegressions<O extends ObservedValue>(
  observations: readonly O[],
  subjectOf: (observation: O) => string,
): Regression<O>[] {
  const found: Regression<O>[] = []
  for (const group of groupBy(observations, subjectOf).values()) {
    const setsFloor = group.filter(({ setsFloor }) => setsFloor).sort((a, b) => a.op.completed - b.op.completed)
    const constrained = group.filter(({ mustReachFloor }) => mustReachFloor).sort((a, b) => a.op.invoked - b.op.invoked)
    let floor = -1
    let next = 0
    for (const observation of constrained) {
      for (; next < setsFloor.length && setsFloor[next]!.op.completed < observation.op.invoked; next++) {
        floor = Math.max(floor, setsFloor[next]!.value)
      }
      if (observation.value < floor) found.push({ observation, floor })
    }
  }
  return found
}

/** Faults that may kill the node. */
const CRASH_FAULTS: ReadonlySet<Fault> = new Set<Fault>([
  'crash',
  'power-cut',
  'failing-flush',
  'full-disk',
  'long-slow-disk',
  'outage',
  'outage-lost-disk',
  'outage-flipped-bit',
  'outage-lost-writes',
])
/** Faults after which a coordinator may have lost state that was only in memory. */
const INTERRUPTING_FAULTS: ReadonlySet<Fault> = new Set<Fault>([
  ...CRASH_FAULTS,
  'clean-restart',
  'slow-disk',
  'hanging-disk',
  'long-full-disk',
])

export function crashes(history: History): Op<FaultOp>[] {
  return history.of('fault').filter(({ fault }) => CRASH_FAULTS.has(fault))
}

export function interruptions(history: History): Op<FaultOp>[] {
  return history.of('fault').filter(({ fault }) => INTERRUPTING_FAULTS.has(fault))
}

/** Groups the observations that lie completely between two of these faults. */
export function splitByFaults<O extends ObservedValue>(
  faults: readonly Op<FaultOp>[],
  observations: readonly O[],
): O[][] {
  const ends = [...faults.map(({ invoked }) => invoked), Infinity]
  const begins = [-1, ...faults.map(({ completed }) => completed)]
  return begins.map((begin, index) =>
    observations.filter(({ op }) => op.invoked > begin && op.completed < ends[index]!),
  )
}
