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
  deaths,
  deletableBelow,
  deletionsOf,
  expiringSince,
  livesBetween,
  mayBeStale,
  type Observation,
  placeOf,
  setbacks,
} from './checker.ts'

export const logStartNeverGoesBack: Checker = {
  name: 'log-start-never-goes-back',
  check: (history) => [...lowered(history), ...tooHigh(history)],
}

function* lowered(history: History): Generator<string> {
  const deletions = certain(history, 'delete-records')
    .filter(({ outcome }) => outcome === 'ok')
    .map((op): Observation => ({ op, at: op.at, value: op.lowWatermark, promises: true, keeps: true }))
  const seen = starts(history)
  const kept = seen.map((seenStart) => ({ ...seenStart, promises: false, keeps: !mayBeStale(history, seenStart.op) }))
  for (const { observation, promised } of setbacks([...deletions, ...kept], placeOf))
    yield textOf(observation, promised)
  // While the node runs, the log start must also not go back below a value that a client saw.
  const lives = livesBetween(deaths(history), seen)
  const mayMove = history.isReplicated && history.excuses.allow('moved-leader')
  for (const life of mayMove ? lives.flatMap(byLeaderEpoch) : lives) {
    for (const { observation, promised } of setbacks(life, placeOf)) yield textOf(observation, promised)
  }
}

function textOf({ at, value, op }: Observation, promised: number): string {
  return `${nameOf(at)} starts at ${value} for ${op.client}, after ${promised}`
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
    if (value >= 0) found.push({ op, at: op.at, value, promises: true, keeps: true })
  }
  for (const op of certain(history, 'read')) if (op.outcome === 'ok') add(op, op.logStartOffset)
  for (const op of certain(history, 'offsets')) if (op.outcome === 'ok' && op.asked === 'earliest') add(op, op.offset)
  return found
}
