/**
 * Ottla's extensions for data loss, as JSON in tagged fields that other implementations ignore. DescribeLogDirs lists
 * the losses of each replica, and AlterReplicaLogDirs accepts them.
 */
import { checkJsonSize } from '@ottla/base'
import type { UnknownTag } from './bytes/unknown-tags.ts'

/** On a partition of a DescribeLogDirs response: its `DataLoss` objects. */
const DATA_LOSSES_TAG = 20_315
/** On a directory of a DescribeLogDirs response: the `PartitionLoss` objects of replicas that have left the broker. */
const FORMER_LOSSES_TAG = 20_325
/**
 * On an AlterReplicaLogDirs request: the id of the loss to accept, as UTF-8. On the response: the reason for a failure,
 * or nothing after a success.
 */
export const ACCEPT_LOSS_TAG = 20_316
const MAX_DESCRIBED_RANGES = 5

/** A range of offsets whose records are missing. */
export interface LostOffsets {
  readonly from: number
  /** Exclusive. null if records may have existed from `from` on, but their number is unknown. */
  readonly to: number | null
}

/** Records that a partition has lost, or may have lost, and that no replica could restore. */
export interface DataLoss {
  /** Identifies exactly this report, so that an operator accepts only what was shown. */
  readonly id: string
  /** In ascending order. Empty if the damage has affected no record. */
  readonly ranges: readonly LostOffsets[]
  readonly reason: string
}

export interface PartitionLoss extends DataLoss {
  readonly topic: string
  readonly partition: number
}

export function encodeDataLosses(losses: readonly DataLoss[]): UnknownTag {
  const json = JSON.stringify(losses.map(({ id, ranges, reason }) => ({ id, ranges, reason })))
  return { tag: DATA_LOSSES_TAG, data: Buffer.from(json) }
}

export function encodeFormerLosses(losses: readonly PartitionLoss[]): UnknownTag {
  const fields = losses.map(({ topic, partition, id, ranges, reason }) => ({ topic, partition, id, ranges, reason }))
  return { tag: FORMER_LOSSES_TAG, data: Buffer.from(JSON.stringify(fields)) }
}

/** Returns none if the field is absent. Throws if it is malformed, because a loss must not go unnoticed. */
export function decodeDataLosses(tags: readonly UnknownTag[] | null): DataLoss[] {
  return decodeLosses(tags, DATA_LOSSES_TAG, isDataLoss)
}

/** Like `decodeDataLosses`. */
export function decodeFormerLosses(tags: readonly UnknownTag[] | null): PartitionLoss[] {
  return decodeLosses(tags, FORMER_LOSSES_TAG, isPartitionLoss)
}

function decodeLosses<T>(
  tags: readonly UnknownTag[] | null,
  wanted: number,
  isValid: (value: Partial<T> | null) => value is T,
): T[] {
  const field = tags?.find(({ tag }) => tag === wanted)
  if (field === undefined) return []
  checkJsonSize(field.data)
  const losses: unknown = JSON.parse(field.data.toString())
  if (Array.isArray(losses) && losses.every(isValid)) return losses
  throw new TypeError('the broker sent a malformed data loss report')
}

function isPartitionLoss(value: Partial<PartitionLoss> | null): value is PartitionLoss {
  return typeof value?.topic === 'string' && typeof value.partition === 'number' && isDataLoss(value)
}

function isDataLoss(value: Partial<DataLoss> | null): value is DataLoss {
  const isRange = (range: Partial<LostOffsets> | null): boolean =>
    typeof range?.from === 'number' && (range.to === null || typeof range.to === 'number')
  const hasRanges = Array.isArray(value?.ranges) && value.ranges.every(isRange)
  return hasRanges && typeof value.id === 'string' && typeof value.reason === 'string'
}

/** For example `offsets 10-19, 25 and any records from offset 40 on`. The ranges in the text are inclusive. */
export function describeLostOffsets(ranges: readonly LostOffsets[], maxRanges: number = MAX_DESCRIBED_RANGES): string {
  const known = ranges.flatMap(({ from, to }) => {
    if (to === null) return []
    return to === from + 1 ? `${from}` : `${from}-${to - 1}`
  })
  const parts: string[] = []
  if (known.length > 0) {
    parts.push(`${/^\d+$/.test(known.join()) ? 'offset' : 'offsets'} ${known.slice(0, maxRanges).join(', ')}`)
  }
  if (known.length > maxRanges) parts.push(`${known.length - maxRanges} more`)
  const open = ranges.find(({ to }) => to === null)
  if (open !== undefined) parts.push(`any records from offset ${open.from} on`)
  return parts.join(' and ') || 'no records'
}
