/**
 * The invariants by name. To add one, write a file in this directory, a line here, and a broken history in
 * checkers.test.ts.
 */

import type { History } from '../history.ts'
import { accessIsEnforced } from './access-control.ts'
import { acknowledgedIsDurable } from './acknowledged-is-durable.ts'
import type { Checker, Violation } from './checker.ts'
import { committedOffsetsSurvive } from './committed-offsets-survive.ts'
import { CONSUMER_GROUP_CHECKERS } from './consumer-groups.ts'
import { endOffsetsAreCurrent } from './current-ends.ts'
import { deletedTopicsStayDeleted } from './deleted-topics-stay-deleted.ts'
import { fencingIsJustified } from './fencing-is-deserved.ts'
import { generationsAreMonotonic } from './generations-rise.ts'
import { groupsStabilize } from './groups-come-to-rest.ts'
import { compactionKeepsLastValues } from './last-values-stay.ts'
import { leaderEpochNeverGoesBack } from './leader-epoch-never-goes-back.ts'
import { logStartNeverGoesBack } from './log-start-never-goes-back.ts'
import { noDuplicates } from './no-duplicates.ts'
import { offsetsAreDense } from './offsets-are-dense.ts'
import { oneLiveInstance } from './one-live-instance.ts'
import { oneOwnerPerPartition } from './one-owner.ts'
import { PROBE_CHECKERS } from './probes.ts'
import { producersAreKnown, retriesAreDeduplicated } from './producers-are-known.ts'
import { recordsAreWhatWasSent } from './records-are-what-was-sent.ts'
import { SHARE_CHECKERS } from './share-groups.ts'
import { timestampLookupsAreCorrect } from './times-are-found.ts'
import { acknowledgedTopicsExist } from './topics-stay.ts'
import { TRANSACTION_CHECKERS } from './transactions.ts'
import { watermarkNeverGoesBack } from './watermark-never-goes-back.ts'

export type { Checker, Violation } from './checker.ts'

export const CHECKERS: readonly Checker[] = [
  acknowledgedIsDurable,
  recordsAreWhatWasSent,
  noDuplicates,
  offsetsAreDense,
  committedOffsetsSurvive,
  watermarkNeverGoesBack,
  logStartNeverGoesBack,
  acknowledgedTopicsExist,
  leaderEpochNeverGoesBack,
  timestampLookupsAreCorrect,
  producersAreKnown,
  deletedTopicsStayDeleted,
  oneOwnerPerPartition,
  generationsAreMonotonic,
  fencingIsJustified,
  groupsStabilize,
  endOffsetsAreCurrent,
  compactionKeepsLastValues,
  oneLiveInstance,
  accessIsEnforced,
  retriesAreDeduplicated,
  ...PROBE_CHECKERS,
  ...TRANSACTION_CHECKERS,
  ...SHARE_CHECKERS,
  ...CONSUMER_GROUP_CHECKERS,
]

/** Runs all checkers. Several of them may check parts of the same invariant. */
export function violationsIn(history: History): Violation[] {
  return CHECKERS.flatMap((checker) =>
    history.exemptions.measure(() => checker.check(history)).map((text) => ({ invariant: checker.name, text })),
  )
}
