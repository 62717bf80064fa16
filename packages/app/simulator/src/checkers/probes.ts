/**
 * Invariants of single coordinator requests. An isolated coordinator serves stale state, so each response is compared
 * only with earlier responses of the same broker.
 */
import type { Op } from '../history.ts'
import type { ProbeOp, ProbeStep } from '../probe-op.ts'
import { type Checker, groupBy } from './checker.ts'

type Probe = Op<ProbeOp>

/** `find` gets each operation, and all operations with the same subject. It returns a text for a violation, or null. */
function defineChecker(name: string, find: (op: Probe, all: readonly Probe[]) => string | null): Checker {
  return {
    name,
    check: (history) =>
      [...groupBy(history.of('probe'), ({ subject }) => subject).values()].flatMap((all) =>
        all.flatMap((op) => find(op, all) ?? []),
      ),
  }
}

function isFetched({ step, outcome }: Probe): boolean {
  return outcome === 'ok' && (step === 'fetch-offset' || step === 'fetch-stable-offset')
}

/** The successful operations of this step that the same broker completed before `op` began. */
function completedBefore(op: Probe, all: readonly Probe[], step: ProbeStep): Probe[] {
  return all.filter(
    (other) =>
      other.step === step && other.outcome === 'ok' && other.completed < op.invoked && other.broker === op.broker,
  )
}

const offsetsWaitForCommit = defineChecker('G10', (op, all) => {
  if (!isFetched(op)) return null
  const { subject, number } = op
  const isOfTransaction = all.some((other) => other.step === 'commit-offset-in-transaction' && other.number === number)
  const isCommitRequested = all.some(
    (end) => end.step === 'commit' && end.number === number && end.invoked < op.completed,
  )
  if (isOfTransaction && !isCommitRequested) {
    return `${subject} shows the offset ${number} of a transaction without a commit`
  }
  if (op.step !== 'fetch-stable-offset') return null
  // A transaction that was committed later had not timed out. So it was open or committed during the fetch.
  const newer = completedBefore(op, all, 'commit-offset-in-transaction').find(
    (written) =>
      written.number > number &&
      all.some((end) => end.step === 'commit' && end.number === written.number && end.outcome === 'ok'),
  )
  return newer === undefined ? null : `${subject} reports offset ${number} as stable, but ${newer.number} is pending`
})

const deletedGroupsStayDeleted = defineChecker('G11', (op, all) => {
  const deletion = isFetched(op) ? completedBefore(op, all, 'delete-group').at(-1) : undefined
  if (deletion === undefined) return null
  // A commit without a response may arrive after the deletion.
  const commits = all.filter(({ step, number }) => step === 'commit-offset' && number === op.number)
  const isOld =
    commits.length > 0 && commits.every(({ outcome, completed }) => outcome === 'ok' && completed < deletion.invoked)
  return isOld ? `${op.subject} has the offset ${op.number} from before its deletion` : null
})

const endTxnIsIdempotent = defineChecker('T14', (op, all) => {
  if (op.outcome !== 'refused' || (op.step !== 'commit' && op.step !== 'abort')) return null
  const isRepeated = completedBefore(op, all, op.step).some(({ number }) => number === op.number)
  return isRepeated ? `${op.subject} repeats the ${op.step} of transaction ${op.number} and gets ${op.error}` : null
})

export const PROBE_CHECKERS: readonly Checker[] = [offsetsWaitForCommit, deletedGroupsStayDeleted, endTxnIsIdempotent]
