import type { Logger } from '@ottla/base'
import type { ShareGroupHeartbeatRequest } from '@ottla/protocol'
import type { ShardTimers } from '@ottla/state-machine'
import type { GroupConfig } from '../config.ts'
import type { GroupRequestContext, TopicResolver } from '../context.ts'
import type { GroupRecord } from '../records.ts'
import type { StoredShareGroup } from './stored-group.ts'

/** The dependencies of operations on a share group. */
export interface ShareScope {
  readonly config: GroupConfig
  readonly timers: ShardTimers<GroupRecord>
  readonly logger: Logger
  readonly topics: TopicResolver
  findShareGroup(groupId: string): StoredShareGroup | null
  shareGroups(): Iterable<[string, StoredShareGroup]>
}

export interface ShareHeartbeat {
  readonly request: ShareGroupHeartbeatRequest
  readonly context: GroupRequestContext
}
