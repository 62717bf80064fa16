/**
 * DescribeShareGroupOffsets, versions 0-1 (KIP-932, KIP-1226).
 *
 * - The client needs DESCRIBE on each group and on its topics. If it requests all topics, the response omits those
 *   without permission.
 * - If the group has not begun to read a partition, the start offset is -1. This is not an error.
 * - v1: the lag. It is -1 if it is unknown.
 */
import { LoopBudget } from '@ottla/base'
import {
  createDescribeShareGroupOffsetsResponse,
  createDescribeShareGroupOffsetsResponseGroup,
  createDescribeShareGroupOffsetsResponsePartition,
  createDescribeShareGroupOffsetsResponseTopic,
  type DescribeShareGroupOffsetsRequest,
  DescribeShareGroupOffsetsRequestType,
  type DescribeShareGroupOffsetsResponse,
  DescribeShareGroupOffsetsResponseType,
  ErrorCode,
  errorInfo,
  type DescribeShareGroupOffsetsRequestGroup as Group,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'
import { hasShareGroups } from './076-share-group-heartbeat.ts'

export const describeShareGroupOffsetsHandler: AnyHandler = handler<
  DescribeShareGroupOffsetsRequest,
  DescribeShareGroupOffsetsResponse
>({
  request: DescribeShareGroupOffsetsRequestType,
  response: DescribeShareGroupOffsetsResponseType,
  divisible: [{ request: 'groups', response: 'groups' }],
  requestedNames: ({ groups }) =>
    groups.flatMap(({ groupId, topics }) => [
      groupId,
      ...(topics ?? []).flatMap(({ topicName, partitions }) =>
        partitions.map((index) => `${groupId} ${topicName} ${index}`),
      ),
    ]),
  handle: async ({ groups }, call) => {
    const allowed = call.authorize(
      'DESCRIBE',
      'GROUP',
      groups.map(({ groupId }) => groupId),
    )
    return createDescribeShareGroupOffsetsResponse({
      groups: await LoopBudget.of(call.clock).map(groups, async (group) => {
        const { groupId } = group
        const refused = (errorCode: number) => createDescribeShareGroupOffsetsResponseGroup({ groupId, errorCode })
        if (!hasShareGroups(call)) return refused(ErrorCode.UNSUPPORTED_VERSION)
        return allowed.has(groupId) ? await describe(group, call) : refused(ErrorCode.GROUP_AUTHORIZATION_FAILED)
      }),
    })
  },
})

async function describe(group: Group, call: Call): Promise<DescribeShareGroupOffsetsResponse['groups'][number]> {
  const { shares } = call.broker.coordinators.groups
  const visible = (topics: readonly { readonly topicName: string }[]): { has(name: string): boolean } =>
    call.authorize(
      'DESCRIBE',
      'TOPIC',
      topics.map(({ topicName }) => topicName),
    )
  if (group.topics === null) {
    const described = await shares.describeOffsets(group)
    const allowed = visible(described.topics)
    return { ...described, topics: described.topics.filter(({ topicName }) => allowed.has(topicName)) }
  }
  const allowed = visible(group.topics)
  const topics = group.topics.filter(({ topicName }) => allowed.has(topicName))
  const described = await shares.describeOffsets({ ...group, topics })
  const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED
  for (const { topicName, partitions } of group.topics) {
    if (allowed.has(topicName)) continue
    described.topics.push(
      createDescribeShareGroupOffsetsResponseTopic({
        topicName,
        partitions: partitions.map((partitionIndex) =>
          createDescribeShareGroupOffsetsResponsePartition({
            partitionIndex,
            startOffset: -1,
            errorCode,
            errorMessage: errorInfo(errorCode).text,
          }),
        ),
      }),
    )
  }
  return described
}
