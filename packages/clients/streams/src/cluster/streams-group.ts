// The topology as the broker needs it for a streams group (KIP-1071). The order of all lists is Java's, because all
// members must send the same topology.
import type { StreamsSubtopology } from '@ottla/client/internal'
import { StreamsError } from '../errors.ts'
import { changelogTopic, topicName } from '../runtime/topic-names.ts'
import { copartitionedTopics } from '../topology/copartition.ts'
import type { Topology } from '../topology/topology.ts'
import { changelogConfigs, REPARTITION_CONFIGS, storesOf } from './internal-topics.ts'
import { topicsOf } from './reports.ts'

type TopicInfo = StreamsSubtopology['stateChangelogTopics'][number]

export function subtopologiesOf(applicationId: string, topology: Topology): StreamsSubtopology[] {
  const fullName = (topic: string): string => topicName(applicationId, topology, topic)
  const isInternal = (topic: string): boolean => topology.internalTopics.has(topic)
  const joins = copartitionedTopics(topology)
  const all = topology.subTopologies().map((subTopology): StreamsSubtopology => {
    const [inputs, outputs] = ['source', 'sink'].map((type) =>
      [...new Set(subTopology.nodes.filter((node) => node.type === type).flatMap(topicsOf))].sort(),
    ) as [string[], string[]]
    const external = inputs.filter((topic) => !isInternal(topic))
    const internal = inputs.filter(isInternal)
    const indexesIn = (list: readonly string[], topics: readonly string[]): number[] =>
      list.flatMap((topic, index) => (topics.includes(topic) ? index : []))
    const changelogs = storesOf(topology, subTopology).map((store) =>
      topicInfo(changelogTopic(applicationId, store.name), 0, changelogConfigs(store)),
    )
    return {
      subtopologyId: String(subTopology.id),
      sourceTopics: external,
      sourceTopicRegex: [],
      stateChangelogTopics: changelogs.sort((a, b) => (a.name < b.name ? -1 : 1)),
      repartitionSinkTopics: outputs.filter(isInternal).map(fullName),
      repartitionSourceTopics: internal.map((topic) =>
        topicInfo(fullName(topic), topology.partitionCounts.get(topic) ?? 0, REPARTITION_CONFIGS),
      ),
      copartitionGroups: joins
        .filter((topics) => topics.some((topic) => inputs.includes(topic)))
        .map((topics) => ({
          sourceTopics: indexesIn(external, topics),
          sourceTopicRegex: [],
          repartitionSourceTopics: indexesIn(internal, topics),
          unknownTags: null,
        })),
      unknownTags: null,
    }
  })
  return all.sort((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1))
}

/** `partitions` 0 lets the broker compute the number. The number of replicas is its default. */
function topicInfo(name: string, partitions: number, configs: Readonly<Record<string, string>>): TopicInfo {
  const topicConfigs = Object.keys(configs)
    .sort()
    .map((key) => ({ key, value: configs[key]!, unknownTags: null }))
  return { name, partitions, replicationFactor: -1, topicConfigs, unknownTags: null }
}

export function parseEndpoint(applicationServer: string | undefined): { host: string; port: number } | null {
  if (applicationServer === undefined) return null
  const [, host, port] = /^(.+):(\d{1,5})$/.exec(applicationServer) ?? []
  if (host !== undefined && Number(port) <= 65_535) return { host, port: Number(port) }
  throw new StreamsError('INVALID_CONFIG', `invalid \`applicationServer\` "${applicationServer}": expected host:port`)
}
