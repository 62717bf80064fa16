/**
 * ConsumerGroupDescribe, versions 0-1 (KIP-848).
 *
 * - The client needs DESCRIBE on each group, and on all topics of its members. Otherwise the response for the group is
 *   an error.
 * - An unknown group and a group with another protocol are GROUP_ID_NOT_FOUND.
 * - v1: the type of each member.
 */
import {
  type ConsumerGroupDescribeRequest,
  ConsumerGroupDescribeRequestType,
  type ConsumerGroupDescribeResponse,
  ConsumerGroupDescribeResponseType,
  createConsumerGroupDescribeResponse,
  createConsumerGroupDescribeResponseDescribedGroup,
} from '@ottla/protocol'
import { describeAuthorizedGroups } from '../coordinators/described-groups.ts'
import { type AnyHandler, handler } from '../handler.ts'
import { hasConsumerGroups } from './068-consumer-group-heartbeat.ts'

export const consumerGroupDescribeHandler: AnyHandler = handler<
  ConsumerGroupDescribeRequest,
  ConsumerGroupDescribeResponse
>({
  request: ConsumerGroupDescribeRequestType,
  response: ConsumerGroupDescribeResponseType,
  divisible: [{ request: 'groupIds', response: 'groups' }],
  requestedNames: ({ groupIds }) => groupIds,
  handle: async (request, call) => {
    const groups = await describeAuthorizedGroups(request, call, {
      isEnabled: hasConsumerGroups(call),
      describe: (groupIds) => call.broker.coordinators.groups.describeConsumerGroups(groupIds),
      refused: (groupId, errorCode, errorMessage) =>
        createConsumerGroupDescribeResponseDescribedGroup({ groupId, errorCode, errorMessage }),
      topicsOf: ({ members }) =>
        members.flatMap(({ subscribedTopicNames, assignment, targetAssignment }) => [
          ...subscribedTopicNames,
          ...[...assignment.topicPartitions, ...targetAssignment.topicPartitions].map(({ topicName }) => topicName),
        ]),
    })
    return createConsumerGroupDescribeResponse({ groups })
  },
})
