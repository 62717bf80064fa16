/** Brokers, topics and partitions, as in version 2 of the REST Proxy. */
import { isControlTopic } from '@ottla/base/system-topics'
import { type PartitionInfo, partial } from '@ottla/client'
import type { Exchange } from '../http/exchange.ts'
import { type Reply, type Route, reply } from '../http/route.ts'
import { fetchTopic, requirePartition } from '../records/read.ts'

const PARTITION_EXAMPLE = { partition: 0, leader: 1, replicas: [{ broker: 1, leader: true, in_sync: true }] }

export const metadataRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/brokers',
    summary: 'Lists the ids of the brokers',
    example: { brokers: [1] },
    handle: async ({ caller }) =>
      reply({ brokers: (await caller.kafka.admin().cluster.describe()).brokers.map(({ id }) => id) }),
  },
  {
    method: 'GET',
    path: '/topics',
    summary: 'Lists the topics',
    example: ['orders'],
    handle: async ({ caller, control }) => {
      const topics = await caller.kafka.engine.allTopics()
      return reply(
        topics.flatMap(({ name, isInternal }) => (isInternal || isControlTopic(name, control) ? [] : name)).sort(),
      )
    },
  },
  {
    method: 'GET',
    path: '/topics/:topic',
    summary: 'Describes a topic. `configs` is empty without the permission DESCRIBE_CONFIGS',
    example: { name: 'orders', configs: { 'cleanup.policy': 'delete' }, partitions: [PARTITION_EXAMPLE] },
    handle: describeTopic,
  },
  {
    method: 'GET',
    path: '/topics/:topic/partitions',
    summary: 'Lists the partitions of a topic',
    example: [PARTITION_EXAMPLE],
    handle: async ({ caller, topic }) =>
      reply((await fetchTopic(caller.kafka, topic)).partitions.map(partitionResponse)),
  },
  {
    method: 'GET',
    path: '/topics/:topic/partitions/:partition',
    summary: 'Describes a partition',
    example: PARTITION_EXAMPLE,
    handle: async ({ caller: { kafka }, topic, partition }) => {
      await fetchTopic(kafka, topic)
      return reply(partitionResponse((await requirePartition(kafka, topic, partition)).partitions[partition]!))
    },
  },
  {
    method: 'GET',
    path: '/topics/:topic/partitions/:partition/offsets',
    summary: "Returns a partition's start offset and its exclusive end offset",
    example: { beginning_offset: 0, end_offset: 8 },
    handle: async ({ caller: { kafka }, topic, partition }) => {
      await requirePartition(kafka, topic, partition)
      const at = async (position: 'start' | 'end'): Promise<number> =>
        (await kafka.admin().offsets.list({ topic, partition }, position))[0]!.offset
      return reply({ beginning_offset: await at('start'), end_offset: await at('end') })
    },
  },
]

async function describeTopic({ caller: { kafka }, topic: name }: Exchange): Promise<Reply> {
  const { partitions } = await fetchTopic(kafka, name)
  const { succeeded, failed } = await partial(kafka.admin().configs.describe({ type: 'topic', name }))
  for (const error of failed.values()) {
    if (error.code !== 'TOPIC_AUTHORIZATION_FAILED') throw error
  }
  const configs = Object.fromEntries(succeeded[0]?.entries.map((entry) => [entry.name, entry.value]) ?? [])
  return reply({ name, configs, partitions: partitions.map(partitionResponse) })
}

function partitionResponse({ index, leader, replicas, isr }: PartitionInfo): object {
  const described = replicas.map((broker) => ({ broker, leader: broker === leader, in_sync: isr.includes(broker) }))
  return { partition: index, leader, replicas: described }
}
