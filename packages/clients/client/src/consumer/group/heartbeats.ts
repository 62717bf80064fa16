import type { RequestType } from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { ConsumerGroupMetadata } from './membership.ts'

/** Sends a request to the coordinator, and resolves to its response, also if that has an error code. */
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
  /** The partitions that this member shall have. null if they have not changed. */
  readonly target: readonly TopicPartition[] | null
}

/** The messages of a protocol in which the broker assigns the partitions. */
export interface Heartbeats {
  /** The name of the request, for errors. */
  readonly name: string
  /** The first heartbeat contains all fields. The others contain only changes. */
  send(beat: HeartbeatState, ask: SendToCoordinator): Promise<HeartbeatResult>
  /** Call it after an error. Then the next heartbeat contains all fields. */
  reset(): void
  /** `generationId` is the epoch that means "I leave". */
  leave(identity: ConsumerGroupMetadata, ask: SendToCoordinator): Promise<unknown>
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
