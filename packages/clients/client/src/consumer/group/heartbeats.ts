import type { RequestType } from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { ConsumerGroupMetadata } from './membership.ts'

/** Sends a request to the coordinator, and resolves to its response, even if that has an error code. */
export type SendToCoordinator = <Q, R>(type: RequestType<Q, R>, request: Q) => Promise<R>

export interface HeartbeatState {
  readonly identity: ConsumerGroupMetadata
  readonly topics: readonly string[]
  readonly owned: readonly TopicPartition[]
}

export interface HeartbeatResult {
  readonly errorCode: number
  readonly errorMessage: string | null
  readonly memberEpoch: number
  /** The time until the next heartbeat. */
  readonly heartbeatIntervalMs: number
  /** The target assignment. null if unchanged. */
  readonly target: readonly TopicPartition[] | null
}

/** The heartbeat format of a protocol with server-side assignment. */
export interface Heartbeats {
  /** The name of the request, for errors. */
  readonly name: string
  /** The first heartbeat contains all fields. The others contain only changes. */
  send(state: HeartbeatState, sendRequest: SendToCoordinator): Promise<HeartbeatResult>
  /** Call after an error. Then the next heartbeat contains all fields. */
  reset(): void
  /** `generationId` holds the special epoch for leaving the group. */
  leave(identity: ConsumerGroupMetadata, sendRequest: SendToCoordinator): Promise<unknown>
}

/** Returns the fields that all heartbeats have. */
export function memberFields({ groupId, memberId, generationId, groupInstanceId }: ConsumerGroupMetadata): {
  groupId: string
  memberId: string
  memberEpoch: number
  instanceId: string | null
} {
  return { groupId, memberId, memberEpoch: generationId, instanceId: groupInstanceId }
}
