/**
 * Deleted records do not come back, and no other records disappear. The log start is never below an acknowledged
 * deletion, and never above the requested offset. If a client only saw a new log start, it may go back when the node
 * dies before it acknowledged the deletion.
 */
import { type History, keyOf, nameOf, type Op } from '../history.ts'
import { certain } from '../names.ts'
import {
  byLeaderEpoch,
  type Checker,
  crashes,
  deletableBelow,
  deletionsOf,
  expiringSince,
  findRegressions,
  mayBeStale,
  type Observation,
  splitByFaults,
  subjectKey,
} from './checker.ts'

export const logStartNeverGoesBack: Checker = {
  name: 'log-start-never-goes-back',
  check: (history) => [...lowered(history), ...tooHigh(history)],
}

function* lowered(history: History): Generator<string> {
  const deletions = certain(history, 'delete-records')
    .filter(({ outcome }) => outcome === 'ok')
    .map((op): Observation => ({ op, at: op.at, value: op.lowWatermark, setsFloor: true, mustReachFloor: true }))
  const seen = starts(history)
  const kept = seen.map((seenStart) => ({
    ...seenStart,
    setsFloor: false,
    mustReachFloor: !mayBeStale(history, seenStart.op),
  }))
  for (const { observation, floor } of findRegressions([...deletions, ...kept], subjectKey))
    yield textOf(observation, floor)
  // While the node runs, the log start must also not go back below a value that a client saw.
  const lives = splitByFaults(crashes(history), seen)
  const mayMove = history.isReplicated && history.excuses.allow('moved-leader')
  for (const life of mayMove ? lives.flatMap(byLeaderEpoch) : lives) {
    for (const { observation, floor } of findRegressions(life, subjectKey)) yield textOf(observation, floor)
  }
}

function textOf({ at, value, op }: Observation, floor: number): string {
  return `${nameOf(at)} starts at ${value} for ${op.client}, after ${floor}`
}

function* tooHigh(history: History): Generator<string> {
  const deletions = deletionsOf(history)
  const expiring = expiringSince(history)
  for (const { at, value, op } of starts(history)) {
    if (expiring.has(at.topic)) continue
    const most = deletableBelow(deletions.get(keyOf(at)), op.completed)
    if (value > most) yield `${nameOf(at)} starts at ${value} for ${op.client}, but nobody deleted beyond ${most}`
  }
}

function starts(history: History): Observation[] {
  const found: Observation[] = []
  const add = (op: Op & { kind: 'read' | 'offsets' }, value: number): void => {
    if (value >= 0) found.push({ op, at: op.at, value, setsFloor: true, mustReachFloor: true })
  }
  for (const op of certain(history, 'read')) if (op.outcome === 'ok') add(op, op.logStartOffset)
  for (const op of certain(history, 'offsets')) if (op.outcome === 'ok' && op.asked === 'earliest') add(op, op.offset)
  return found
}
