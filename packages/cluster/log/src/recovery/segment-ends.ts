/** Finds where a sealed segment really ends, from its last batches and the last entries of its indexes. */
import { readInt64 } from '@ottla/protocol'
import {
  INDEX_SUFFIX,
  LOG_SUFFIX,
  OFFSET_INDEX_ENTRY_SIZE,
  segmentFileName,
  TIME_INDEX_ENTRY_SIZE,
  TIME_INDEX_SUFFIX,
} from '../segment/format.ts'
import { type ScanEnd, scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import type { PartitionFiles } from './partition-files.ts'

/** Scans from the last index entry. The entry may be wrong, so a fault is confirmed by a scan of the whole segment. */
export async function scanLastBatches(files: PartitionFiles, baseOffset: number): Promise<ScanEnd> {
  const entry = await lastEntry(files, baseOffset, INDEX_SUFFIX, OFFSET_INDEX_ENTRY_SIZE)
  const position = entry?.readInt32BE(4) ?? 0
  const file = await files.disk.open(files.path(segmentFileName(baseOffset, LOG_SUFFIX)), 'read')
  const segment = { baseOffset, writtenSize: file.openedSize }
  try {
    if (position > 0 && position < file.openedSize) {
      const end = await scanBatches(file, scanOptionsFrom(segment, position), () => {})
      if (end.fault === null) return end
    }
    return await scanBatches(file, scanOptionsFrom(segment, 0), () => {})
  } finally {
    await file.close()
  }
}

/** True if an index names an offset from `from` to `to`, which follow the last batch of the segment `baseOffset`. */
export async function isGapIndexed(
  files: PartitionFiles,
  baseOffset: number,
  from: number,
  to: number,
): Promise<boolean> {
  const orphans = files.offsetsOf(TIME_INDEX_SUFFIX).filter((base) => base > baseOffset && base < to)
  for (const base of [baseOffset, ...orphans]) {
    if ((await indexedOffsets(files, base)).some((offset) => offset >= from && offset < to)) return true
  }
  return false
}

/** The offsets in the last entries of both indexes. Kafka fills the files of an open index with zeros. */
async function indexedOffsets(files: PartitionFiles, base: number): Promise<number[]> {
  const byOffset = await lastEntry(files, base, INDEX_SUFFIX, OFFSET_INDEX_ENTRY_SIZE)
  const byTime = await lastEntry(files, base, TIME_INDEX_SUFFIX, TIME_INDEX_ENTRY_SIZE)
  return [
    ...(byOffset !== null && byOffset.readInt32BE(4) > 0 ? [base + byOffset.readInt32BE(0)] : []),
    ...(byTime !== null && readInt64(byTime, 0) > 0 ? [base + byTime.readInt32BE(8)] : []),
  ]
}

async function lastEntry(files: PartitionFiles, base: number, suffix: string, size: number): Promise<Buffer | null> {
  if (!files.has(base, suffix)) return null
  const file = await files.disk.open(files.path(segmentFileName(base, suffix)), 'read')
  try {
    if (file.openedSize === 0 || file.openedSize % size !== 0) return null
    const entry = Buffer.alloc(size)
    await file.read(entry, file.openedSize - size)
    return entry
  } finally {
    await file.close()
  }
}
