/** The tools about brokers, topics and groups. */
import { isControlGroup, isControlTopic } from '@ottla/base/system-topics'
import type { Problem, Settings } from '@ottla/console'
import * as v from 'valibot'
import {
  CONTAINS_ARGUMENT,
  defineTool,
  orUnavailable,
  TOPIC_ARGUMENT,
  type Tool,
  textArgument,
  withoutCharts,
} from './tool.ts'

const LAG_DOC = '`unread` is the lag in records, and `lagMs` the age of the oldest unread record'

export const clusterTools: readonly Tool[] = [
  defineTool(
    'cluster_health',
    'Start here. Reports cluster problems (offline or under-replicated partitions, lagging or stopped consumers, full disks, failed connectors), the brokers, and the controller quorum',
    {},
    async (_, { get }) => {
      const { clusterId, topics, partitions, groups, problems, unchecked, outage } = await get('getOverview', {})
      const { brokers, quorum } = await get('getCluster', {})
      const isHealthy = outage === null && problems.length === 0 && unchecked.length === 0
      return {
        clusterId,
        isHealthy,
        outage,
        problems: problems.map(redactConnectorError),
        unchecked,
        topics,
        partitions,
        groups,
        brokers,
        quorum,
      }
    },
  ),
  defineTool(
    'list_topics',
    'Lists topics with their partitions, replication factor, record count, size and last write time',
    {
      contains: CONTAINS_ARGUMENT,
      internal: v.optional(v.pipe(v.boolean(), v.description('Also list internal topics'))),
    },
    async ({ contains = '', internal = false }, { get, controlResources }) => {
      const control = await controlResources()
      return {
        topics: (await get('listTopics', {})).topics
          .filter(
            ({ name, isInternal }) =>
              name.includes(contains) && (internal || !isInternal) && !isControlTopic(name, control),
          )
          .map(({ name, partitions, replicas, records, bytes, lastWrite, health }) => ({
            name,
            partitions,
            replicationFactor: replicas,
            records,
            bytes,
            lastWrite,
            health,
          })),
      }
    },
  ),
  defineTool(
    'describe_topic',
    'Describes a topic: its owner, description, key and value schemas, non-default configs, consumer groups, and partition offsets and replicas',
    { topic: TOPIC_ARGUMENT },
    async (path, { get, controlResources }) => {
      if (isControlTopic(path.topic, await controlResources())) {
        throw new Error(`${path.topic} is a control topic, which this server does not expose`)
      }
      const { topic, parts, readers } = await get('getTopic', path)
      const [catalog, schemas, configs] = await Promise.all([
        orUnavailable(
          get('getCatalog', {}).then(
            ({ entries, problem }) =>
              entries.find((entry) => entry.topic === path.topic) ??
              (problem === null ? null : { unavailable: problem }),
          ),
        ),
        orUnavailable(get('getTopicSubjects', path).then(({ key, value }) => ({ key, value }))),
        orUnavailable(get('getTopicSettings', path).then(changedConfigs)),
      ])
      return {
        topic: withoutCharts(topic),
        catalog,
        schemas,
        configs,
        groups: readers.map(withoutCharts),
        partitions: parts,
      }
    },
  ),
  defineTool(
    'list_groups',
    `Lists consumer groups with their status and lag, the largest lag first. ${LAG_DOC}`,
    { contains: CONTAINS_ARGUMENT },
    async ({ contains = '' }, { get, controlResources }) => {
      const control = await controlResources()
      return {
        groups: (await get('listGroups', {})).groups
          .filter(({ id }) => id.includes(contains) && !isControlGroup(id, control))
          .toSorted((left, right) => Number(right.unread) - Number(left.unread))
          .map(withoutCharts),
      }
    },
  ),
  defineTool(
    'describe_group',
    `Describes a consumer group: its members, and its committed offset and lag in each partition. ${LAG_DOC}`,
    { group: textArgument('The id of a group') },
    async (path, { get, controlResources }) => {
      if (isControlGroup(path.group, await controlResources())) {
        throw new Error(`${path.group} is a service's internal group, which this server does not expose`)
      }
      const { group, state, members, parts, deadLetters } = await get('getGroup', path)
      return { group: withoutCharts(group), state, deadLetterTopic: deadLetters, members, partitions: parts }
    },
  ),
]

/** A connector's error message can quote a classified field. */
function redactConnectorError(problem: Problem): Problem {
  return problem.kind === 'connector' ? { ...problem, text: 'has failed. See describe_connector' } : problem
}

function changedConfigs({ entries }: Settings): Record<string, string | null> {
  return Object.fromEntries(
    entries.filter(({ origin }) => origin !== 'default').map(({ name, value }) => [name, value]),
  )
}
