/** Separates the lag that is known from the lag that is not, for the console and the CLI. */
import { type Admin, type AdminCallOptions, KafkaError, type PartitionLag } from '@ottla/client'

type Groups = Admin['groups']
type GroupPartition = Parameters<Groups['lagOf']>[0][number]

export interface MeasuredLag extends Omit<PartitionLag, 'start' | 'end' | 'lag'> {
  /** null if the leader has not reported the offsets. */
  readonly start: number | null
  readonly end: number | null
  /** null without `end`, if the committed offset is beyond it, and if the partition has records but no commit. */
  readonly lag: number | null
  /** Why `end` is null. */
  readonly error: string | null
}

export interface LagSummary {
  /** The lag in records, and the age of the oldest unread record. A partial value is a lower bound, and never 0. */
  readonly lag: number | null
  readonly lagMs: number | null
  /** True if the lag of a partition is unknown. */
  readonly isPartial: boolean
}

/** Returns one result per partition, in order. Only partitions that satisfy `hasLeader` are queried. */
export async function measureLag(
  groups: Groups,
  partitions: readonly GroupPartition[],
  options: AdminCallOptions,
  hasLeader: (partition: GroupPartition) => boolean = () => true,
): Promise<MeasuredLag[]> {
  const reachable = partitions.filter(hasLeader)
  const results = await groups.lagOf(reachable, options)
  const byPartition = new Map(reachable.map((row, index) => [row, results[index]!]))
  return partitions.map((row) => {
    const result = byPartition.get(row)
    if (result === undefined || result instanceof KafkaError) {
      const { topic, partition, committed, member } = row
      const unknown = { start: null, end: null, lag: null, lagMs: null, isOutOfRange: false }
      const error = result?.message ?? 'its leader is unavailable'
      return { topic, partition, committed: committed?.offset ?? null, ...unknown, member, error }
    }
    if ((result.committed ?? 0) > result.end) return { ...result, lag: null, lagMs: null, error: null }
    // A partition without records has no lag, wherever the group starts.
    return { ...result, lag: result.committed === null && result.lag > 0 ? null : result.lag, error: null }
  })
}

/** Completes a sentence about a group with a committed offset outside the log. null if it has none. */
export function describeOutOfRange(partitions: readonly Omit<MeasuredLag, 'error'>[]): string | null {
  const found = partitions.flatMap(({ topic, partition, committed, start, end, isOutOfRange }) => {
    if (!isOutOfRange || committed === null || start === null || end === null) return []
    if (committed > end) return `has committed offset ${committed} in ${topic}-${partition}, which ends at ${end}`
    const missed = start - committed
    return `has missed up to ${missed} deleted ${missed === 1 ? 'record' : 'records'} of ${topic}-${partition}`
  })
  if (found.length === 0) return null
  return found.length === 1
    ? `${found[0]!}.`
    : `${found[0]!}, and is out of range in ${found.length} partitions in all.`
}

export function summarizeLag(partitions: readonly Pick<MeasuredLag, 'lag' | 'lagMs'>[]): LagSummary {
  const isPartial = partitions.some(({ lag }) => lag === null)
  const records = partitions.reduce((sum, { lag }) => sum + (lag ?? 0), 0)
  const oldestMs = partitions.reduce((oldest, { lagMs }) => Math.max(oldest, lagMs ?? 0), 0)
  const hasAllAges = partitions.length > 0 && partitions.every(({ lagMs }) => lagMs !== null)
  return {
    lag: isPartial && records === 0 ? null : records,
    lagMs: hasAllAges || oldestMs > 0 ? oldestMs : null,
    isPartial,
  }
}
