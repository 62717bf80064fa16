/**
 * DeleteTopics, versions 1-6. Forwarded to the controller. Responds once the deletion is visible on this broker. The
 * files are deleted later.
 */
import {
  type DeleteTopicsRequest,
  DeleteTopicsRequestType,
  type DeleteTopicsResponse,
  DeleteTopicsResponseType,
  ErrorCode,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const deleteTopicsHandler: AnyHandler = handler<DeleteTopicsRequest, DeleteTopicsResponse>({
  request: DeleteTopicsRequestType,
  response: DeleteTopicsResponseType,
  handle: deleteTopics,
})

async function deleteTopics(request: DeleteTopicsRequest, call: Call): Promise<DeleteTopicsResponse> {
  const { broker } = call
  const response = await broker.controller.forward(DeleteTopicsRequestType, request, call)
  await broker.metadata.caughtUp()
  for (const { name, errorCode } of response.responses) {
    if (errorCode === ErrorCode.NONE && name !== null) broker.events.topicDeleted?.(name)
  }
  return response
}
