/**
 * StreamsGroupTopologyDescriptionUpdate, version 0.
 *
 * - The client needs READ on the group.
 * - Kafka stores descriptions only through a Java plugin. Ottla responds like a broker without one.
 */
import { isAllowed } from '@ottla/dispatch'
import {
  createStreamsGroupTopologyDescriptionUpdateResponse,
  ErrorCode,
  type StreamsGroupTopologyDescriptionUpdateRequest,
  StreamsGroupTopologyDescriptionUpdateRequestType,
  type StreamsGroupTopologyDescriptionUpdateResponse,
  StreamsGroupTopologyDescriptionUpdateResponseType,
} from '@ottla/protocol'
import { type AnyHandler, handler } from '../handler.ts'

export const streamsGroupTopologyDescriptionUpdateHandler: AnyHandler = handler<
  StreamsGroupTopologyDescriptionUpdateRequest,
  StreamsGroupTopologyDescriptionUpdateResponse
>({
  request: StreamsGroupTopologyDescriptionUpdateRequestType,
  response: StreamsGroupTopologyDescriptionUpdateResponseType,
  handle: ({ groupId }, call) => {
    if (!isAllowed(call, 'READ', 'GROUP', groupId)) {
      return createStreamsGroupTopologyDescriptionUpdateResponse({ errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED })
    }
    return createStreamsGroupTopologyDescriptionUpdateResponse({
      errorCode: ErrorCode.UNSUPPORTED_VERSION,
      errorMessage: 'The broker has no streams group topology description plugin configured.',
    })
  },
})
