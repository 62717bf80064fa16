/** The gauges of Kafka's controllers, `kafka.controller:type=KafkaController`. They show the whole cluster. */
import type { Metrics } from '@ottla/base'
import type { MetadataImage } from '@ottla/metadata'

interface Counts {
  topics: number
  partitions: number
  offline: number
  imbalanced: number
}

export function addControllerMetrics(metrics: Metrics, image: () => MetadataImage, isActive: () => boolean): void {
  const gauge = (name: string, read: () => number): void =>
    metrics.gauge({ group: 'kafka.controller', type: 'KafkaController', name }, read)
  let countedTopics: MetadataImage['topics'] | null = null
  let counts: Counts = { topics: 0, partitions: 0, offline: 0, imbalanced: 0 }
  // Images are immutable, so one scan of the partitions serves all gauges.
  const current = (): Counts => {
    const { topics } = image()
    if (topics !== countedTopics) counts = countsOf(topics)
    countedTopics = topics
    return counts
  }
  const brokers = (fenced: boolean): number =>
    [...image().cluster.brokers.values()].filter((broker) => broker.fenced === fenced).length
  gauge('ActiveControllerCount', () => (isActive() ? 1 : 0))
  gauge('ActiveBrokerCount', () => brokers(false))
  gauge('FencedBrokerCount', () => brokers(true))
  gauge('GlobalTopicCount', () => current().topics)
  gauge('GlobalPartitionCount', () => current().partitions)
  gauge('OfflinePartitionsCount', () => current().offline)
  gauge('PreferredReplicaImbalanceCount', () => current().imbalanced)
}

function countsOf(topics: MetadataImage['topics']): Counts {
  const counts: Counts = { topics: 0, partitions: 0, offline: 0, imbalanced: 0 }
  for (const name of topics.names()) {
    counts.topics++
    for (const { leader, replicas } of topics.topic(name)!.partitions.values()) {
      counts.partitions++
      if (leader < 0) counts.offline++
      if (leader !== replicas[0]) counts.imbalanced++
    }
  }
  return counts
}
