/** Recovers from the loss of a majority of the controllers. It works offline, on the log of one survivor. */
import { type Clock, type Disk, readExisting, replaceWhole, ZERO_UUID } from '@ottla/base'
import type { MetadataRecord } from '@ottla/protocol'
import { leaderChangeBatch, metadataBatch } from './control-batches.ts'
import { nullIfDamaged } from './errors.ts'
import { METADATA_LOG_DIR } from './metadata-dir.ts'
import type { Voter } from './quorum/interface.ts'
import { votersRecordOf } from './quorum/voter-set.ts'
import { readQuorumState, writeQuorumState } from './quorum-state.ts'
import { setAside } from './set-aside.ts'
import type { StoredLog } from './stored-log.ts'

/** Other nodes may have seen epochs that the survivor has missed. The new epoch must be later than all of them. */
export const EPOCH_GAP = 1000
const RECORDS_PER_BATCH = 1000

/**
 * Makes `voter` the only voter. It appends the batch with which a leader begins an epoch and changes the voters
 * (KIP-853), so all earlier records stay, and the next start commits them. Static voters become a dynamic quorum.
 * `records` follow in the new epoch. Throws AppendError and DiskError.
 */
export async function recoverQuorum(
  log: StoredLog,
  voter: Voter,
  nowMs: number,
  records: readonly MetadataRecord[],
): Promise<void> {
  const leaderEpoch = Math.max(log.quorumState?.leaderEpoch ?? 0, log.lastEpoch) + EPOCH_GAP
  const noVote = { leaderId: -1, votedId: -1, votedDirectoryId: ZERO_UUID, currentVoters: [] }
  await log.writeQuorumState({ version: 1, leaderEpoch, ...noVote })
  const position = { baseOffset: log.endOffset, leaderEpoch, timestampMs: nowMs }
  log.append(leaderChangeBatch(position, voter.id, { kraftVersion: 1, voters: votersRecordOf([voter]) }))
  for (let start = 0; start < records.length; start += RECORDS_PER_BATCH) {
    log.append(
      metadataBatch({ ...position, baseOffset: log.endOffset }, records.slice(start, start + RECORDS_PER_BATCH)),
    )
  }
  await log.flush()
  await log.markCaughtUp()
}

/**
 * Replaces the log in `metadataLogDir` with that of another node. It counts as incomplete until `recoverQuorum` has
 * finished. The old files are set aside. Throws DiskError.
 */
export async function importMetadataLog(
  { disk, clock }: { readonly disk: Disk; readonly clock: Clock },
  sourceLogDir: string,
  metadataLogDir: string,
): Promise<void> {
  const source = `${sourceLogDir}/${METADATA_LOG_DIR}`
  const target = `${metadataLogDir}/${METADATA_LOG_DIR}`
  await disk.makeDir(target)
  const ownState = await readQuorumState(disk, target).catch(nullIfDamaged)
  await setAside(disk, clock, target)
  for (const { name, isDirectory } of await disk.list(source)) {
    if (!isDirectory) await replaceWhole(disk, `${target}/${name}`, await readExisting(disk, `${source}/${name}`))
  }
  // An earlier recovery of this node may have used an epoch that the source has never seen.
  const sourceEpoch = (await readQuorumState(disk, source))?.leaderEpoch ?? 0
  if (ownState !== null && ownState.leaderEpoch > sourceEpoch) await writeQuorumState(disk, target, ownState)
}
