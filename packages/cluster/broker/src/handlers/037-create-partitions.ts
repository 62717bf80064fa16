/** CreatePartitions, versions 0-3. Forwarded to the controller. Responds once the partitions are visible here. */
import {
  type CreatePartitionsRequest,
  CreatePartitionsRequestType,
  type CreatePartitionsResponse,
  CreatePartitionsResponseType,
  createCreatePartitionsResponseCreatePartitionsTopicResult,
  ErrorCode,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const createPartitionsHandler: AnyHandler = handler<CreatePartitionsRequest, CreatePartitionsResponse>({
  request: CreatePartitionsRequestType,
  response: CreatePartitionsResponseType,
  handle: createPartitions,
})

async function createPartitions(request: CreatePartitionsRequest, call: Call): Promise<CreatePartitionsResponse> {
  const { broker } = call
  const { metadata } = broker
  const names = request.topics.map(({ name }) => name)
  const mirrors = names.filter((name) => metadata.image.topics.topic(name) && metadata.mirrorRefusal(name) !== null)
  // Unauthorized topics are left for the controller to reject, so that the mirror source is not revealed.
  const allowed = mirrors.length === 0 ? null : call.authorize('ALTER', 'TOPIC', mirrors)
  const refused = new Set(mirrors.filter((name) => allowed!.has(name)))
  const others = { ...request, topics: request.topics.filter(({ name }) => !refused.has(name)) }
  const response = await broker.controller.forward(CreatePartitionsRequestType, others, call)
  for (const name of refused) {
    const result = { name, errorCode: ErrorCode.POLICY_VIOLATION, errorMessage: metadata.mirrorRefusal(name) }
    response.results.push(createCreatePartitionsResponseCreatePartitionsTopicResult(result))
  }
  await broker.metadata.caughtUp()
  return response
}
