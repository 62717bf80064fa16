/** An Ottla extension of DescribeLogDirs and AssignReplicasToDirs: a tagged field with a replica's condition. */
import type { UnknownTag } from './bytes/unknown-tags.ts'

const REPLICA_CONDITION_TAG = 20_318

export const REPLICA_CONDITIONS = [
  'healthy',
  'lagging',
  'slow',
  'unverified',
  'rebuilding',
  'full',
  'damaged',
  'offline',
] as const

/** The state of a replica, as its own broker declares it. If several apply, the last in this order counts. */
export type ReplicaCondition = (typeof REPLICA_CONDITIONS)[number]

export function encodeReplicaCondition(condition: ReplicaCondition): UnknownTag {
  return { tag: REPLICA_CONDITION_TAG, data: Buffer.from(condition) }
}

/** null if the field is absent, or names a condition of a later release. */
export function decodeReplicaCondition(tags: readonly UnknownTag[] | null): ReplicaCondition | null {
  const name = tags?.find(({ tag }) => tag === REPLICA_CONDITION_TAG)?.data.toString()
  return REPLICA_CONDITIONS.find((condition) => condition === name) ?? null
}
