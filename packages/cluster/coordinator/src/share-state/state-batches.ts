import { createShareSnapshotValueStateBatch, type ShareSnapshotValueStateBatch } from '@ottla/protocol'

/** Neighbouring records with the same delivery state and count. */
export type StateBatch = Omit<ShareSnapshotValueStateBatch, 'unknownTags'>

/**
 * Merges batches that may overlap. The result is sorted, has no overlaps, and has no records below `startOffset`. If
 * several batches have the same record, the one with the highest delivery count wins, and then the one with the highest
 * state. Both only grow while a group works on a record.
 */
export function mergeStateBatches(batches: readonly StateBatch[], startOffset: number): ShareSnapshotValueStateBatch[] {
  const sorted = batches
    .filter(({ firstOffset, lastOffset }) => lastOffset >= Math.max(firstOffset, startOffset))
    .map((batch) => ({ ...batch, firstOffset: Math.max(batch.firstOffset, startOffset) }))
    .sort((a, b) => a.firstOffset - b.firstOffset)
  const merged: ShareSnapshotValueStateBatch[] = []
  let overlapping: StateBatch[] = []
  let at = 0
  let offset = 0
  while (at < sorted.length || overlapping.length > 0) {
    if (overlapping.length === 0) offset = sorted[at]!.firstOffset
    while (sorted[at]?.firstOffset === offset) overlapping.push(sorted[at++]!)
    const newest = overlapping.reduce((best, batch) => (isNewer(batch, best) ? batch : best))
    const lastOffset = Math.min(newest.lastOffset, (sorted[at]?.firstOffset ?? Infinity) - 1)
    append(merged, { ...newest, firstOffset: offset, lastOffset })
    offset = lastOffset + 1
    overlapping = overlapping.filter((batch) => batch.lastOffset >= offset)
  }
  return merged
}

function isNewer(a: StateBatch, b: StateBatch): boolean {
  return a.deliveryCount === b.deliveryCount ? a.deliveryState > b.deliveryState : a.deliveryCount > b.deliveryCount
}

function append(merged: ShareSnapshotValueStateBatch[], batch: StateBatch): void {
  const { firstOffset, lastOffset, deliveryState, deliveryCount } = batch
  const last = merged.at(-1)
  const continues =
    last?.lastOffset === firstOffset - 1 && last.deliveryState === deliveryState && last.deliveryCount === deliveryCount
  if (continues) last.lastOffset = lastOffset
  else merged.push(createShareSnapshotValueStateBatch({ firstOffset, lastOffset, deliveryState, deliveryCount }))
}
