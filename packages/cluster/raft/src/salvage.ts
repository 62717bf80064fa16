/** Reads what is intact in a damaged metadata log, and replaces the log with a snapshot. The node must be stopped. */
import { type Clock, type Disk, readExisting, ZERO_UUID } from '@ottla/base'
import { visitIntactBatches } from '@ottla/log'
import {
  batchBaseOffset,
  batchLastOffset,
  batchLeaderEpoch,
  isControlBatch,
  type MetadataRecord,
} from '@ottla/protocol'
import { readCommittedOffset } from './commit-checkpoint.ts'
import { type DynamicQuorum, newControlState, readControlBatch } from './control-batches.ts'
import { nullIfDamaged } from './errors.ts'
import { METADATA_LOG_DIR } from './metadata-dir.ts'
import { readQuorumState, writeQuorumState } from './quorum-state.ts'
import { EPOCH_GAP } from './recover-quorum.ts'
import { setAside } from './set-aside.ts'
import {
  BOOTSTRAP_SNAPSHOT_ID,
  type DecodedSnapshot,
  decodeSnapshot,
  parseSnapshotId,
  readMetadataBatch,
  type SnapshotId,
  snapshotFileName,
} from './snapshot-file.ts'
import { SnapshotStore } from './snapshot-store.ts'

/** Lost offsets. `to` is exclusive. */
interface MetadataGap {
  readonly type: 'gap'
  readonly from: number
  readonly to: number
}

export interface IntactMetadata {
  /** The records of the newest intact snapshot and of the log after it, in order. */
  readonly entries: readonly (MetadataRecord | MetadataGap)[]
  readonly committedOffset: number
  /** The highest offset and record epoch of which any file has evidence. */
  readonly end: SnapshotId
  /** null if the voters are static or were lost. */
  readonly quorum: DynamicQuorum | null
}

/** The metadata before `offset`, from outside the metadata directory. */
export interface MetadataCopy extends SnapshotId {
  readonly records: readonly MetadataRecord[]
}

/**
 * Starts from `copy` if it covers lost records. Changes nothing. Throws DiskError, and DamagedMetadataError if an
 * intact batch has an unknown record.
 */
export async function readIntactMetadata(
  disk: Disk,
  metadataLogDir: string,
  copy: MetadataCopy | null = null,
): Promise<IntactMetadata> {
  const own = await readFrom(disk, metadataLogDir, null)
  const intactEnd = own.entries.find((entry) => entry.type === 'gap')?.from ?? own.end.offset
  if (copy === null || copy.offset <= intactEnd) return own
  const merged = await readFrom(disk, metadataLogDir, copy)
  return { ...merged, quorum: own.quorum }
}

async function readFrom(disk: Disk, metadataLogDir: string, copy: MetadataCopy | null): Promise<IntactMetadata> {
  const dir = `${metadataLogDir}/${METADATA_LOG_DIR}`
  const names = (await disk.stat(dir)) === null ? [] : (await disk.list(dir)).map(({ name }) => name).sort()
  const snapshotIds = names.flatMap((name) => parseSnapshotId(name) ?? []).reverse()
  const newest = snapshotIds[0] ?? BOOTSTRAP_SNAPSHOT_ID
  const snapshot = await firstIntactSnapshot(disk, dir, snapshotIds)
  const control = snapshot?.control ?? newControlState()
  const base = copy ?? snapshot
  const entries: (MetadataRecord | MetadataGap)[] = [...(base?.records ?? [])]
  const committedOffset = await readCommittedOffset(disk, metadataLogDir)
  let offset = base?.offset ?? 0
  let epoch = Math.max(newest.epoch, base?.epoch ?? 0)
  const skipTo = (to: number): void => {
    if (to <= offset) return
    entries.push({ type: 'gap', from: offset, to })
    offset = to
  }
  await visitIntactBatches(disk, dir, { maxEndOffset: committedOffset || Infinity }, (buffer, position) => {
    if (batchLastOffset(buffer, position) < offset) return
    skipTo(batchBaseOffset(buffer, position))
    const records: MetadataRecord[] = []
    if (isControlBatch(buffer, position)) readControlBatch(control, buffer, position, dir)
    else readMetadataBatch(buffer, position, dir, records)
    for (const record of records) entries.push(record)
    offset = batchLastOffset(buffer, position) + 1
    epoch = Math.max(epoch, batchLeaderEpoch(buffer, position))
  })
  skipTo(Math.max(committedOffset, newest.offset))
  // Without the checkpoint, nothing proves that the log ended here. Neither does a copy, which lags behind.
  if (committedOffset === 0 || offset === copy?.offset) skipTo(offset + 1)
  const { kraftVersion, voters } = control
  return { entries, committedOffset, end: { offset, epoch }, quorum: voters === null ? null : { kraftVersion, voters } }
}

async function firstIntactSnapshot(
  disk: Disk,
  dir: string,
  ids: readonly SnapshotId[],
): Promise<(DecodedSnapshot & SnapshotId) | null> {
  for (const id of ids) {
    const path = `${dir}/${snapshotFileName(id)}`
    const snapshot = await readExisting(disk, path)
      .then((bytes) => decodeSnapshot(bytes, path))
      .catch(nullIfDamaged)
    if (snapshot !== null) return { ...snapshot, ...id }
  }
  return null
}

export interface ReplacementSnapshot extends Pick<IntactMetadata, 'end' | 'quorum'> {
  readonly records: readonly MetadataRecord[]
}

/**
 * Resolves to the directory with the old files. The snapshot is written first and covers all of them, so a second
 * attempt after a crash starts from it. Throws DiskError.
 */
export async function replaceMetadataLog(
  { disk, clock }: { readonly disk: Disk; readonly clock: Clock },
  metadataLogDir: string,
  { end, quorum, records }: ReplacementSnapshot,
): Promise<string> {
  const dir = `${metadataLogDir}/${METADATA_LOG_DIR}`
  await disk.makeDir(dir)
  await disk.syncDir(metadataLogDir)
  const state = await readQuorumState(disk, dir).catch(nullIfDamaged)
  const store = await SnapshotStore.open(disk, clock, dir)
  await store.write(end, { epoch: end.epoch, lastContainedLogTimeMs: clock.now(), quorum, records })
  const aside = await setAside(disk, clock, dir, { keep: [snapshotFileName(end)], mustCatchUp: false })
  await writeQuorumState(disk, dir, {
    version: quorum === null ? 0 : 1,
    leaderEpoch: Math.max(state?.leaderEpoch ?? 0, end.epoch) + EPOCH_GAP,
    leaderId: -1,
    votedId: -1,
    votedDirectoryId: ZERO_UUID,
    currentVoters: state?.currentVoters ?? [],
  })
  return aside
}
