/** Partitions that a search could not read. The pages use this file, too. */
import type { SkippedPartition } from '../record-types.ts'

/** Deduplicates and sorts by partition. The last reason wins. */
export function mergeSkipped(...lists: readonly (readonly SkippedPartition[])[]): SkippedPartition[] {
  return [...new Map(lists.flat().map((omitted) => [omitted.partition, omitted])).values()].sort(
    (a, b) => a.partition - b.partition,
  )
}

/** One sentence for each reason. */
export function describeSkipped(leftOut: readonly SkippedPartition[]): string {
  return Array.from(new Set(leftOut.map(({ reason }) => reason)), (reason) => {
    const numbers = leftOut.filter((omitted) => omitted.reason === reason).map(({ partition }) => partition)
    return `${numbers.length === 1 ? 'Partition' : 'Partitions'} ${numbers.join(', ')} cannot be read: ${reason}.`
  }).join(' ')
}
