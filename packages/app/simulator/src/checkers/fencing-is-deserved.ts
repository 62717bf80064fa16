/**
 * A member of a generation that sends its requests in time and does not leave must not be removed. A group can only
 * continue without a member if its session or a rebalance timed out.
 */
import type { HeartbeatOp, JoinOp, SyncOp } from '../group-ops.ts'
import type { CommitOp, History, Op } from '../history.ts'
import { type Checker, groupBy } from './checker.ts'
import { processedHeartbeats } from './heartbeats.ts'

const FENCED: ReadonlySet<string | null> = new Set(['UNKNOWN_MEMBER_ID', 'ILLEGAL_GENERATION', 'FENCED_INSTANCE_ID'])

type InGeneration = Op<HeartbeatOp | SyncOp | CommitOp>

export const fencingIsJustified: Checker = {
  name: 'G8',
  check(history) {
    const ops = [...processedHeartbeats(history), ...history.of('sync'), ...history.of('commit')]
    const found: string[] = []
    for (const members of groupBy(ops, (op) => `${op.group} ${op.memberId} ${op.generation}`).values()) {
      for (const op of members) {
        if (op.generation < 0 || !FENCED.has(op.error)) continue
        const onErrorCode = lastHeard(members, op)
        if (onErrorCode === null || isJustified(history, onErrorCode, op)) continue
        const silentMs = (op.completedMs - onErrorCode.invokedMs).toFixed(0)
        found.push(`${op.memberId} of ${op.group} got ${op.error}, ${silentMs} ms after its last successful request`)
      }
    }
    return found
  },
}

/** The last operation after which the group was certainly stable in this generation, with this member in it. */
function lastHeard(members: readonly InGeneration[], refused: InGeneration): InGeneration | null {
  const onErrorCode = members.filter(
    ({ kind, outcome, completed }) => kind === 'heartbeat' && outcome === 'ok' && completed < refused.invoked,
  )
  return onErrorCode.reduce<InGeneration | null>(
    (last, op) => (last !== null && last.invoked > op.invoked ? last : op),
    null,
  )
}

function isJustified(history: History, onErrorCode: InGeneration, refused: InGeneration): boolean {
  const { group, memberId } = refused
  const joins = history.of('join').filter((op) => op.group === group)
  const own = joins.find(({ outcome, assignedId }) => outcome === 'ok' && assignedId === memberId)
  if (own === undefined) return true
  const limitMs = Math.min(own.sessionTimeoutMs, own.rebalanceTimeoutMs)
  if (refused.completedMs - onErrorCode.invokedMs >= limitMs) return true
  const isSame = (op: { readonly memberId: string; readonly instanceId: string | null }): boolean =>
    op.memberId === memberId || (own.instanceId !== null && op.instanceId === own.instanceId)
  // The member joined again, or another process joined with its instance id.
  const mayHaveJoined = (op: Op<JoinOp>): boolean =>
    isSame(op) && op.invoked < refused.completed && (op.outcome === 'unknown' || op.completed > onErrorCode.invoked)
  const left = history.of('leave').some((op) => op.group === group && isSame(op) && op.invoked < refused.completed)
  return left || joins.some(mayHaveJoined)
}
