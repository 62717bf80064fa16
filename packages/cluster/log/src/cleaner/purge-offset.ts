/**
 * The file that holds a log's purge offset. Compaction has removed no tombstone or transaction marker at or above that
 * offset, and no record in the log is cancelled by a tombstone below it that the log lacks. Apache Kafka ignores the
 * file.
 */
import { replaceWhole } from '@ottla/base'
import { decodeVersionedFile, encodeVersionedFile } from '../directory/versioned-file.ts'
import type { LogCore } from '../log-core.ts'
import type { PartitionFiles } from '../recovery/partition-files.ts'
import type { OpenLogOptions } from '../types.ts'

const FILE_NAME = 'ottla-purge-offset'
const VERSION = 1

/** 0 without a file. If it is damaged, any committed tombstone may have been removed. */
export async function readPurgeOffset(files: PartitionFiles, options: OpenLogOptions): Promise<number> {
  const bytes = await files.read(FILE_NAME)
  if (bytes === null) return 0
  const content = decodeVersionedFile<{ offset: number }>(files.path(FILE_NAME), bytes, VERSION)
  return content?.offset ?? Math.max(options.cleanedOffset ?? 0, options.highWatermark ?? 0)
}

/** Requires the lease. Throws DiskError. */
export async function writePurgeOffset(log: LogCore, offset: number): Promise<void> {
  await replaceWhole(log.disk, `${log.dir}/${FILE_NAME}`, encodeVersionedFile(VERSION, { offset }))
  log.purgeOffset = offset
}
