/**
 * A member of a generation that sends its requests in time and does not leave must not be removed. A group can only
 * continue without a member if its session or a rebalance timed out.
 */
import type { HeartbeatOp, JoinOp, SyncOp } from '../group-ops.ts'
import type { CommitOp, History, Op } from '../history.ts'
import { type Checker, groupBy } from './checker.ts'
import { processedHeartbeats } from './heartbeats.ts'

const FENCING_ERRORS: ReadonlySet<string | null> = new Set([
  'UNKNOWN_MEMBER_ID',
  'ILLEGAL_GENERATION',
  'FENCED_INSTANCE_ID',
])

type GenerationOp = Op<HeartbeatOp | SyncOp | CommitOp>

export const fencingIsJustified: Checker = {
  name: 'G8',
  check(history) {
    const ops = [...processedHeartbeats(history), ...history.of('sync'), ...history.of('commit')]
    const found: string[] = []
    for (const members of groupBy(ops, (op) => `${op.group} ${op.memberId} ${op.generation}`).values()) {
      for (const op of members) {
        if (op.generation < 0 || !FENCING_ERRORS.has(op.error)) continue
        const accepted = lastAcceptedHeartbeat(members, op)
        if (accepted === null || isJustified(history, accepted, op)) continue
        const silentMs = (op.completedMs - accepted.invokedMs).toFixed(0)
        found.push(`${op.memberId} of ${op.group} got ${op.error}, ${silentMs} ms after its last successful request`)
      }
    }
    return found
  },
}

/** The last operation after which the group was certainly stable in this generation, with this member in it. */
function lastAcceptedHeartbeat(members: readonly GenerationOp[], refused: GenerationOp): GenerationOp | null {
  const accepted = members.filter(
    ({ kind, outcome, completed }) => kind === 'heartbeat' && outcome === 'ok' && completed < refused.invoked,
  )
  return accepted.reduce<GenerationOp | null>(
    (last, op) => (last !== null && last.invoked > op.invoked ? last : op),
    null,
  )
}

function isJustified(history: History, accepted: GenerationOp, refused: GenerationOp): boolean {
  const { group, memberId } = refused
  const joins = history.of('join').filter((op) => op.group === group)
  const memberJoin = joins.find(({ outcome, assignedId }) => outcome === 'ok' && assignedId === memberId)
  if (memberJoin === undefined) return true
  const limitMs = Math.min(memberJoin.sessionTimeoutMs, memberJoin.rebalanceTimeoutMs)
  if (refused.completedMs - accepted.invokedMs >= limitMs) return true
  const isSame = (op: { readonly memberId: string; readonly instanceId: string | null }): boolean =>
    op.memberId === memberId || (memberJoin.instanceId !== null && op.instanceId === memberJoin.instanceId)
  // The member joined again, or another process joined with its instance id.
  const mayHaveJoined = (op: Op<JoinOp>): boolean =>
    isSame(op) && op.invoked < refused.completed && (op.outcome === 'unknown' || op.completed > accepted.invoked)
  const left = history.of('leave').some((op) => op.group === group && isSame(op) && op.invoked < refused.completed)
  return left || joins.some(mayHaveJoined)
}
