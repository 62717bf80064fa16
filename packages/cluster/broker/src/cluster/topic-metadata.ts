/** Partition details for Metadata and DescribeTopicPartitions, relative to the client's listener. */
import { ControllerError, validateTopicName } from '@ottla/controller'
import { type ClusterImage, directoryOf, isOnlineDirectory, type PartitionRegistration } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'

/**
 * True if the broker is registered and has the listener. A fenced broker counts too, because its partitions soon get
 * new leaders.
 */
export function hasListener(cluster: ClusterImage, brokerId: number, listener: string): boolean {
  return cluster.broker(brokerId)?.listeners.has(listener) === true
}

/**
 * Returns the replicas that clients of this listener cannot use. Their broker has stopped, is fenced, does not have the
 * listener, or has lost the directory.
 */
export function offlineReplicas(cluster: ClusterImage, partition: PartitionRegistration, listener: string): number[] {
  return partition.replicas.filter((id) => {
    const broker = cluster.broker(id)
    if (broker === undefined || broker.fenced || !broker.listeners.has(listener)) return true
    return !isOnlineDirectory(directoryOf(partition, id), broker.directories)
  })
}

/** The error code for a nonexistent topic, which depends on whether its name is valid. */
export function missingTopicError(name: string): number {
  try {
    validateTopicName(name)
    return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  } catch (error) {
    if (!(error instanceof ControllerError)) throw error
    return error.errorCode
  }
}
