/** CreateTopics, versions 2-7. Forwarded to the controller. Responds once the topics are visible on this broker. */
import {
  type CreateTopicsRequest,
  CreateTopicsRequestType,
  type CreateTopicsResponse,
  CreateTopicsResponseType,
  ErrorCode,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const createTopicsHandler: AnyHandler = handler<CreateTopicsRequest, CreateTopicsResponse>({
  request: CreateTopicsRequestType,
  response: CreateTopicsResponseType,
  handle: createTopics,
})

async function createTopics(request: CreateTopicsRequest, call: Call): Promise<CreateTopicsResponse> {
  const { broker } = call
  const response = await broker.controller.forward(CreateTopicsRequestType, request, call)
  if (request.validateOnly) return response
  await broker.metadata.caughtUp()
  for (const { name, errorCode, numPartitions } of response.topics) {
    if (errorCode !== ErrorCode.NONE) continue
    broker.events.topicCreated?.({ name, partitions: numPartitions, automatic: false })
  }
  return response
}
