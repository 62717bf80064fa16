/** The statuses that tell the members of a streams group why the application cannot run yet. */
import { createStreamsGroupHeartbeatResponseStatus, type StreamsGroupHeartbeatResponseStatus } from '@ottla/protocol'

/** The codes of StreamsGroupHeartbeat. */
export const TopologyStatus = {
  STALE_TOPOLOGY: 0,
  MISSING_SOURCE_TOPICS: 1,
  INCORRECTLY_PARTITIONED_TOPICS: 2,
  MISSING_INTERNAL_TOPICS: 3,
  SHUTDOWN_APPLICATION: 4,
  ASSIGNMENT_DELAYED: 5,
  MISSING_CLIENT_TAGS: 6,
} as const

export function statusOf(statusCode: number, statusDetail: string): StreamsGroupHeartbeatResponseStatus {
  return createStreamsGroupHeartbeatResponseStatus({ statusCode, statusDetail })
}

/** The cluster's topics do not match the topology. That may change, so the member stays in its group and waits. */
export class TopicConfigurationError extends Error {
  override name = 'TopicConfigurationError'
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }
}
