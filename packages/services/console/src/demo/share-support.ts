import { type Admin, partial } from '@ottla/client'
import { maxReplicationFactor } from '@ottla/protocol'

const REPLICATION_FACTOR_CONFIG = 'share.coordinator.state.topic.replication.factor'

/**
 * Resolves to the reason why the demo cannot use a share group, or null. With too few brokers for the share state
 * topic, Apache Kafka creates the group, delivers no records to it, and cannot delete it.
 */
export async function shareGroupsUnavailableReason(admin: Admin): Promise<string | null> {
  const { brokers } = await admin.cluster.describe()
  const resource = { type: 'broker', name: String(brokers[0]!.id) } as const
  const { succeeded } = await partial(admin.configs.describe([resource], { keys: [REPLICATION_FACTOR_CONFIG] }))
  const replicationFactor = succeeded[0]?.entries[0]?.value ?? null
  if (replicationFactor === null) return `the broker does not report its ${REPLICATION_FACTOR_CONFIG}`
  return Number(replicationFactor) > maxReplicationFactor(brokers)
    ? `${REPLICATION_FACTOR_CONFIG} is ${replicationFactor}, and the cluster has fewer brokers`
    : null
}
