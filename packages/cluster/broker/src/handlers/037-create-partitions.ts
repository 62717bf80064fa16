/**
 * CreatePartitions, versions 0-3. The broker passes the request on to the controller, which has the details. The
 * response waits until this broker shows the new partitions.
 */
import {
  type CreatePartitionsRequest,
  CreatePartitionsRequestType,
  type CreatePartitionsResponse,
  CreatePartitionsResponseType,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const createPartitionsHandler: AnyHandler = handler<CreatePartitionsRequest, CreatePartitionsResponse>({
  request: CreatePartitionsRequestType,
  response: CreatePartitionsResponseType,
  handle: createPartitions,
})

async function createPartitions(request: CreatePartitionsRequest, call: Call): Promise<CreatePartitionsResponse> {
  const { broker } = call
  const response = await broker.controller.forward(CreatePartitionsRequestType, request, call)
  await broker.metadata.caughtUp()
  return response
}
