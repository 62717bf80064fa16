import { maxOf } from '@ottla/base/arrays'
import { type Kafka, type NewTopic, partial } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import { changelogTopic, topicName } from '../runtime/topic-names.ts'
import type { StoreBuilder } from '../state/store.ts'
import { copartitionedTopics } from '../topology/copartition.ts'
import type { SubTopology } from '../topology/sub-topologies.ts'
import type { Topology } from '../topology/topology.ts'
import { REPORT_CONFIGS, reportTopic, topicsOf } from './reports.ts'
import { checkSourceTopics } from './source-topics.ts'

export const REPARTITION_CONFIGS: Readonly<Record<string, string>> = {
  'cleanup.policy': 'delete',
  // The application deletes records after it has processed them.
  'retention.ms': '-1',
  'segment.bytes': '52428800',
  'message.timestamp.type': 'CreateTime',
}

export function storesOf(topology: Topology, { nodes }: SubTopology): StoreBuilder[] {
  const names = new Set(nodes.flatMap((node) => (node.type === 'processor' ? [...node.stores] : [])))
  return Array.from(names, (name) => topology.storeOf(name))
}

export function changelogConfigs({ topicConfigs }: StoreBuilder): Record<string, string> {
  return { ...topicConfigs, 'message.timestamp.type': 'CreateTime' }
}

/**
 * Creates the repartition and changelog topics that are missing. Source topics must exist. Output topics and the dead
 * letter topic must exist, or the broker must create them itself.
 */
export async function createInternalTopics(
  kafka: Kafka,
  applicationId: string,
  topology: Topology,
  { deadLetterTopic, hasReports }: { readonly deadLetterTopic: string | undefined; readonly hasReports: boolean },
): Promise<void> {
  const used = [...topology.nodes.values()].flatMap(topicsOf)
  if (deadLetterTopic !== undefined) used.push(deadLetterTopic)
  const external = [...new Set(used)].filter((topic) => !topology.internalTopics.has(topic))
  const sinkTopics = [...topology.nodes.values()].flatMap((node) => (node.type === 'sink' ? topicsOf(node) : []))
  await checkSourceTopics(
    kafka,
    external.filter((topic) => topic !== deadLetterTopic && !sinkTopics.includes(topic)),
  )
  const infos = await kafka.engine.topics(external, { create: true })
  const counts = new Map(infos.map(({ name, partitions }) => [name, partitions.length]))
  const subTopologies = topology.subTopologies()
  resolveRepartitionCounts(topology, subTopologies, counts)
  const required: NewTopic[] = Array.from(topology.internalTopics, (topic) => ({
    name: topicName(applicationId, topology, topic),
    partitions: counts.get(topic)!,
    configs: REPARTITION_CONFIGS,
  }))
  if (hasReports) required.push({ name: reportTopic(applicationId), partitions: 1, configs: REPORT_CONFIGS })
  for (const subTopology of subTopologies) {
    const partitions = taskCount(subTopology, counts)
    for (const store of storesOf(topology, subTopology)) {
      required.push({ name: changelogTopic(applicationId, store.name), partitions, configs: changelogConfigs(store) })
    }
  }
  await createAndVerify(kafka, required)
}

/**
 * Computes partition counts of repartition topics by fixed-point iteration: each matches the largest input of the
 * sub-topology that writes to it, or its co-partitioned topics in a join.
 */
function resolveRepartitionCounts(
  topology: Topology,
  subTopologies: readonly SubTopology[],
  counts: Map<string, number>,
): void {
  const joins = copartitionedTopics(topology)
  const fixed = new Set(topology.partitionCounts.keys())
  for (const [topic, count] of topology.partitionCounts) counts.set(topic, count)
  for (const topics of joins) {
    const external = topics.filter(
      (topic) => !topology.internalTopics.has(topic) || topology.partitionCounts.has(topic),
    )
    const different = external.find((topic) => counts.get(topic) !== counts.get(external[0]!))
    if (different !== undefined) throw copartitionError([external[0]!, different], counts)
    if (external.length === 0) continue
    for (const topic of topics) {
      counts.set(topic, counts.get(external[0]!)!)
      fixed.add(topic)
    }
  }
  const raise = (topic: string, count: number): boolean => {
    if (fixed.has(topic) || (counts.get(topic) ?? 0) >= count) return false
    counts.set(topic, count)
    return true
  }
  for (let changed = true; changed; ) {
    changed = false
    for (const subTopology of subTopologies) {
      for (const node of subTopology.nodes) {
        const topic =
          node.type === 'sink' ? topicsOf(node).find((name) => topology.internalTopics.has(name)) : undefined
        if (topic !== undefined && raise(topic, taskCount(subTopology, counts))) changed = true
      }
    }
    for (const topics of joins) {
      const maxPartitions = maxOf(topics.map((topic) => counts.get(topic) ?? 0))
      for (const topic of topics) {
        if (raise(topic, maxPartitions)) changed = true
      }
    }
  }
}

function copartitionError(topics: readonly [string, string], counts: ReadonlyMap<string, number>): StreamsError {
  const [first, second] = topics.map((topic) => `"${topic}" has ${counts.get(topic)} partitions`)
  return new StreamsError(
    'PARTITION_COUNT_MISMATCH',
    `the application joins two topics, but ${first}, and ${second}. Joined topics must be co-partitioned. Recreate one of them with the same partition count, or use \`repartition({ numberOfPartitions })\``,
  )
}

function taskCount({ nodes }: SubTopology, counts: ReadonlyMap<string, number>): number {
  const topics = nodes.flatMap((node) => (node.type === 'source' ? node.topics : []))
  return Math.max(0, maxOf(topics.map((topic) => counts.get(topic) ?? 0)))
}

async function createAndVerify(kafka: Kafka, required: readonly NewTopic[]): Promise<void> {
  if (required.length === 0) return
  const { failed } = await partial(kafka.admin().topics.create(required))
  for (const error of failed.values()) {
    if (error.code !== 'TOPIC_ALREADY_EXISTS') throw error
  }
  const infos = await kafka.engine.topics(required.map(({ name }) => name))
  for (const [index, { name, partitions }] of required.entries()) {
    const found = infos[index]!.partitions.length
    if (found === partitions) continue
    throw new StreamsError(
      'PARTITION_COUNT_MISMATCH',
      `topic "${name}" has ${found} partitions, but the application requires ${partitions}. The input topics or the topology have probably changed. ` +
        'Use another `applicationId` to start over, or delete this topic if its records are no longer needed',
    )
  }
}
