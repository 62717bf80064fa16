/** Groups with the consumer protocol (KIP-848). */
import { CONSUMER_SESSION_MS, type ConsumerHeartbeatOp, type HoldOp } from '../consumer-ops.ts'
import { type History, keyOf, type Op } from '../history.ts'
import { type Checker, findRegressions, groupBy, mayReachStaleBroker, servingEpoch } from './checker.ts'

const MEMBER_REMOVED_ERRORS: ReadonlySet<string | null> = new Set(['UNKNOWN_MEMBER_ID', 'FENCED_MEMBER_EPOCH'])

/** A member that joins gets the newest epoch, so no member may have had a later one. */
const epochsAreMonotonic: Checker = {
  name: 'G2',
  check: (history) => {
    const assignedEpochs = history
      .of('consumer-heartbeat')
      .filter(({ outcome, epoch }) => outcome === 'ok' && epoch >= 0)
      .map((op) => ({ op, value: op.assignedEpoch, setsFloor: true, mustReachFloor: true }))
    const memberRegressions = findRegressions(assignedEpochs, ({ op }) => `${op.group} ${op.memberId}`)
    const groupRegressions = findRegressions(
      assignedEpochs.map((each) => ({ ...each, mustReachFloor: each.op.epoch === 0 })),
      ({ op }) => op.group,
    )
    const texts = [...memberRegressions, ...groupRegressions].map(
      ({ observation: { op, value }, floor }) =>
        `the epoch of ${op.memberId} in ${op.group} went back to ${value} from ${floor}`,
    )
    return [...new Set(texts), ...lateCommits(history)]
  },
}

/** A member can commit offsets only until another member has its partition. */
function lateCommits(history: History): string[] {
  const holds = history.of('hold')
  return history.of('commit').flatMap(({ outcome, invoked, group, topicPartition, memberId, generation }) => {
    if (outcome !== 'ok' || generation < 0) return []
    const others = holds.filter(
      (hold) => hold.group === group && hold.partition === keyOf(topicPartition) && hold.invoked < invoked,
    )
    // Responses can be late. The epochs show the order in which the coordinator has assigned the partition.
    if (history.exemptions.allow('late-assignment')) others.sort((a, b) => a.epoch - b.epoch)
    const last = others.at(-1)
    if (last === undefined || last.memberId === memberId) return []
    return [
      `${memberId} of ${group} was allowed to commit for ${keyOf(topicPartition)} after it was reassigned to ${last.memberId}`,
    ]
  })
}

const oneOwnerAtATime: Checker = {
  name: 'G4',
  check: (history) =>
    [...groupBy(history.of('hold'), (op) => `${op.group} ${op.partition}`).values()].flatMap((holds) =>
      holds.flatMap((hold, n) =>
        holds
          .slice(n + 1)
          .filter(({ invoked, invokedMs }) => invoked < hold.completed && invokedMs < hold.untilMs)
          .filter(
            (next) =>
              !(
                next.epoch < hold.epoch &&
                arrivedExpired(history, next) &&
                history.exemptions.allow('late-assignment')
              ),
          )
          .map(
            ({ memberId }) =>
              `${memberId} was assigned ${hold.partition} of ${hold.group} while ${hold.memberId} still owned it`,
          ),
      ),
    ),
}

/**
 * True if the response with this assignment took longer than the session timeout. The member sent no heartbeat while it
 * waited, so the coordinator was free to remove it and to reassign the partition.
 */
function arrivedExpired(history: History, hold: Op<HoldOp>): boolean {
  const heartbeat = history
    .of('consumer-heartbeat')
    .findLast(({ memberId, invoked }) => memberId === hold.memberId && invoked < hold.invoked)
  return heartbeat !== undefined && hold.invokedMs - heartbeat.invokedMs >= CONSUMER_SESSION_MS
}

const removalIsJustified: Checker = {
  name: 'G8',
  check: (history) =>
    [...groupBy(history.of('consumer-heartbeat'), (op) => `${op.group} ${op.memberId}`).values()].flatMap((ops) =>
      ops
        .filter((op, n) => MEMBER_REMOVED_ERRORS.has(op.error) && op.epoch > 0 && hadLiveSession(ops.slice(0, n), op))
        .filter(
          (op) =>
            !(
              history.isReplicated &&
              hasCoordinatorChanged(ops[0]!, op) &&
              (wasSilentBefore(ops, op) || mayHaveRenewedAtFormerCoordinator(ops, op)) &&
              history.exemptions.allow('moved-coordinator')
            ),
        )
        .map(({ group, memberId, error }) => `${memberId} of ${group} received ${error}, despite sending heartbeats`),
    ),
}

function hasCoordinatorChanged(earlier: Op, later: Op): boolean {
  return servingEpoch(earlier) === null || servingEpoch(earlier) !== servingEpoch(later)
}

/** False if a response was lost, because then the member may have an old epoch. */
function hadLiveSession(before: readonly Op<ConsumerHeartbeatOp>[], { completedMs }: Op<ConsumerHeartbeatOp>): boolean {
  const last = before.at(-1)
  return (
    last?.outcome === 'ok' &&
    last.epoch >= 0 &&
    completedMs - last.invokedMs < CONSUMER_SESSION_MS &&
    before.every(({ outcome }) => outcome !== 'unknown')
  )
}

/**
 * A coordinator whose disk fails can forget a removal that its followers have stored. The removal then takes effect
 * with the next coordinator.
 */
function wasSilentBefore(ops: readonly Op<ConsumerHeartbeatOp>[], refused: Op<ConsumerHeartbeatOp>): boolean {
  const earlier = ops.filter(({ invoked }) => invoked < refused.invoked)
  const sinceJoin = earlier.slice(earlier.findLastIndex(({ epoch }) => epoch === 0))
  return sinceJoin.some((op, n) => n > 0 && op.completedMs - sinceJoin[n - 1]!.invokedMs >= CONSUMER_SESSION_MS)
}

/** A deposed coordinator accepts heartbeats until it learns of its successor, whose session timer already runs. */
function mayHaveRenewedAtFormerCoordinator(ops: readonly Op<ConsumerHeartbeatOp>[], refused: Op): boolean {
  return mayReachStaleBroker(ops.findLast(({ invoked }) => invoked < refused.invoked)!)
}

export const CONSUMER_GROUP_CHECKERS: readonly Checker[] = [epochsAreMonotonic, oneOwnerAtATime, removalIsJustified]
