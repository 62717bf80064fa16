import type { Logger } from '@ottla/base'
import type { StreamsGroupHeartbeatRequest, StreamsGroupTopologyValue } from '@ottla/protocol'
import type { ShardTimers } from '@ottla/state-machine'
import type { GroupConfig } from '../config.ts'
import type { GroupRequestContext, TopicCatalog } from '../context.ts'
import type { GroupRecord } from '../records.ts'
import type { StoredStreamsGroup } from './stored-group.ts'
import type { TaskKey } from './tasks.ts'
import type { ConfiguredTopology } from './topology.ts'

/** The dependencies of operations on a streams group. */
export interface StreamsScope {
  readonly config: GroupConfig
  readonly timers: ShardTimers<GroupRecord>
  readonly logger: Logger
  readonly topics: TopicCatalog
  readonly streamsSoftState: Map<string, StreamsSoftState>
  findStreamsGroup(groupId: string): StoredStreamsGroup | null
}

/** The in-memory state of a streams group, which is lost when the coordinator moves. */
export interface StreamsSoftState {
  /** In ms since 1970. A new group waits until then for more members before its first assignment. */
  delayedUntil: number
  /** Changes when the tasks of members with an endpoint change. */
  endpointEpoch: number
  /** The member that asked to stop the whole application. */
  shutdownRequestedBy: string | null
  /** By member id: the reported offsets of its local task state. */
  readonly taskOffsets: Map<string, ReadonlyMap<TaskKey, number>>
  configured: {
    readonly topology: StreamsGroupTopologyValue
    readonly topicsVersion: number
    readonly result: ConfiguredTopology
  } | null
}

export interface StreamsHeartbeat {
  readonly request: StreamsGroupHeartbeatRequest
  readonly context: GroupRequestContext
}

export function softStateOf({ streamsSoftState }: StreamsScope, groupId: string): StreamsSoftState {
  const known = streamsSoftState.get(groupId)
  if (known !== undefined) return known
  const softState: StreamsSoftState = {
    delayedUntil: 0,
    endpointEpoch: 0,
    shutdownRequestedBy: null,
    taskOffsets: new Map(),
    configured: null,
  }
  streamsSoftState.set(groupId, softState)
  return softState
}
