/** The rules of replicated partitions by name. */
import type { RuleViolations } from '../broken-rules.ts'

export const REPLICA_RULES = {
  I1: 'all replicas in the ISR have every committed record',
  I2: 'all eligible leaders outside the ISR have every committed record',
  I3: 'the leader has every committed record',
  I4: 'committed records that nobody deleted are the same on all replicas',
  I5: 'the leader waits for every replica that the controller has in the ISR',
  I6: 'ISR and ELR are different replicas of the partition, and no fenced broker is in the ISR',
  I7: 'after a crash, a broker stays eligible only with all committed records, and joins an ISR only after it has fetched again',
  I10: 'a follower removes only records that are not committed, and shows no others',
  I11: 'a fetch counts only if the follower has the records of the leader',
  I12: 'acks=all succeeds only while min.insync.replicas are in the ISR, and no record is committed with fewer copies',
  I13: 'the metadata of every broker is a prefix of the committed log',
  I14: 'the controller elects only replicas from the ISR or the ELR if there are any, and the new leader has every committed record',
  I15: 'every committed record is on some replica',
  'replicas-catch-up': 'after the last fault, every replica returns to the ISR without help',
} as const

export type ReplicaRules = RuleViolations<keyof typeof REPLICA_RULES>
