/**
 * Swaps the output of a compaction in for the segments that it covers. A crash can interrupt any step, and unflushed
 * directory entries may be lost in any order, so each step is flushed before the next:
 *
 * 1. Rename the `.cleaned` files to `.swap`. While any `.cleaned` file remains, recovery keeps the old segments.
 * 2. Delete the old files. From here on, recovery completes the swap.
 * 3. Give the `.swap` files their final names.
 */

import type { LogCore } from '../log-core.ts'
import { CLEANED_SUFFIX, SNAPSHOT_SUFFIX, SWAP_SUFFIX } from '../segment/format.ts'
import type { Segment } from '../segment/segment.ts'
import type { SegmentSnapshot } from '../state/segment-list.ts'
import { REWRITTEN_SUFFIXES } from './cleaned-segment.ts'

/** Requires the lease. Resolves to false, without replacing anything, if `old` has changed since the snapshot. */
export async function replaceSegments(
  log: LogCore,
  snapshot: SegmentSnapshot,
  old: readonly Segment[],
  cleaned: Segment,
): Promise<boolean> {
  if (!log.segments.isCurrent(snapshot, old)) return false
  await log.options.withdrawSegments?.(cleaned.baseOffset, old.at(-1)!.baseOffset + 1)
  // The tail includes removed records, and the new transaction index no longer says which of those were aborted.
  log.tail.dropSegments(old)
  try {
    await log.segments.replace(snapshot, old, cleaned, () => replaceFiles(log, old, cleaned))
  } catch (error) {
    // Even after ENOSPC: the swap is half done, and only startup recovery can complete it.
    log.failDirectory(error as Error)
    throw error
  }
  return true
}

async function replaceFiles(log: LogCore, old: readonly Segment[], cleaned: Segment): Promise<void> {
  const { disk, dir, reader } = log
  const names: string[] = []
  for (const suffix of REWRITTEN_SUFFIXES) {
    const path = cleaned.path(dir, suffix)
    if ((await disk.stat(path + CLEANED_SUFFIX)) !== null) names.push(path)
  }
  for (const path of names) await disk.rename(path + CLEANED_SUFFIX, path + SWAP_SUFFIX)
  await disk.syncDir(dir)
  for (const segment of old) {
    await reader.forget(segment)
    for (const suffix of REWRITTEN_SUFFIXES) await disk.remove(segment.path(dir, suffix))
    if (segment.baseOffset !== cleaned.baseOffset) await disk.remove(segment.path(dir, SNAPSHOT_SUFFIX))
  }
  await disk.syncDir(dir)
  for (const path of names) await disk.rename(path + SWAP_SUFFIX, path)
  await disk.syncDir(dir)
}
