/** Loads quorum-state, the snapshots, the log and the voter history, and performs crash recovery. */
import { CONFIG_OPTION, METADATA_TOPIC_ID, parentOf } from '@ottla/base'
import { CorruptLogError, DEFAULT_LOG_CONFIG, PartitionLog } from '@ottla/log'
import { raiseCommittedOffset, readCommitCheckpoint } from './commit-checkpoint.ts'
import { newControlState } from './control-batches.ts'
import { DamagedMetadataError, RESET_METADATA_ADVICE } from './errors.ts'
import { scanVoters } from './log-batches.ts'
import { METADATA_LOG_DIR } from './metadata-dir.ts'
import { DEFAULT_METADATA_LOG_CONFIG, type StoredLogOptions } from './options.ts'
import { QUORUM_STATE_FILE, type QuorumState, readQuorumState } from './quorum-state.ts'
import { isCatchingUp, setAside } from './set-aside.ts'
import { SnapshotStore } from './snapshot-store.ts'
import { VoterHistory } from './voter-history.ts'

const SOLE_COPY_ADVICE = `There is no other controller with a copy of the metadata. To preview the loss and rebuild the metadata from what is intact, run \`ottla storage accept-loss ${CONFIG_OPTION}\``

export interface RecoveredLog {
  readonly quorumState: QuorumState | null
  readonly isCatchingUp: boolean
  readonly log: PartitionLog
  readonly store: SnapshotStore
  readonly voters: VoterHistory
  /** From the commit checkpoint. */
  readonly committedOffset: number
  readonly fullyReplicatedOffset: number
  /** The size of the batches after the newest snapshot. */
  readonly bytesSinceSnapshot: number
}

/** Throws DamagedMetadataError and DiskError. */
export async function openStoredLog(options: StoredLogOptions): Promise<RecoveredLog> {
  const { disk, clock } = options.world
  const dir = `${options.metadataLogDir}/${METADATA_LOG_DIR}`
  if ((await disk.stat(dir)) === null) {
    await disk.makeDir(dir)
    await disk.syncDir(parentOf(dir))
  }
  // Read this before any repair, so that a failed start leaves the directory unchanged.
  const quorumState = await readQuorumState(disk, dir).catch((error: unknown) => {
    if (!(error instanceof DamagedMetadataError)) throw error
    const advice = options.canReplicate === true ? RESET_METADATA_ADVICE : SOLE_COPY_ADVICE
    throw new DamagedMetadataError(`${error.message}. ${advice}`, { cause: error })
  })
  await raiseCommittedOffset(disk, options.metadataLogDir, options.minCommittedOffset ?? 0)
  const records = await openRecords(options, dir).catch(async (error: unknown) => {
    if (!(error instanceof DamagedMetadataError || error instanceof CorruptLogError)) throw error
    if (options.canReplicate !== true) {
      throw new DamagedMetadataError(`${error.message}. ${SOLE_COPY_ADVICE}`, { cause: error })
    }
    const aside = await setAside(disk, clock, dir, { keep: [QUORUM_STATE_FILE] })
    const message =
      'the metadata log is damaged. This node will replicate it again, and will not vote until then. The other controllers must have a majority without it'
    options.world.logger.child('raft').log('error', message, { problem: error.message, aside })
    return await openRecords(options, dir)
  })
  return { quorumState, isCatchingUp: await isCatchingUp(disk, dir), ...records }
}

async function openRecords(
  options: StoredLogOptions,
  dir: string,
): Promise<Omit<RecoveredLog, 'quorumState' | 'isCatchingUp'>> {
  const { disk, clock } = options.world
  const { offset: committedOffset, fullyReplicatedOffset } = await readCommitCheckpoint(disk, options.metadataLogDir)
  const store = await SnapshotStore.open(disk, clock, dir)
  const { kraftVersion, voters } = store.latest === null ? newControlState() : (await store.read(store.latest)).control
  const end = store.latest?.offset ?? 0
  // With --no-initial-controllers, Kafka 4.4 writes a kraft.version without voters. The leader's log provides both.
  const isJoining = end === 0 && voters === null
  // The bootstrap snapshot ends at 0. Its voters get the offset -1, because they are not in the log yet.
  const history = new VoterHistory({ offset: end - 1, kraftVersion: isJoining ? 0 : kraftVersion, voters })
  // A crash while a leader's snapshot replaces the log leaves fewer records than were committed, but loses none.
  const log = await openLog(options, dir, committedOffset > end ? committedOffset : 0)
  try {
    await reconcileWithSnapshots(log, store, dir)
    return {
      log,
      store,
      voters: history,
      committedOffset,
      fullyReplicatedOffset,
      bytesSinceSnapshot: await scanVoters(log, end, history, dir),
    }
  } catch (error) {
    await log.abandon()
    throw error
  }
}

async function openLog({ world, config }: StoredLogOptions, dir: string, recoveryPoint: number): Promise<PartitionLog> {
  const { segmentBytes, segmentMs, durability } = { ...DEFAULT_METADATA_LOG_CONFIG, ...config }
  // Only snapshots decide what is deleted, so the log's own retention is off.
  const logConfig = { ...DEFAULT_LOG_CONFIG, segmentBytes, segmentMs, durability, retentionBytes: -1, retentionMs: -1 }
  const log = await PartitionLog.open({
    dir,
    topic: '__cluster_metadata',
    partition: 0,
    topicId: METADATA_TOPIC_ID,
    config: logConfig,
    recoveryPoint,
    verifiesAllSegments: true,
    world,
  })
  if (log.state !== 'online') {
    throw log.problem ?? new DamagedMetadataError(`cannot open ${dir}: the log is ${log.state}`)
  }
  return log
}

/** Ensures that there is no gap between the latest snapshot and the log. */
async function reconcileWithSnapshots(log: PartitionLog, store: SnapshotStore, dir: string): Promise<void> {
  const latest = store.latest ?? { offset: 0, epoch: 0 }
  const oldest = store.oldest?.offset ?? 0
  if (log.endOffset < latest.offset || Math.max(log.latestEpoch, 0) < latest.epoch) {
    // The snapshot came from a leader, and the process crashed before it could replace the log. The old records are not
    // needed.
    await log.truncateFullyAndStartAt(latest.offset)
  } else if (log.logStartOffset > latest.offset) {
    throw new DamagedMetadataError(
      `${dir}: the log begins at offset ${log.logStartOffset}, but the newest snapshot ends at ${latest.offset}. The records in between are missing`,
    )
  }
  log.updateHighWatermark(latest.offset)
  if (log.logStartOffset < oldest) await log.deleteSegmentsBelow(oldest)
}
