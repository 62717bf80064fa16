/** Which groups read which topics. */

import { pushAll } from '@ottla/base/arrays'
import { type Kafka, partial } from '@ottla/client'

export interface ReaderGroup {
  readonly group: string
  /** Client ids of the members assigned to the topic. Empty if the group only has committed offsets. */
  readonly clientIds: readonly string[]
}

const DESCRIBE_CONCURRENCY = 20
/** Consumer protocol types, which excludes the groups of registries and Connect workers. */
const CONSUMER_PROTOCOL_TYPES: ReadonlySet<string> = new Set(['', 'consumer', 'streams', 'share'])

/** The groups that the user may describe, by topic and sorted by id. Rejects with KafkaError. */
export async function readersOfTopics(kafka: Kafka): Promise<Map<string, ReaderGroup[]>> {
  return Map.groupBy((await findReaders(kafka)).readers, ({ topic }) => topic)
}

/** Examines `groupIds`, or else all consumer groups. `hidden` are those that the user may not describe. */
export async function findReaders(
  kafka: Kafka,
  groupIds?: readonly string[],
): Promise<{ readers: (ReaderGroup & { topic: string })[]; hidden: string[] }> {
  const { groups } = kafka.admin()
  const hidden: string[] = []
  const fetchSubscriptions = async (group: string): Promise<(ReaderGroup & { topic: string })[]> => {
    const { succeeded, failed } = await partial(groups.describe(group))
    for (const error of failed.values()) {
      // A user with DESCRIBE for the cluster can list groups without the permission to describe them.
      if (error.code === 'GROUP_AUTHORIZATION_FAILED') hidden.push(group)
      else if (error.code !== 'GROUP_ID_NOT_FOUND') throw error
    }
    if (succeeded.length === 0) return []
    const { state, members } = succeeded[0]!
    const assigned = members.flatMap(({ clientId, assignment }) => assignment.map(({ topic }) => ({ topic, clientId })))
    // A group keeps the offsets of topics that it does not read any more.
    const isCurrent = state.toLowerCase() === 'stable' && assigned.length > 0
    const all = isCurrent ? assigned : [...assigned, ...(await groups.committed(group))]
    return Array.from(new Set(all.map(({ topic }) => topic)), (topic) => {
      const clientIds = assigned.filter((partition) => partition.topic === topic).map(({ clientId }) => clientId)
      return { topic, group, clientIds: [...new Set(clientIds)].sort() }
    })
  }
  const ids =
    groupIds ??
    (await groups.list())
      .filter(({ protocolType }) => CONSUMER_PROTOCOL_TYPES.has(protocolType))
      .map((group) => group.groupId)
  const subscriptions: (ReaderGroup & { topic: string })[] = []
  for (let at = 0; at < ids.length; at += DESCRIBE_CONCURRENCY) {
    pushAll(subscriptions, (await Promise.all(ids.slice(at, at + DESCRIBE_CONCURRENCY).map(fetchSubscriptions))).flat())
  }
  return { readers: subscriptions, hidden }
}
