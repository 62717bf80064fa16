/**
 * FindCoordinator, versions 0-6 (KIP-699, KIP-932).
 *
 * - v0: only groups. v1: a key type. v4: several keys, each with its own result. v6: key type 2, share groups.
 * - The client needs DESCRIBE on the group or the transactional id, and CLUSTER_ACTION for share groups.
 * - The group id hashes to a partition of `__consumer_offsets`. The leader of this partition is the group's
 *   coordinator. The first request creates the topic. In the same way, transactional ids belong to
 *   `__transaction_state`.
 * - The response waits up to a few seconds until the coordinator is ready. After that it is COORDINATOR_NOT_AVAILABLE.
 *   Apache Kafka returns this error immediately, and clients print it although nothing is wrong.
 * - Below v4 the message of a success is `NONE`, since v4 it is empty, as in Kafka.
 * - Brokers ask for the share coordinator of a partition in a share group. The key is `group:topic id:partition`, and
 *   the topic is `__share_group_state`.
 */

import { LoopBudget, settledWithin } from '@ottla/base'
import { GROUP_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '@ottla/base/system-topics'
import { isShareCoordinatorKey } from '@ottla/coordinator'
import { isAllowed, isAllowedOnCluster } from '@ottla/dispatch'
import {
  createFindCoordinatorResponse,
  createFindCoordinatorResponseCoordinator,
  ErrorCode,
  errorInfo,
  type FindCoordinatorRequest,
  FindCoordinatorRequestType,
  type FindCoordinatorResponse,
  type FindCoordinatorResponseCoordinator,
  FindCoordinatorResponseType,
} from '@ottla/protocol'
import { liveEndpointOf } from '../cluster/leader-endpoint.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

const BATCHED_SINCE = 4
const SHARE_SINCE = 6

const KEY_TYPE_GROUP = 0
const KEY_TYPE_TRANSACTION = 1
const KEY_TYPE_SHARE = 2

/** How long a request waits in ms until the coordinator has loaded its groups. */
const LOAD_TIMEOUT_MS = 3000

export const findCoordinatorHandler: AnyHandler = handler<FindCoordinatorRequest, FindCoordinatorResponse>({
  request: FindCoordinatorRequestType,
  response: FindCoordinatorResponseType,
  divisible: [{ request: 'coordinatorKeys', response: 'coordinators' }],
  handle: findCoordinator,
})

async function findCoordinator(request: FindCoordinatorRequest, call: Call): Promise<FindCoordinatorResponse> {
  const isBatched = call.apiVersion >= BATCHED_SINCE
  await awaitCoordinatorsReady(request.keyType, isBatched ? request.coordinatorKeys : [request.key], call)
  if (isBatched) {
    const coordinators = await LoopBudget.of(call.clock).map(request.coordinatorKeys, (key) =>
      findForKey(request.keyType, key, call),
    )
    return createFindCoordinatorResponse({ coordinators })
  }
  const { nodeId, host, port, errorCode, errorMessage } = findForKey(request.keyType, request.key, call)
  const message = errorMessage === '' ? errorText(errorCode) : errorMessage
  return createFindCoordinatorResponse({ nodeId, host, port, errorCode, errorMessage: message })
}

/** The internal topic and the coordinator for a key type. undefined for an unknown type. */
function coordinatorForKeyType(keyType: number, { broker }: Call) {
  const { groups, transactions, shares } = broker.coordinators
  return [
    { topic: GROUP_TOPIC, coordinator: groups },
    { topic: TRANSACTION_TOPIC, coordinator: transactions },
    { topic: SHARE_STATE_TOPIC, coordinator: shares },
  ][keyType]
}

/** Waits until the coordinators are ready. If all keys are rejected, it neither waits nor creates the topic. */
async function awaitCoordinatorsReady(keyType: number, keys: readonly string[], call: Call): Promise<void> {
  const kind = coordinatorForKeyType(keyType, call)
  const errors = await LoopBudget.of(call.clock).map(keys, (key) => keyError(keyType, key, call))
  const accepted = keys.filter((_, index) => errors[index] === ErrorCode.NONE)
  if (kind === undefined || accepted.length === 0) return
  const { topic, coordinator } = kind
  const { metadata, autoTopics, clock } = call.broker
  if (metadata.image.topics.topic(topic) === undefined) await autoTopics.create([topic])
  await settledWithin(clock, LOAD_TIMEOUT_MS, Promise.all(new Set(accepted.map((key) => coordinator.whenLoaded(key)))))
}

function findForKey(keyType: number, key: string, call: Call): FindCoordinatorResponseCoordinator {
  const kind = coordinatorForKeyType(keyType, call)
  if (kind === undefined) return errorResult(key, ErrorCode.INVALID_REQUEST, errorText(ErrorCode.INVALID_REQUEST))
  const refusal = keyError(keyType, key, call)
  if (refusal !== ErrorCode.NONE) return errorResult(key, refusal)
  return leaderOf(kind.topic, kind.coordinator.partitionFor(key), key, call)
}

function keyError(keyType: number, key: string, call: Call): number {
  switch (keyType) {
    case KEY_TYPE_GROUP:
      return isAllowed(call, 'DESCRIBE', 'GROUP', key) ? ErrorCode.NONE : ErrorCode.GROUP_AUTHORIZATION_FAILED
    case KEY_TYPE_TRANSACTION:
      return isAllowed(call, 'DESCRIBE', 'TRANSACTIONAL_ID', key)
        ? ErrorCode.NONE
        : ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
    case KEY_TYPE_SHARE:
      if (call.apiVersion < SHARE_SINCE) return ErrorCode.INVALID_REQUEST
      if (!isAllowedOnCluster(call, 'CLUSTER_ACTION')) return ErrorCode.CLUSTER_AUTHORIZATION_FAILED
      return isShareCoordinatorKey(key) ? ErrorCode.NONE : ErrorCode.INVALID_REQUEST
    default:
      return ErrorCode.INVALID_REQUEST
  }
}

function leaderOf(
  topic: string,
  index: number,
  key: string,
  { broker, connection }: Call,
): FindCoordinatorResponseCoordinator {
  const partition = broker.metadata.image.topics.topic(topic)?.partitions.get(index)
  const endpoint = partition === undefined ? null : liveEndpointOf(broker, partition.leader, connection)
  if (endpoint === null) return errorResult(key, ErrorCode.COORDINATOR_NOT_AVAILABLE)
  const { host, port } = endpoint
  return createFindCoordinatorResponseCoordinator({ key, nodeId: partition!.leader, host, port })
}

function errorResult(key: string, errorCode: number, errorMessage = ''): FindCoordinatorResponseCoordinator {
  return createFindCoordinatorResponseCoordinator({ key, nodeId: -1, host: '', port: -1, errorCode, errorMessage })
}

function errorText(errorCode: number): string {
  return errorCode === ErrorCode.NONE ? 'NONE' : errorInfo(errorCode).text
}
