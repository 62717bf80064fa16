/**
 * ShareGroupDescribe, version 1 (KIP-932).
 *
 * - The client needs DESCRIBE on each group, and on all topics of its members. Otherwise the response for the group is
 *   an error.
 * - An unknown group and a group with another protocol are GROUP_ID_NOT_FOUND.
 */
import {
  createShareGroupDescribeResponse,
  createShareGroupDescribeResponseDescribedGroup,
  type ShareGroupDescribeRequest,
  ShareGroupDescribeRequestType,
  type ShareGroupDescribeResponse,
  ShareGroupDescribeResponseType,
} from '@ottla/protocol'
import { describeAuthorizedGroups } from '../coordinators/described-groups.ts'
import { type AnyHandler, handler } from '../handler.ts'
import { hasShareGroups } from './076-share-group-heartbeat.ts'

export const shareGroupDescribeHandler: AnyHandler = handler<ShareGroupDescribeRequest, ShareGroupDescribeResponse>({
  request: ShareGroupDescribeRequestType,
  response: ShareGroupDescribeResponseType,
  divisible: [{ request: 'groupIds', response: 'groups' }],
  requestedNames: ({ groupIds }) => groupIds,
  handle: async (request, call) => {
    const groups = await describeAuthorizedGroups(request, call, {
      isEnabled: hasShareGroups(call),
      describe: (groupIds) => call.broker.coordinators.groups.shares.describe(groupIds),
      refused: (groupId, errorCode, errorMessage) =>
        createShareGroupDescribeResponseDescribedGroup({ groupId, errorCode, errorMessage }),
      topicsOf: ({ members }) =>
        members.flatMap(({ subscribedTopicNames, assignment }) => [
          ...subscribedTopicNames,
          ...assignment.topicPartitions.map(({ topicName }) => topicName),
        ]),
    })
    return createShareGroupDescribeResponse({ groups })
  },
})
