/**
 * Reads the first records of an empty metadata log, which formatting has written. Apache Kafka 4.4 writes them into the
 * snapshot at offset 0, together with the voters. Older versions and Ottla write them into `bootstrap.checkpoint`, a
 * snapshot file without voters.
 */
import { type Clock, type Disk, readWhole, replaceWhole } from '@ottla/base'
import type { MetadataRecord } from '@ottla/protocol'
import { METADATA_LOG_DIR } from './metadata-dir.ts'
import { BOOTSTRAP_SNAPSHOT_ID, decodeSnapshot, encodeSnapshot, snapshotFileName } from './snapshot-file.ts'

const BOOTSTRAP_FILE = 'bootstrap.checkpoint'

/**
 * null if neither file has such records, as in directories from before Kafka 3.3. Throws DamagedMetadataError and
 * DiskError.
 */
export async function readBootstrapRecords(disk: Disk, metadataLogDir: string): Promise<MetadataRecord[] | null> {
  const snapshot = `${metadataLogDir}/${METADATA_LOG_DIR}/${snapshotFileName(BOOTSTRAP_SNAPSHOT_ID)}`
  // If the directory was formatted before 4.4, the snapshot has only the voters.
  for (const path of [snapshot, `${metadataLogDir}/${BOOTSTRAP_FILE}`]) {
    const bytes = await readWhole(disk, path)
    const records = bytes === null ? [] : decodeSnapshot(bytes, path).records
    if (records.length > 0) return records
  }
  return null
}

/** Resolves when the file is flushed. */
export async function writeBootstrapCheckpoint(
  disk: Disk,
  clock: Clock,
  logDir: string,
  records: readonly MetadataRecord[],
): Promise<void> {
  const content = { epoch: 0, lastContainedLogTimeMs: 0, quorum: null, records }
  const bytes = Buffer.concat([...encodeSnapshot(content, () => clock.now())])
  await replaceWhole(disk, `${logDir}/${BOOTSTRAP_FILE}`, bytes)
}
