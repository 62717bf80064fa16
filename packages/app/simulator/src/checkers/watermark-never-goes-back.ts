/**
 * After a client saw the end of a partition, no client sees a lower end later. The end is also never below an
 * acknowledged offset.
 */
import { type History, keyOf, nameOf, type Op, type ReadOp } from '../history.ts'
import { unambiguousOps } from '../names.ts'
import {
  type Checker,
  deletableBelow,
  deletedBefore,
  deletionsOf,
  expiringSince,
  findRegressions,
  LAST_READER,
  mayBeStale,
  type Observation,
  servingEpoch,
  subjectKey,
} from './checker.ts'

export const watermarkNeverGoesBack: Checker = {
  name: 'watermark-never-goes-back',
  check: (history) => [...watermarkRegressions(history), ...lostPositions(history)],
}

function* watermarkRegressions(history: History): Generator<string> {
  for (const { observation, floor } of findRegressions([...observations(history)], subjectKey)) {
    yield `${nameOf(observation.at)} ends at ${observation.value} for ${observation.op.client}, after ${floor}`
  }
}

function* observations(history: History): Generator<Observation> {
  for (const op of unambiguousOps(history, 'read')) {
    if (op.outcome === 'ok' && op.highWatermark >= 0) {
      const mustReachFloor = !mayBeStale(history, op) && !mayBeFromNewLeader(history, op)
      yield { op, at: op.at, value: op.highWatermark, setsFloor: true, mustReachFloor }
    }
  }
  for (const op of unambiguousOps(history, 'offsets')) {
    if (op.outcome === 'ok' && op.asked === 'latest') {
      yield { op, at: op.at, value: op.offset, setsFloor: true, mustReachFloor: !mayBeStale(history, op) }
    }
  }
  for (const op of unambiguousOps(history, 'produce')) {
    if (op.outcome !== 'ok' || op.acks !== -1) continue
    yield { op, at: op.at, value: op.baseOffset + op.records.length, setsFloor: true, mustReachFloor: false }
  }
}

/** A follower's high watermark trails the leader's. KIP-207 hides that after an election, but only in ListOffsets. */
function mayBeFromNewLeader(history: History, op: Op<ReadOp>): boolean {
  if (!history.isReplicated || op.client === LAST_READER) return false
  const isSettled = servingEpoch(op) !== null && op.leadershipAtStart?.isHighWatermarkCurrent === true
  return !isSettled && history.excuses.allow('new-leader')
}

/** Positions of consumers that became out of range although nobody deleted records there. */
function* lostPositions(history: History): Generator<string> {
  const deletions = deletionsOf(history)
  const expiring = expiringSince(history)
  for (const op of unambiguousOps(history, 'read')) {
    const { at, client, fetchOffset, error, completed } = op
    if (mayBeStale(history, op) || mayBeOfOlderTopic(history, op)) continue
    if (error !== 'OFFSET_OUT_OF_RANGE' || deletedBefore(history, completed).has(at.topicId)) continue
    if (expiring.has(at.topic) || fetchOffset < deletableBelow(deletions.get(keyOf(at)), completed)) continue
    yield `${nameOf(at)}: the position ${fetchOffset} of ${client} is out of range`
  }
}

/** ListOffsets identifies topics by name, so a lagging broker can return an offset of a deleted namesake. */
function mayBeOfOlderTopic(history: History, { at, fetchOffset, invoked }: Op<ReadOp>): boolean {
  if (!history.hasSeveralBrokers || !history.excuses.allow('older-topic')) return false
  if (!history.of('delete-topic').some((op) => op.topic === at.topic && op.topicId !== at.topicId)) return false
  return history
    .of('offsets')
    .some((op) => op.completed < invoked && keyOf(op.at) === keyOf(at) && op.offset === fetchOffset)
}
