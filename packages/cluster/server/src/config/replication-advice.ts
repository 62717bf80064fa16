/**
 * Finds internal topics that this cluster cannot create, because `server.properties` requires more replicas than there
 * are brokers. Kafka's default is three. Clients that need such a topic wait forever, without an error message.
 */

import { GROUP_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import type { BrokerConfig, MetadataImage } from '@ottla/metadata'
import { maxReplicationFactor, SHARED_REPLICAS_ADVICE } from '@ottla/protocol'

interface InternalTopic {
  readonly topic: string
  /** The client features that need the topic, as named in the advice. */
  readonly neededBy: string
  readonly replicationFactorKey: string
  /** The setting for the minimum number of in-sync replicas. null if the topic has no such setting. */
  readonly minIsrKey: string | null
  /** The feature flag that enables the topic. null if the topic is always needed. */
  readonly feature: string | null
}

const INTERNAL_TOPICS: readonly InternalTopic[] = [
  {
    topic: GROUP_TOPIC,
    neededBy: 'consumer groups',
    replicationFactorKey: 'offsets.topic.replication.factor',
    minIsrKey: null,
    feature: null,
  },
  {
    topic: TRANSACTION_TOPIC,
    neededBy: 'transactions',
    replicationFactorKey: 'transaction.state.log.replication.factor',
    minIsrKey: 'transaction.state.log.min.isr',
    feature: null,
  },
  {
    topic: SHARE_STATE_TOPIC,
    neededBy: 'share groups',
    replicationFactorKey: 'share.coordinator.state.topic.replication.factor',
    minIsrKey: 'share.coordinator.state.topic.min.isr',
    feature: 'share.version',
  },
]

/** Returns a sentence for each internal topic that cannot be created, with the lines to add to `server.properties`. */
export function replicationAdvice(config: BrokerConfig, image: MetadataImage): string[] {
  const registered = [...image.cluster.brokers.values()]
  const count = maxReplicationFactor(registered)
  const isStrict = registered.some(({ machine }) => machine?.allowsSharedReplicas === false)
  const unit = isStrict ? 'machine' : 'broker'
  const size = count === 1 ? `1 ${unit}` : `${count} ${unit}s`
  const advice: string[] = []
  for (const { topic, neededBy, replicationFactorKey, minIsrKey, feature } of INTERNAL_TOPICS) {
    const required = config.number(replicationFactorKey)
    const exists = image.topics.topic(topic) !== undefined
    if (required <= count || exists || (feature !== null && !image.features.finalized.has(feature))) continue
    const lines = [`${replicationFactorKey}=${count}`]
    if (minIsrKey !== null && config.number(minIsrKey) > count) {
      lines.push(`${minIsrKey}=${count}`)
    }
    advice.push(
      `${neededBy} wait until ${required} ${unit}s are running, because ${replicationFactorKey} is ${required}. If the cluster has only ${size}, add to server.properties: ${lines.join(' and ')}${isStrict ? `. ${SHARED_REPLICAS_ADVICE}` : ''}`,
    )
  }
  return advice
}
