/**
 * The generation of a group never decreases, and requests with an old generation are refused. A generation that got its
 * assignment is never repeated. Without an assignment, its number may be used again after the node died or the group
 * moved.
 */

import { pushAll } from '@ottla/base/arrays'
import type { GroupOp } from '../group-ops.ts'
import type { CommitOp, History, Op } from '../history.ts'
import {
  byLeaderEpoch,
  type Checker,
  findRegressions,
  interruptions,
  mayBeStale,
  type ObservedValue,
  splitByFaults,
} from './checker.ts'
import { processedHeartbeats } from './heartbeats.ts'

export const generationsAreMonotonic: Checker = {
  name: 'G2',
  check(history) {
    const seen = observations(history)
    const durable = seen.map((each) => ({
      ...each,
      setsFloor: each.setsFloor && each.op.kind === 'sync',
      // As in Kafka, an isolated coordinator serves joins from memory, but it cannot store an assignment.
      mustReachFloor: each.op.kind !== 'join' || !mayBeStale(history, each.op),
    }))
    const found = [...findRegressions(durable, groupOf)]
    const mayMove = history.hasSeveralBrokers && history.exemptions.allow('moved-coordinator')
    const uptimes = splitByFaults(interruptions(history), seen)
    for (const uptime of mayMove ? uptimes.flatMap(byLeaderEpoch) : uptimes) {
      pushAll(found, findRegressions(uptime, groupOf))
    }
    const texts = found.map(({ observation, floor }) => {
      const { op, value } = observation
      return `${groupOf(observation)}: a ${op.kind} of ${op.client} is accepted in generation ${value}, after ${floor}`
    })
    return [...new Set(texts)]
  },
}

type GenerationOp = Op<Extract<GroupOp, { readonly generation: number }> | CommitOp>

function groupOf({ op }: ObservedValue): string {
  return (op as GenerationOp).group
}

/** All requests that were accepted in a generation. For joins and syncs it comes from the response. */
function observations(history: History): ObservedValue[] {
  const ops: GenerationOp[] = [
    ...history.of('join'),
    ...history.of('sync'),
    ...processedHeartbeats(history),
    ...history.of('commit'),
  ]
  return ops
    .filter(({ kind, outcome, error, generation }) => {
      const isRebalanceNotice = kind === 'heartbeat' && error === 'REBALANCE_IN_PROGRESS'
      return generation >= 0 && (outcome === 'ok' || isRebalanceNotice)
    })
    .map((op): ObservedValue => {
      const setsFloor = op.kind === 'join' || op.kind === 'sync'
      return { op, value: op.generation, setsFloor, mustReachFloor: true }
    })
}
