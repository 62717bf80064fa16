/**
 * After a client saw the end of a partition, no client sees a lower end later. The end is also never below an
 * acknowledged offset.
 */
import { type History, keyOf, nameOf, type OffsetsOp, type Op, type ReadOp } from '../history.ts'
import { unambiguousOps } from '../names.ts'
import {
  type Checker,
  deletableBelow,
  deletionsOf,
  expiringSince,
  FINAL_READER,
  findRegressions,
  mayBeStale,
  type Observation,
  servingEpoch,
  subjectKey,
  topicsDeletedBefore,
} from './checker.ts'

export const watermarkNeverGoesBack: Checker = {
  name: 'watermark-never-goes-back',
  check: (history) => [...watermarkRegressions(history), ...lostPositions(history)],
}

function* watermarkRegressions(history: History): Generator<string> {
  for (const { observation, floor } of findRegressions([...observations(history)], subjectKey)) {
    yield `${nameOf(observation.topicPartition)} ends at ${observation.value} for ${observation.op.client}, after ${floor}`
  }
}

function* observations(history: History): Generator<Observation> {
  for (const op of unambiguousOps(history, 'read')) {
    if (op.outcome === 'ok' && op.highWatermark >= 0) {
      const mustReachFloor = !mayBeStale(history, op) && !mayBeFromNewLeader(history, op)
      yield { op, topicPartition: op.topicPartition, value: op.highWatermark, setsFloor: true, mustReachFloor }
    }
  }
  for (const op of unambiguousOps(history, 'offsets')) {
    if (op.outcome === 'ok' && op.offsetSpec === 'latest') {
      yield {
        op,
        topicPartition: op.topicPartition,
        value: op.offset,
        setsFloor: true,
        mustReachFloor: !mayBeStale(history, op),
      }
    }
  }
  for (const op of unambiguousOps(history, 'produce')) {
    if (op.outcome !== 'ok' || op.acks !== -1) continue
    yield {
      op,
      topicPartition: op.topicPartition,
      value: op.baseOffset + op.records.length,
      setsFloor: true,
      mustReachFloor: false,
    }
  }
}

/** A follower's high watermark trails the leader's. KIP-207 hides that after an election, but only in ListOffsets. */
function mayBeFromNewLeader(history: History, op: Op<ReadOp>): boolean {
  if (!history.isReplicated || op.client === FINAL_READER) return false
  const isSettled = servingEpoch(op) !== null && op.leadershipAtStart?.isHighWatermarkCurrent === true
  return !isSettled && history.exemptions.allow('new-leader')
}

/** Positions of consumers that became out of range although nobody deleted records there. */
function* lostPositions(history: History): Generator<string> {
  const deletions = deletionsOf(history)
  const expiring = expiringSince(history)
  for (const op of unambiguousOps(history, 'read')) {
    const { topicPartition, client, fetchOffset, error, completed } = op
    if (mayBeStale(history, op) || mayBeOfOlderTopic(history, op)) continue
    if (error !== 'OFFSET_OUT_OF_RANGE' || topicsDeletedBefore(history, completed).has(topicPartition.topicId)) continue
    if (
      expiring.has(topicPartition.topic) ||
      fetchOffset < deletableBelow(deletions.get(keyOf(topicPartition)), completed)
    ) {
      continue
    }
    yield `${nameOf(topicPartition)}: the position ${fetchOffset} of ${client} is out of range`
  }
}

/** A lagging broker can serve a deleted namesake to requests without topic ids: ListOffsets and an old Fetch. */
function mayBeOfOlderTopic(history: History, { topicPartition, fetchOffset, invoked, broker }: Op<ReadOp>): boolean {
  if (!history.hasSeveralBrokers || !history.exemptions.allow('older-topic')) return false
  if (
    !history.of('delete-topic').some((op) => op.topic === topicPartition.topic && op.topicId !== topicPartition.topicId)
  ) {
    return false
  }
  const isEarlier = (op: Op<OffsetsOp | ReadOp>): boolean =>
    op.completed < invoked && keyOf(op.topicPartition) === keyOf(topicPartition)
  if (history.of('offsets').some((op) => isEarlier(op) && op.offset === fetchOffset)) return true
  return history
    .of('read')
    .some((op) => isEarlier(op) && op.byName && op.broker !== broker && op.records.at(-1)?.offset === fetchOffset - 1)
}
