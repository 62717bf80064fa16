import type { PartitionInfo } from '../engine/metadata.ts'
import type { PartitionMetadata } from './types/producer.ts'

/** Converts partitions to the format for partitioners, assigners and `fetchTopicMetadata`. */
export function partitionMetadata(partitions: readonly PartitionInfo[]): PartitionMetadata[] {
  let known = cache.get(partitions)
  if (known === undefined) {
    known = partitions.map(({ index, leader, replicas, isr, offline }) => ({
      partitionErrorCode: leader < 0 ? LEADER_NOT_AVAILABLE : 0,
      partitionId: index,
      leader,
      replicas: [...replicas],
      isr: [...isr],
      offlineReplicas: [...offline],
    }))
    cache.set(partitions, known)
  }
  return known
}

const LEADER_NOT_AVAILABLE = 5
/** Stores the converted partitions, because producers need them for each call and they change rarely. */
const cache = new WeakMap<readonly PartitionInfo[], PartitionMetadata[]>()
