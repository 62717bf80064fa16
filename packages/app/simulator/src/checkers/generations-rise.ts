/**
 * The generation of a group never decreases, and requests with an old generation are refused. A generation that got its
 * assignment is never repeated. Without an assignment, its number may be used again after the node died or the group
 * moved.
 */
import type { GroupOp } from '../group-ops.ts'
import type { CommitOp, History, Op } from '../history.ts'
import {
  byLeaderEpoch,
  type Checker,
  interruptions,
  livesBetween,
  mayBeStale,
  type Observed,
  setbacks,
} from './checker.ts'
import { heardHeartbeats } from './heartbeats.ts'

export const generationsRise: Checker = {
  name: 'G2',
  check(history) {
    const seen = observations(history)
    const lasting = seen.map((each) => ({
      ...each,
      promises: each.promises && each.op.kind === 'sync',
      // As in Kafka, an isolated coordinator serves joins from memory, but it cannot store an assignment.
      keeps: each.op.kind !== 'join' || !mayBeStale(history, each.op),
    }))
    const found = [...setbacks(lasting, groupOf)]
    const mayMove = history.hasSeveralBrokers && history.excuses.allow('moved-coordinator')
    const lives = livesBetween(interruptions(history), seen)
    for (const life of mayMove ? lives.flatMap(byLeaderEpoch) : lives) found.push(...setbacks(life, groupOf))
    const texts = found.map(({ observation, promised }) => {
      const { op, value } = observation
      return `${groupOf(observation)}: a ${op.kind} of ${op.client} is accepted in generation ${value}, after ${promised}`
    })
    return [...new Set(texts)]
  },
}

type Told = Op<Extract<GroupOp, { readonly generation: number }> | CommitOp>

function groupOf({ op }: Observed): string {
  return (op as Told).group
}

/** All requests that were accepted in a generation. For joins and syncs it comes from the response. */
function observations(history: History): Observed[] {
  const ops: Told[] = [
    ...history.of('join'),
    ...history.of('sync'),
    ...heardHeartbeats(history),
    ...history.of('commit'),
  ]
  return ops
    .filter(({ kind, outcome, error, generation }) => {
      const isHeard = kind === 'heartbeat' && error === 'REBALANCE_IN_PROGRESS'
      return generation >= 0 && (outcome === 'ok' || isHeard)
    })
    .map((op): Observed => {
      const promises = op.kind === 'join' || op.kind === 'sync'
      return { op, value: op.generation, promises, keeps: true }
    })
}
