/**
 * StreamsGroupDescribe, versions 0-1 (KIP-1071).
 *
 * - The client needs DESCRIBE on each group, and on all topics of its topology. Otherwise the response for the group is
 *   an error.
 * - An unknown group and a group with another protocol are GROUP_ID_NOT_FOUND.
 * - v1: the client may ask for a description of the topology. A broker has one only with a plugin, and Ottla runs no
 *   Java classes.
 */
import {
  createStreamsGroupDescribeResponse,
  createStreamsGroupDescribeResponseDescribedGroup,
  ErrorCode,
  type StreamsGroupDescribeRequest,
  StreamsGroupDescribeRequestType,
  type StreamsGroupDescribeResponse,
  StreamsGroupDescribeResponseType,
} from '@ottla/protocol'
import { describeAuthorizedGroups } from '../coordinators/described-groups.ts'
import { type AnyHandler, handler } from '../handler.ts'
import { hasStreamsGroups } from './088-streams-group-heartbeat.ts'

const NO_DESCRIPTION_STATUS = 1

export const streamsGroupDescribeHandler: AnyHandler = handler<
  StreamsGroupDescribeRequest,
  StreamsGroupDescribeResponse
>({
  request: StreamsGroupDescribeRequestType,
  response: StreamsGroupDescribeResponseType,
  divisible: [{ request: 'groupIds', response: 'groups' }],
  requestedNames: ({ groupIds }) => groupIds,
  handle: async (request, call) => {
    const groups = await describeAuthorizedGroups(request, call, {
      isEnabled: hasStreamsGroups(call),
      describe: (groupIds) => call.broker.coordinators.groups.describeStreamsGroups(groupIds),
      refused: (groupId, errorCode, errorMessage) =>
        createStreamsGroupDescribeResponseDescribedGroup({ groupId, errorCode, errorMessage }),
      topicsOf: ({ topology }) =>
        (topology?.subtopologies ?? []).flatMap((subtopology) => [
          ...subtopology.sourceTopics,
          ...subtopology.repartitionSinkTopics,
          ...[...subtopology.repartitionSourceTopics, ...subtopology.stateChangelogTopics].map(({ name }) => name),
        ]),
    })
    for (const group of groups) {
      const isRequested = request.includeTopologyDescription && group.errorCode === ErrorCode.NONE
      if (isRequested) group.topologyDescriptionStatus = NO_DESCRIPTION_STATUS
    }
    return createStreamsGroupDescribeResponse({ groups })
  },
})
