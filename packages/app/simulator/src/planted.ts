/**
 * Worlds with a planted bug. Each stands for a bug that a node could have, and its own invariant must find it.
 * Checkers and clients do not know about the bug. `testdata/planted.json` has a seed for each.
 */
import type { Clock, Disk, DiskFile, OpenMode } from '@ottla/base'
import { JournaledSegment, WriteAheadLog } from '@ottla/log/simulation'
import { AclsDelta, ScramDelta } from '@ottla/metadata'
import type { KafkaNode } from '@ottla/server'
import { override } from './override.ts'
import {
  plantAcceptsFormerOwnersBug,
  plantEvictsConsumersBug,
  plantIgnoresOwnersBug,
  plantIgnoresSubscriptionsBug,
} from './planted-consumers.ts'
import {
  plantAcceptsOldGenerationsBug,
  plantCountsAheadBug,
  plantDropsTopicIdsOfOffsetsBug,
  plantDuplicatesAssignmentsBug,
  plantEvictsMembersBug,
  plantForgetsNoOffsetsBug,
  plantKeepsLogsBug,
  plantKnowsOldIdsBug,
  plantRejectsNewMembersBug,
  plantTrustsOtherLeadersBug,
} from './planted-nodes.ts'
import {
  plantAddsOffsetsToSnapshotsBug,
  plantCommitsByCountBug,
  plantTakesSeveralVoterChangesBug,
} from './planted-quorums.ts'
import {
  plantAppendsWithTooFewReplicasBug,
  plantCommitsWithoutCopiesBug,
  plantIgnoresBrokerEpochsBug,
  plantIgnoresFullDisksBug,
  plantIgnoresFullFollowersBug,
  plantKeepsClientsBug,
  plantOverlooksDifferencesBug,
  plantRemovesTombstonesEarlyBug,
  plantShowsBeforeTruncationBug,
  plantShrinksIsrAloneBug,
  plantSkipsLogComparisonBug,
  plantTakesFollowersTooEarlyBug,
  plantTruncatesToWatermarkBug,
  plantTrustsEmptyReplicasBug,
  plantTrustsUncleanBrokersBug,
  plantWaitsForNoFollowerBug,
} from './planted-replicas.ts'
import {
  plantAcceptsFormerMembersBug,
  plantAcceptsLateEndsBug,
  plantCompactsOpenTransactionsBug,
  plantForgetsOpenTransactionsBug,
  plantIgnoresCoordinatorEpochsBug,
  plantKeepsOldSequencesBug,
  plantKnowsOnlyTheLastBatchBug,
  plantOmitsOneAbortedTransactionBug,
  plantRefusesRepeatedMarkersBug,
  plantRemovesLastValuesBug,
  plantReturnsUnstableOffsetsBug,
  plantShowsOpenTransactionsBug,
  plantUncommittedOffsetsVisibleBug,
} from './planted-transactions.ts'
import { replaceMethod } from './replace-method.ts'
import type { Swarm } from './swarm.ts'

export interface PlantedBug {
  readonly swarm?: Partial<Swarm>
  readonly nodeConfig?: Readonly<Record<string, string>>
  readonly wrapDisk?: (disk: Disk) => Disk
  readonly wrapClock?: (clock: Clock) => Clock
  readonly lyingDisk?: boolean
  readonly withoutSequences?: boolean
  /** Changes the behavior of a node that has just started. */
  readonly misbehave?: (node: KafkaNode) => void
  /** Replaces code of all nodes. Returns the function that restores it. */
  readonly patch?: () => () => void
}

const FLUSH_EVIDENCE = /(ottla-metadata|recovery-point-offset)-checkpoint$/

const POWER_CUTS_SWARM: Partial<Swarm> = {
  shape: '1',
  extraLoad: 'none',
  faults: new Set(['power-cut', 'reset']),
  faultEveryMs: 1_000,
}
const RESETS_SWARM: Partial<Swarm> = {
  shape: '1',
  extraLoad: 'none',
  faults: new Set(['reset', 'partition']),
  faultEveryMs: 100,
}

const ELECTIONS_SWARM: Partial<Swarm> = {
  shape: '3+2',
  extraLoad: 'none',
  faults: new Set(['crash', 'power-cut', 'cut-off']),
  faultEveryMs: 200,
}

const FAILOVERS_SWARM: Partial<Swarm> = {
  shape: '3',
  replicationFactor: 3,
  minIsr: 2,
  extraLoad: 'none',
  faults: new Set(['crash', 'power-cut', 'pause', 'cut-off', 'slow-network']),
  faultEveryMs: 700,
}

const LOST_DISK_SWARM: Partial<Swarm> = { ...FAILOVERS_SWARM, faults: new Set(['outage-lost-disk']) }
/** Brokers stay unreachable long enough for the ISR to fall below its minimum. */
const OUTAGES_SWARM: Partial<Swarm> = {
  ...FAILOVERS_SWARM,
  faults: new Set(['pause', 'cut-off']),
  faultEveryMs: 200,
  thinkMs: 200,
}

const TRANSACTIONS_SWARM: Partial<Swarm> = { ...RESETS_SWARM, extraLoad: 'transactions', thinkMs: 20 }

const EXACTLY_ONCE_SWARM: Partial<Swarm> = { ...RESETS_SWARM, extraLoad: 'exactly-once', thinkMs: 1_000 }

const ACCESS_SWARM: Partial<Swarm> = { ...RESETS_SWARM, extraLoad: 'access-control' }
const CONSUMERS_SWARM: Partial<Swarm> = { ...RESETS_SWARM, extraLoad: 'consumer-group', thinkMs: 200 }

const COMPACTION_SWARM: Partial<Swarm> = { ...RESETS_SWARM, extraLoad: 'compaction', thinkMs: 20 }
const LONG_ABSENCES_SWARM: Partial<Swarm> = {
  shape: '3',
  replicationFactor: 3,
  extraLoad: 'compaction',
  faults: new Set(['clean-restart']),
  downMs: 8000,
  faultEveryMs: 700,
  thinkMs: 200,
  networkMs: 2,
  diskMs: 2,
  crashWhileStarting: 0,
}

export const PLANTED_BUGS: Readonly<Record<string, PlantedBug>> = {
  /** The disk reports a flush that it did not do. */
  'lying-disk': { swarm: POWER_CUTS_SWARM, lyingDisk: true },
  /** The node acknowledges before the flush, like Apache Kafka, and then the power fails. */
  'acknowledged-before-flush': { swarm: POWER_CUTS_SWARM, nodeConfig: { 'ottla.durability': 'os' } },
  /** The segment files are never flushed. */
  'records-not-flushed': { swarm: POWER_CUTS_SWARM, ...withoutFlushOfSegments(/topic-.*\.log$/) },
  /** The node acknowledges committed offsets before they are flushed. */
  'commits-not-flushed': { swarm: POWER_CUTS_SWARM, ...withoutFlushOfSegments(/__consumer_offsets.*\.log$/) },
  /** The node acknowledges metadata before it is flushed. */
  'metadata-not-flushed': {
    swarm: POWER_CUTS_SWARM,
    wrapDisk: (disk) => withoutLossDetection(withoutFlushOf(/__cluster_metadata.*\.log$/)(disk)),
  },
  /** The names of new files are never flushed. */
  'names-not-flushed': { swarm: POWER_CUTS_SWARM, wrapDisk: withoutDirectoryFlush },
  /** Deleted records come back, because the new log start is not flushed. */
  'start-not-flushed': { swarm: POWER_CUTS_SWARM, wrapDisk: withoutFlushOf(/log-start-offset-checkpoint/) },
  /** The broker cannot recognize a repeated batch. */
  'no-deduplication': { swarm: RESETS_SWARM, withoutSequences: true },
  /** All members of a generation get the assignment of the first one that asks. */
  'shared-assignment': { swarm: RESETS_SWARM, misbehave: plantDuplicatesAssignmentsBug },
  /** The generation in heartbeats is not checked. */
  'old-generations-heard': { swarm: RESETS_SWARM, misbehave: plantAcceptsOldGenerationsBug },
  /** A group's state is acknowledged before it is flushed. */
  'groups-not-flushed': { swarm: POWER_CUTS_SWARM, ...withoutFlushOfSegments(/__consumer_offsets.*\.log$/) },
  /** Members sometimes get UNKNOWN_MEMBER_ID without a reason. */
  'members-sent-away': { swarm: RESETS_SWARM, misbehave: plantEvictsMembersBug },
  /** After a while, groups accept no new members. */
  'group-closed': { swarm: RESETS_SWARM, misbehave: plantRejectsNewMembersBug },
  /** A deleted topic can still be used by its id. */
  'old-ids-known': { swarm: RESETS_SWARM, misbehave: plantKnowsOldIdsBug },
  /** The log of a deleted topic is used for the next topic with the same name. */
  'old-logs-kept': { swarm: RESETS_SWARM, misbehave: plantKeepsLogsBug },
  /** The offsets of a deleted topic are used for the next topic with the same name. */
  'old-offsets-kept': {
    swarm: RESETS_SWARM,
    misbehave: plantForgetsNoOffsetsBug,
    patch: plantDropsTopicIdsOfOffsetsBug,
  },
  /** Old records are deleted although the topic has no retention. */
  'unasked-retention': {
    swarm: RESETS_SWARM,
    nodeConfig: { 'log.retention.ms': '500', 'log.retention.check.interval.ms': '100', 'log.roll.ms': '200' },
  },
  /** A controller grants a vote before it is flushed. */
  'votes-not-flushed': { swarm: ELECTIONS_SWARM, wrapDisk: withoutFlushOf(/quorum-state/) },
  /** A leader of the quorum commits records of earlier epochs because a majority has them. */
  'earlier-epochs-committed': { swarm: ELECTIONS_SWARM, patch: plantCommitsByCountBug },
  /** The quorum accepts a change of its voters before the last one is committed. */
  'two-voter-changes': {
    swarm: { ...ELECTIONS_SWARM, faults: new Set(['change-voters']) },
    patch: plantTakesSeveralVoterChangesBug,
  },
  /** Snapshots claim to contain records that are not committed. */
  'snapshot-above-watermark': {
    swarm: ELECTIONS_SWARM,
    nodeConfig: { 'metadata.log.max.record.bytes.between.snapshots': '500' },
    patch: plantAddsOffsetsToSnapshotsBug,
  },
  /** A leader acknowledges records before its followers have them. */
  'followers-ignored': { swarm: FAILOVERS_SWARM, patch: plantWaitsForNoFollowerBug },
  /** A follower joins the ISR although it lacks committed records. */
  'joined-too-early': { swarm: FAILOVERS_SWARM, patch: plantTakesFollowersTooEarlyBug },
  /** A new follower removes all records above its high watermark, also committed ones (KIP-101). */
  'truncated-to-watermark': { swarm: FAILOVERS_SWARM, patch: plantTruncatesToWatermarkBug },
  /** A leader does not notice that a follower has other records than itself. */
  'differences-overlooked': { swarm: FAILOVERS_SWARM, patch: plantOverlooksDifferencesBug },
  /** A leader checks min.insync.replicas only after it has appended the records. */
  'appended-with-too-few': { swarm: OUTAGES_SWARM, patch: plantAppendsWithTooFewReplicasBug },
  /** A follower shows records to consumers before it removes the wrong ones. */
  'shown-before-truncation': { swarm: FAILOVERS_SWARM, patch: plantShowsBeforeTruncationBug },
  /** A leader no longer waits for a follower, although the controller still has the follower in the ISR. */
  'isr-shrunk-alone': { swarm: FAILOVERS_SWARM, patch: plantShrinksIsrAloneBug },
  /** A leader adds a follower to the ISR without knowing whether it has restarted. */
  'broker-epochs-ignored': { swarm: FAILOVERS_SWARM, patch: plantIgnoresBrokerEpochsBug },
  /** A leader that is cut off keeps its clients, like in Apache Kafka. */
  'clients-kept': { swarm: { ...FAILOVERS_SWARM, faults: new Set(['long-cut-off']) }, patch: plantKeepsClientsBug },
  /** A node never notices that its disk hangs. */
  'hangs-ignored': {
    swarm: { ...FAILOVERS_SWARM, faults: new Set(['hanging-disk']) },
    nodeConfig: { 'ottla.disk.timeout.ms': '999999999' },
  },
  /** The controller keeps brokers eligible that may have lost records. */
  'unclean-brokers-trusted': { swarm: LOST_DISK_SWARM, patch: plantTrustsUncleanBrokersBug },
  /** After a crash of all nodes, the last leader leads again whatever its disk has, like in Apache Kafka. */
  'empty-replicas-trusted': { swarm: LOST_DISK_SWARM, patch: plantTrustsEmptyReplicasBug },
  /** After a crash of all nodes, the first eligible replica to return leads. */
  'logs-not-compared': {
    swarm: { ...LOST_DISK_SWARM, faults: new Set(['outage-lost-writes']) },
    patch: plantSkipsLogComparisonBug,
  },
  /** A replica on a full disk stays the leader. */
  'full-disks-ignored': {
    swarm: { ...FAILOVERS_SWARM, faults: new Set(['long-full-disk']) },
    patch: plantIgnoresFullDisksBug,
  },
  /** Nothing is committed while the followers are full, so no replica may delete its active segment. */
  'full-followers-ignored': {
    swarm: { ...FAILOVERS_SWARM, faults: new Set(['all-disks-full']) },
    patch: plantIgnoresFullFollowersBug,
  },
  /** A leader whose followers are full commits records that only it has. */
  'committed-without-copies': {
    swarm: { ...FAILOVERS_SWARM, faults: new Set(['all-disks-full']) },
    patch: plantCommitsWithoutCopiesBug,
  },
  /** A former coordinator reports a commit as successful once its successor's records reach the same offset. */
  'other-leaders-trusted': {
    swarm: {
      ...FAILOVERS_SWARM,
      faults: new Set(['cut-off']),
      faultEveryMs: 200,
      thinkMs: 20,
      networkMs: 2,
      clients: 14,
    },
    nodeConfig: { 'broker.session.timeout.ms': '1500' },
    misbehave: plantTrustsOtherLeadersBug,
    // A coordinator that has fenced itself has no clients left to mislead.
    patch: plantKeepsClientsBug,
  },
  /** A broker claims to know one more record of the metadata than it does. */
  'metadata-ahead': { swarm: FAILOVERS_SWARM, misbehave: plantCountsAheadBug },
  /** Consumers with read_committed also get records of open transactions. */
  'open-transactions-shown': { swarm: TRANSACTIONS_SWARM, patch: plantShowsOpenTransactionsBug },
  /** The list of aborted transactions of a partition lacks the first one. */
  'aborts-not-listed': { swarm: TRANSACTIONS_SWARM, patch: plantOmitsOneAbortedTransactionBug },
  /** A request that ends a transaction also ends a later one of the same producer. */
  'late-ends-accepted': { swarm: TRANSACTIONS_SWARM, misbehave: plantAcceptsLateEndsBug },
  /** The coordinator responds before its decision is flushed. */
  'decisions-not-flushed': {
    swarm: { ...TRANSACTIONS_SWARM, ...POWER_CUTS_SWARM, extraLoad: 'transactions' },
    ...withoutFlushOfSegments(/__transaction_state.*\.log$/),
  },
  /** A member that the group has removed can still commit offsets in a transaction. */
  'former-members-accepted': { swarm: EXACTLY_ONCE_SWARM, misbehave: plantAcceptsFormerMembersBug },
  /** The next member gets the old offsets while the transaction of the last one is ending. */
  'unstable-offsets-told': { swarm: TRANSACTIONS_SWARM, misbehave: plantReturnsUnstableOffsetsBug },
  /** A share group reports a record as finished before this is flushed. */
  'finished-work-not-flushed': {
    swarm: { ...POWER_CUTS_SWARM, extraLoad: 'share-group', thinkMs: 20 },
    ...withoutFlushOfSegments(/__share_group_state.*\.log$/),
  },
  /** Timeouts use the wall clock. */
  'wall-clock-timeouts': {
    swarm: { ...RESETS_SWARM, faults: new Set(['wall-jump']) },
    wrapClock: (clock) => override(clock, { monotonic: () => clock.now() }),
  },
  /** A partition takes the records of a new transaction for a retry of an old one. */
  'old-sequences-kept': { swarm: TRANSACTIONS_SWARM, patch: plantKeepsOldSequencesBug },
  /** A partition refuses a marker that it already has. After a restart, the coordinator sends markers again. */
  'repeated-markers-refused': {
    swarm: { ...TRANSACTIONS_SWARM, faults: new Set(['crash', 'reset']) },
    patch: plantRefusesRepeatedMarkersBug,
  },
  /** Compaction also removes the last value of a key. */
  'last-values-removed': { swarm: COMPACTION_SWARM, patch: plantRemovesLastValuesBug },
  /** Compaction removes committed values because of newer ones whose transaction is open, and may be aborted. */
  'open-transactions-compacted': { swarm: COMPACTION_SWARM, patch: plantCompactsOpenTransactionsBug },
  /** A replica continues its log although the leader has removed tombstones and markers that it lacks. */
  'tombstones-removed-early': { swarm: LONG_ABSENCES_SWARM, patch: plantRemovesTombstonesEarlyBug },
  /** A consumer that the group has removed can still commit offsets. */
  'former-owners-accepted': { swarm: CONSUMERS_SWARM, misbehave: plantAcceptsFormerOwnersBug },
  /** A group gives partitions to a consumer while another one still has them. */
  'owners-ignored': { swarm: CONSUMERS_SWARM, misbehave: plantIgnoresOwnersBug },
  /** A group removes consumers without a reason. */
  'consumers-sent-away': { swarm: CONSUMERS_SWARM, misbehave: plantEvictsConsumersBug },
  /** After a restart, a partition does not know its open transactions. */
  'open-transactions-forgotten': {
    swarm: {
      ...TRANSACTIONS_SWARM,
      faults: new Set(['clean-restart']),
      networkMs: 30,
      diskMs: 15,
      faultEveryMs: 700,
      downMs: 10,
    },
    patch: plantForgetsOpenTransactionsBug,
  },
  /** A partition recognizes a retry only of the last batch of a producer. */
  'one-batch-remembered': {
    swarm: { ...RESETS_SWARM, faults: new Set(['reset']), networkMs: 2, diskMs: 15 },
    patch: plantKnowsOnlyTheLastBatchBug,
  },
  /** A partition accepts markers of a former coordinator. */
  'former-coordinators-heard': { swarm: TRANSACTIONS_SWARM, patch: plantIgnoresCoordinatorEpochsBug },
  /** The offsets of a transaction count before it ends. */
  'open-offsets-shown': { swarm: TRANSACTIONS_SWARM, patch: plantUncommittedOffsetsVisibleBug },
  /** Offsets expire although a member reads their topic. */
  'used-offsets-expire': { swarm: CONSUMERS_SWARM, patch: plantIgnoresSubscriptionsBug },
  /** Brokers ignore the deletion of an ACL. */
  'deleted-acls-kept': { swarm: ACCESS_SWARM, patch: () => replaceMethod(AclsDelta.prototype, 'remove', () => {}) },
  /** Brokers ignore the deletion of a SCRAM credential. */
  'deleted-users-kept': { swarm: ACCESS_SWARM, patch: () => replaceMethod(ScramDelta.prototype, 'remove', () => {}) },
  /** Group commits are acknowledged without a flush. */
  'wal-not-flushed': { swarm: POWER_CUTS_SWARM, wrapDisk: withoutFlushOf(/\.wal$/) },
  /** A checkpoint deletes a file of the write-ahead log although segments still depend on it. */
  'wal-deleted-early': {
    swarm: FAILOVERS_SWARM,
    patch: () => replaceMethod(JournaledSegment.prototype, 'checkpoint', async () => true),
  },
}

/** `sync` does nothing for files that match, and reports success. */
function withoutFlushOf(path: RegExp): (disk: Disk) => Disk {
  return (disk) =>
    override(disk, {
      open: async (name: string, mode: OpenMode) => {
        const file = await disk.open(name, mode)
        return path.test(name) ? override<DiskFile>(file, { sync: async () => {} }) : file
      },
    })
}

/** Also bypasses the write-ahead log, whose flush would make the records of these segments durable anyway. */
function withoutFlushOfSegments(path: RegExp): PlantedBug {
  return {
    wrapDisk: (disk) => withoutLossDetection(withoutFlushOf(path)(disk)),
    patch: () => replaceMethod(WriteAheadLog.prototype, 'accepts', () => false),
  }
}

/** Hides the files from which a node learns what it had flushed. It would report the loss before a client sees it. */
function withoutLossDetection(disk: Disk): Disk {
  return override(disk, {
    stat: async (path: string) => (FLUSH_EVIDENCE.test(path) ? null : await disk.stat(path)),
    list: async (path: string) => (await disk.list(path)).filter(({ name }) => !FLUSH_EVIDENCE.test(name)),
  })
}

function withoutDirectoryFlush(disk: Disk): Disk {
  return override(disk, { syncDir: async () => {} })
}
