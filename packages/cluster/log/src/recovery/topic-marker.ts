/**
 * An empty file whose name has the log's topic id. If a topic is recreated between the two passes of a copy, the second
 * pass overwrites `partition.metadata`, but keeps every old file that the new log lacks. Nothing in a segment, an index
 * or a snapshot names its topic, so only the second marker reveals the mixture.
 */
import { type Disk, forEachConcurrently, type Uuid } from '@ottla/base'
import { isNoSpace } from '../directory/no-space.ts'
import type { PartitionFiles } from './partition-files.ts'

const PREFIX = 'ottla-topic-'
const CONCURRENT_LISTINGS = 8

/** A partition's directory has the files of two topics, and it is unknown which belong to which. */
export class MixedLogError extends Error {
  override name = 'MixedLogError'
}

export function isTopicMarker(name: string): boolean {
  return name.startsWith(PREFIX)
}

/** An existing marker stays even if the id was corrected since, so that only a copy can add a second one. */
export async function addTopicMarker(files: PartitionFiles, topicId: Uuid): Promise<void> {
  if (files.names.values().some(isTopicMarker)) return
  try {
    await files.addEmpty(PREFIX + topicId)
  } catch (error) {
    // The next startup tries again.
    if (!isNoSpace(error)) throw error
  }
}

/** Throws MixedLogError and DiskError. */
export async function refuseMixedLogs(disk: Disk, partitionDirs: readonly string[]): Promise<void> {
  const mixed: string[] = []
  await forEachConcurrently(partitionDirs, CONCURRENT_LISTINGS, async (dir) => {
    if ((await disk.list(dir)).filter(({ name }) => isTopicMarker(name)).length > 1) mixed.push(dir)
  })
  if (mixed.length === 0) return
  throw new MixedLogError(
    `the files of two topics are mixed in ${mixed.sort().join(', ')}: a copy has kept those of a deleted topic with the same name. Repeat the copy with \`rsync -a --delete\`. If the original is gone, see "Copy a log directory" in the runbook`,
  )
}
