/**
 * Heartbeats that a loaded group has processed. A coordinator that is still loading accepts every heartbeat, as in
 * Kafka. So an accepted heartbeat counts only if the group gave another response since the last fault. With several
 * brokers, a group can move and load again long after a fault, so that response must be from the same leader epoch.
 */

import { maxOf } from '@ottla/base/arrays'
import type { HeartbeatOp } from '../group-ops.ts'
import type { History, Op } from '../history.ts'
import { groupBy, interruptions, servingEpoch } from './checker.ts'

/** Errors that only a loaded group returns. */
const LOADED_GROUP_ERRORS: ReadonlySet<string | null> = new Set([
  null,
  'MEMBER_ID_REQUIRED',
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'FENCED_INSTANCE_ID',
  'REBALANCE_IN_PROGRESS',
])

export function processedHeartbeats(history: History): Op<HeartbeatOp>[] {
  const faults = interruptions(history)
  const joinsAndSyncs = groupBy([...history.of('join'), ...history.of('sync')], ({ group }) => group)
  return history.of('heartbeat').filter((op) => {
    if (op.error !== null) return true
    const mayMove = history.hasSeveralBrokers && history.exemptions.allow('moved-coordinator')
    const epoch = servingEpoch(op)
    if (mayMove && epoch === null) return false
    const lastFaultEnd = Math.max(
      -1,
      maxOf(faults.filter(({ invoked }) => invoked < op.completed).map((fault) => fault.completed)),
    )
    const group = (joinsAndSyncs.get(op.group) ?? []).filter((request) => !mayMove || servingEpoch(request) === epoch)
    return group.some(
      ({ outcome, error, invoked, completed }) =>
        outcome !== 'unknown' && LOADED_GROUP_ERRORS.has(error) && invoked > lastFaultEnd && completed < op.invoked,
    )
  })
}
