/** ElectLeaders, versions 0-2. Forwarded to the controller. Responds once the new leaders are visible here. */
import {
  type ElectLeadersRequest,
  ElectLeadersRequestType,
  type ElectLeadersResponse,
  ElectLeadersResponseType,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const electLeadersHandler: AnyHandler = handler<ElectLeadersRequest, ElectLeadersResponse>({
  request: ElectLeadersRequestType,
  response: ElectLeadersResponseType,
  handle: electLeaders,
})

async function electLeaders(request: ElectLeadersRequest, call: Call): Promise<ElectLeadersResponse> {
  const response = await call.broker.controller.forward(ElectLeadersRequestType, request, call)
  await call.broker.metadata.caughtUp()
  return response
}
