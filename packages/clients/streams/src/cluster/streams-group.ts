// The topology as the broker needs it for a streams group (KIP-1071). The order of all lists is Java's, because all
// members must send the same topology.
import { type Kafka, partial } from '@ottla/client'
import { groupCoordinator, type StreamsSubtopology } from '@ottla/client/internal'
import { ErrorCode, JoinGroupRequestType, LeaveGroupRequestType } from '@ottla/protocol'
import { StreamsError } from '../errors.ts'
import { changelogTopic, topicName } from '../runtime/topic-names.ts'
import { copartitionedTopics } from '../topology/copartition.ts'
import { storesOf } from '../topology/sub-topologies.ts'
import { changelogConfigs, REPARTITION_CONFIGS } from '../topology/topic-configs.ts'
import type { Topology } from '../topology/topology.ts'
import { topicsOf } from './reports.ts'

const DEFAULT_SESSION_TIMEOUT_MS = 45_000

type TopicInfo = StreamsSubtopology['stateChangelogTopics'][number]

/** `pinned` has the partition counts of repartition topics that the broker must not derive from the inputs. */
export function subtopologiesOf(
  applicationId: string,
  topology: Topology,
  pinned: ReadonlyMap<string, number> | null,
): StreamsSubtopology[] {
  const fullName = (topic: string): string => topicName(applicationId, topology, topic)
  const isInternal = (topic: string): boolean => topology.internalTopics.has(topic)
  const joins = copartitionedTopics(topology, pinned === null ? 'preferred' : 'required')
  const all = topology.subTopologies().map((subTopology): StreamsSubtopology => {
    const [inputs, outputs] = ['source', 'sink'].map((type) =>
      [...new Set(subTopology.nodes.filter((node) => node.type === type).flatMap(topicsOf))].sort(),
    ) as [string[], string[]]
    const external = inputs.filter((topic) => !isInternal(topic))
    const byFullName = (a: string, b: string): number => (fullName(a) < fullName(b) ? -1 : 1)
    const internal = inputs.filter(isInternal).sort(byFullName)
    const indexesIn = (list: readonly string[], topics: readonly string[]): number[] =>
      list.flatMap((topic, index) => (topics.includes(topic) ? index : []))
    const changelogs = storesOf(topology, subTopology).map((store) =>
      topicInfo(changelogTopic(applicationId, topology, store.name), 0, changelogConfigs(store)),
    )
    return {
      subtopologyId: String(subTopology.id),
      sourceTopics: external,
      sourceTopicRegex: [],
      stateChangelogTopics: changelogs.sort((a, b) => (a.name < b.name ? -1 : 1)),
      repartitionSinkTopics: outputs.filter(isInternal).map(fullName).sort(),
      repartitionSourceTopics: internal.map((topic) =>
        topicInfo(fullName(topic), topology.partitionCounts.get(topic) ?? pinned?.get(topic) ?? 0, REPARTITION_CONFIGS),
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

/**
 * A streams group keeps its first topology, even without members. A classic member's attempt to join replaces an empty
 * one, and leaves the offsets as they are. A group that has members by now rejects the attempt.
 */
export async function forgetGroupTopology(kafka: Kafka, groupId: string): Promise<void> {
  const { succeeded } = await partial(kafka.admin().groups.describe(groupId))
  if (succeeded[0]?.type !== 'streams') return
  const [coordinator, options] = [groupCoordinator(groupId), { errorOf: () => ErrorCode.NONE }]
  const join = JoinGroupRequestType.create({
    groupId,
    sessionTimeoutMs: DEFAULT_SESSION_TIMEOUT_MS,
    rebalanceTimeoutMs: DEFAULT_SESSION_TIMEOUT_MS,
    protocolType: 'consumer',
    protocols: [{ name: 'stream', metadata: Buffer.alloc(0), unknownTags: null }],
  })
  const { errorCode, memberId } = await kafka.engine.call(JoinGroupRequestType, join, coordinator, options)
  if (errorCode !== ErrorCode.MEMBER_ID_REQUIRED) return
  const member = { memberId, groupInstanceId: null, reason: 'the topology has changed', unknownTags: null }
  const leave = LeaveGroupRequestType.create({ groupId, members: [member] })
  await kafka.engine.call(LeaveGroupRequestType, leave, coordinator, options)
}

export function parseEndpoint(applicationServer: string | undefined): { host: string; port: number } | null {
  if (applicationServer === undefined) return null
  const [, host, port] = /^(.+):(\d{1,5})$/.exec(applicationServer) ?? []
  if (host !== undefined && Number(port) <= 65_535) return { host, port: Number(port) }
  throw new StreamsError('INVALID_CONFIG', `invalid \`applicationServer\` "${applicationServer}": expected host:port`)
}
