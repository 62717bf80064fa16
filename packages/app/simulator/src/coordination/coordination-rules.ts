/** The group and transaction invariants of the committed logs. Those of responses are in `checkers/`. */
import type { RuleViolations } from '../broken-rules.ts'

export const COORDINATION_RULES = {
  G3: 'a generation has one leader, which is one of its members',
  G4: 'a partition has one consumer at a time',
  G5: 'a target assignment has each partition of a topic once, on a member that subscribes to the topic',
  G6: 'partitions, members, the target and the group have epochs in this order, and a stable member has its target',
  G7: 'a group has one member for each instance id',
  G8: 'a member is removed once',
  G9: 'a group coordinator loads exactly what its log says',
  G11: 'a group with members is not deleted, and keeps the offsets of their topics',
  T1: 'the last stable offset is the start of the oldest open transaction, or the high watermark',
  T3: 'a stored decision never changes, and each marker has this decision',
  T4: 'a partition accepts records of a transaction only if the coordinator has it in this transaction',
  T5: 'an old epoch of a producer writes nothing, and a marker ends only its own transaction',
  T6: 'a transaction is complete only when all its partitions have a marker',
  T7: 'a transaction begins only when the one before it is complete',
  T8: 'a producer gets a new, unused id exactly when its epochs are used up',
  T9: 'the end of a transaction raises the epoch by one, and a start raises it by at most one',
  T12: 'a transaction coordinator loads exactly what its log says, and partitions refuse markers of former coordinators',
  T15: 'a transaction without partitions changes no partition',
  'committed-is-appended': 'a leader has appended each committed batch',
} as const

export type CoordinationRules = RuleViolations<keyof typeof COORDINATION_RULES>
