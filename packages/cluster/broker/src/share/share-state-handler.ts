import type { FailedPartition } from '@ottla/coordinator'
import { isAllowedOnCluster } from '@ottla/dispatch'
import { ErrorCode } from '@ottla/protocol'
import { type AnyHandler, handler } from '../handler.ts'
import { type AnyRequest, errorResults, type ShareStateApi } from './share-state-apis.ts'

/** The client needs CLUSTER_ACTION on the cluster. */
export function shareStateHandler<Q extends AnyRequest, P extends FailedPartition, S extends object>({
  type,
  callLocal,
  buildResponse,
}: ShareStateApi<Q, P, S>): AnyHandler {
  return handler<Q, S>({
    request: type,
    response: type.response,
    handle: async (request, call) => {
      if (!isAllowedOnCluster(call, 'CLUSTER_ACTION')) {
        return buildResponse(errorResults(request, ErrorCode.CLUSTER_AUTHORIZATION_FAILED))
      }
      const { coordinators, metadata } = call.broker
      // This broker may not know a new topic yet.
      const isNew = request.topics.some(({ topicId }) => metadata.image.topics.topicById(topicId) === undefined)
      if (isNew) await metadata.caughtUp()
      return await callLocal(coordinators.shares, request)
    },
  })
}
