/** Names and sizes of Kafka's files, in one place for writer, reader, loader and tools. FORMAT.md explains them. */

export const LOG_SUFFIX = '.log'
export const INDEX_SUFFIX = '.index'
export const TIME_INDEX_SUFFIX = '.timeindex'
export const TXN_INDEX_SUFFIX = '.txnindex'
export const SNAPSHOT_SUFFIX = '.snapshot'
/** The file is scheduled for deletion. Startup recovery removes any that remain. */
export const DELETED_SUFFIX = '.deleted'
/** Unfinished output of compaction. */
export const CLEANED_SUFFIX = '.cleaned'
/** Finished output of compaction. It replaces the segments that it covers. */
export const SWAP_SUFFIX = '.swap'
export const TEMPORARY_SUFFIX = '.tmp'
/** Specific to Ottla: a damaged segment quarantined by recovery. The partition stays offline while the file exists. */
export const CORRUPT_SUFFIX = '.corrupt'
/** Specific to Ottla: the original of a salvaged segment. Nothing reads it, and an operator may delete it. */
export const DAMAGED_SUFFIX = '.damaged'

export const LEADER_EPOCH_FILE = 'leader-epoch-checkpoint'
export const PARTITION_METADATA_FILE = 'partition.metadata'

export const DELETE_DIR_SUFFIX = '-delete'
export const FUTURE_DIR_SUFFIX = '-future'
/** The metadata does not assign this partition to the broker. Only an operator removes it, except for a `MovedLog`. */
export const STRAY_DIR_SUFFIX = '-stray'

export const OFFSET_INDEX_ENTRY_SIZE = 8
export const TIME_INDEX_ENTRY_SIZE = 12
export const TXN_INDEX_ENTRY_SIZE = 34

export const OFFSET_DIGITS = 20
/** Relative offsets of the indexes are int32. */
export const MAX_RELATIVE_OFFSET = 0x7fffffff
/** The largest offset gap at the beginning of a new segment: half the range that its indexes can address. */
export const MAX_LEADING_GAP: number = 2 ** 30

/** `123` and `.log` -> `00000000000000000123.log`. */
export function segmentFileName(offset: number, suffix: string): string {
  return String(offset).padStart(OFFSET_DIGITS, '0') + suffix
}

/**
 * The offset in a file name of the form `<20 digits><suffix>`. null for other names, and for offsets above the safe
 * integers.
 */
export function offsetOfFileName(name: string, suffix: string): number | null {
  if (name.length !== OFFSET_DIGITS + suffix.length || !name.endsWith(suffix)) return null
  const digits = name.slice(0, OFFSET_DIGITS)
  if (!/^\d+$/.test(digits)) return null
  const offset = Number(digits)
  return Number.isSafeInteger(offset) ? offset : null
}

/** `orders-3` -> topic and partition; null if no partition has such a directory. */
export function parsePartitionDir(name: string): { topic: string; partition: number } | null {
  const dash = name.lastIndexOf('-')
  if (dash <= 0 || name.includes('.', dash)) return null
  const digits = name.slice(dash + 1)
  if (!/^\d{1,10}$/.test(digits)) return null
  return { topic: name.slice(0, dash), partition: Number(digits) }
}

/**
 * A name like `orders-3.<32 hex>-delete`. A long topic name is cut, so that the whole name has at most 255 characters.
 */
export function suffixedDirName(topic: string, partition: number, uniqueHex: string, suffix: string): string {
  const tail = `-${partition}.${uniqueHex}${suffix}`
  return topic.slice(0, 255 - tail.length) + tail
}
