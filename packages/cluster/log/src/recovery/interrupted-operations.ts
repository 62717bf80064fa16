/** Completes or rolls back compactions and deletions that a crash interrupted, or that a copy caught halfway. */

import { minOf } from '@ottla/base/arrays'
import { lastOffsetOf } from '@ottla/protocol'
import { localStartOf } from '../directory/segment-inventory.ts'
import {
  CLEANED_SUFFIX,
  DAMAGED_SUFFIX,
  DELETED_SUFFIX,
  INDEX_SUFFIX,
  LEADER_EPOCH_FILE,
  LOG_SUFFIX,
  OFFSET_DIGITS,
  offsetOfFileName,
  PARTITION_METADATA_FILE,
  SWAP_SUFFIX,
  segmentFileName,
  TEMPORARY_SUFFIX,
  TIME_INDEX_SUFFIX,
  TXN_INDEX_SUFFIX,
} from '../segment/format.ts'
import { scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import { Segment } from '../segment/segment.ts'
import type { LogWorld, OpenLogOptions } from '../types.ts'
import type { PartitionFiles } from './partition-files.ts'
import { scanLastBatches } from './segment-ends.ts'

/**
 * Compaction renames its finished output to `.swap`. From then on it replaces the segments that it covers. If a file
 * with the same or an earlier offset is still called `.cleaned`, the output is not finished, and the original segments
 * exist.
 */
export async function finishSwaps(files: PartitionFiles, options: OpenLogOptions): Promise<void> {
  const unfinished = minOf([...files.names].filter((name) => name.endsWith(CLEANED_SUFFIX)).map(offsetIn))
  for (const swap of swapsIn(files)) {
    if (offsetIn(swap) >= unfinished || isLeftover(files, offsetIn(swap), options)) await files.remove(swap)
  }
  for (const swap of swapsIn(files)) {
    const base = offsetOfFileName(targetOf(swap), LOG_SUFFIX)
    if (base !== null) await removeCovered(files, swap, base)
  }
  // The indexes of replaced segments would look like those of lost ones.
  if (swapsIn(files).length > 0) await removeOrphanedIndexes(files)
  // Flush the removals first. Otherwise a power cut could bring back an old segment beside the one that replaces it.
  await files.syncDirectory()
  for (const swap of swapsIn(files)) await files.rename(swap, targetOf(swap))
}

/**
 * True if a copy in two passes has kept the output of a swap that was completed long ago. A swap in progress has
 * withdrawn its segments from the inventory.
 */
function isLeftover(files: PartitionFiles, base: number, { inventory = [] }: OpenLogOptions): boolean {
  return (
    files.has(base, LOG_SUFFIX) && inventory.some(({ baseOffset, isRequired }) => baseOffset === base && isRequired)
  )
}

/** The offset in the name of any file of a segment. */
function offsetIn(name: string): number {
  return offsetOfFileName(name, name.slice(OFFSET_DIGITS)) ?? Infinity
}

function swapsIn({ names }: PartitionFiles): string[] {
  return [...names].filter((name) => name.endsWith(SWAP_SUFFIX))
}

function targetOf(swap: string): string {
  return swap.slice(0, -SWAP_SUFFIX.length)
}

async function removeCovered(files: PartitionFiles, swap: string, base: number): Promise<void> {
  const file = await files.disk.open(files.path(swap), 'read')
  let end = base
  try {
    const whole = { ...scanOptionsFrom(new Segment(base, 0), 0), size: file.openedSize }
    await scanBatches(file, whole, (buffer, position) => {
      end = lastOffsetOf(buffer, position) + 1
    })
  } finally {
    await file.close()
  }
  for (const other of files.offsetsOf(LOG_SUFFIX)) {
    if (other >= base && other < end) await files.removeSegment(other)
  }
}

/** Removes files that were marked for deletion, and unfinished files. */
export async function removeLeftovers(files: PartitionFiles): Promise<void> {
  for (const name of files.names) {
    if (name.endsWith(DELETED_SUFFIX) || name.endsWith(CLEANED_SUFFIX) || isOurTemporary(name)) await files.remove(name)
  }
}

/**
 * A copy that is made in two passes retains segments that compaction has since merged into an earlier one. They would
 * hide its records. They are unlisted, and the merged segment is listed and ends exactly where a later one begins.
 */
export async function setAsideMergedSegments(
  files: PartitionFiles,
  { inventory = [], world }: OpenLogOptions,
): Promise<void> {
  const listed = new Set(inventory.filter(({ isRequired }) => isRequired).map(({ baseOffset }) => baseOffset))
  const bases = files.offsetsOf(LOG_SUFFIX)
  for (const [index, base] of bases.entries()) {
    const next = bases[index + 1]
    if (!listed.has(base) || next === undefined || next === bases.at(-1) || listed.has(next)) continue
    const { fault, lastOffset } = await scanLastBatches(files, base)
    const leftovers = bases.filter((other) => other > base && other <= lastOffset)
    if (fault !== null || !bases.includes(lastOffset + 1) || leftovers.some((other) => listed.has(other))) continue
    for (const leftover of leftovers) await setAsideLeftover(files, leftover, world, 'compaction')
  }
}

/**
 * Such a copy also retains segments that a tiered log has removed after their upload. Those that do not connect with
 * the first local segment would look like damage. The others are harmless, and an operator may have restored them.
 */
export async function setAsideTieredSegments(
  files: PartitionFiles,
  { inventory = [], world }: OpenLogOptions,
): Promise<void> {
  const localStart = localStartOf(inventory)
  if (!files.has(localStart, LOG_SUFFIX)) return
  const leftovers = files.offsetsOf(LOG_SUFFIX).filter((base) => base < localStart)
  for (let next = localStart; leftovers.length > 0; next = leftovers.pop()!) {
    const { fault, lastOffset } = await scanLastBatches(files, leftovers.at(-1)!)
    if (fault !== null || lastOffset + 1 < next) break
  }
  for (const leftover of leftovers) await setAsideLeftover(files, leftover, world, 'its remote copy')
}

async function setAsideLeftover(
  files: PartitionFiles,
  baseOffset: number,
  { clock, logger }: LogWorld,
  replacement: string,
): Promise<void> {
  const name = segmentFileName(baseOffset, LOG_SUFFIX)
  const keptAs = `${name}.${Math.round(clock.now())}${DAMAGED_SUFFIX}`
  await files.rename(name, keptAs)
  await files.removeSegment(baseOffset)
  const message = `set aside a leftover segment that ${replacement} has replaced; the file can be deleted`
  logger.log('warn', message, { file: files.path(keptAs) })
}

/** Removes the indexes without a segment. */
export async function removeOrphanedIndexes(files: PartitionFiles): Promise<void> {
  for (const name of files.names) {
    for (const suffix of [INDEX_SUFFIX, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX]) {
      const base = offsetOfFileName(name, suffix)
      if (base === null || files.has(base, LOG_SUFFIX) || files.has(base, LOG_SUFFIX + SWAP_SUFFIX)) continue
      await files.remove(name)
    }
  }
}

function isOurTemporary(name: string): boolean {
  return name === LEADER_EPOCH_FILE + TEMPORARY_SUFFIX || name === PARTITION_METADATA_FILE + TEMPORARY_SUFFIX
}
