/** The common part of ConsumerGroupDescribe, ShareGroupDescribe and StreamsGroupDescribe. */
import { allowedOperations } from '@ottla/dispatch'
import { ErrorCode } from '@ottla/protocol'
import type { Call } from '../handler.ts'

interface DescribedGroup {
  readonly groupId: string
  readonly errorCode: number
  authorizedOperations: number
}

export interface GroupDescriber<G extends DescribedGroup> {
  /** False if the cluster's feature levels disable this group type. */
  readonly isEnabled: boolean
  readonly describe: (groupIds: readonly string[]) => Promise<G[]>
  readonly refused: (groupId: string, errorCode: number, errorMessage: string | null) => G
  /** The names of all topics in the response. */
  readonly topicsOf: (group: G) => readonly string[]
}

/**
 * The client needs DESCRIBE on each group, and on all topics of its members. Otherwise the response for the group is an
 * error.
 */
export async function describeAuthorizedGroups<G extends DescribedGroup>(
  request: { readonly groupIds: readonly string[]; readonly includeAuthorizedOperations: boolean },
  call: Call,
  { isEnabled, describe, refused, topicsOf }: GroupDescriber<G>,
): Promise<G[]> {
  const { groupIds, includeAuthorizedOperations } = request
  if (!isEnabled) return groupIds.map((groupId) => refused(groupId, ErrorCode.UNSUPPORTED_VERSION, null))
  const allowed = call.authorize('DESCRIBE', 'GROUP', groupIds)
  const denied = groupIds.filter((groupId) => !allowed.has(groupId))
  const found = await describe(groupIds.filter((groupId) => allowed.has(groupId)))
  const groups = found.map((group) => {
    const names = [...new Set(topicsOf(group))]
    const visible = call.authorize('DESCRIBE', 'TOPIC', names)
    if (names.every((name) => visible.has(name))) return group
    const message = 'The group uses topics that the client is not authorized to describe.'
    return refused(group.groupId, ErrorCode.TOPIC_AUTHORIZATION_FAILED, message)
  })
  if (includeAuthorizedOperations) {
    const ids = groups.map(({ groupId }) => groupId)
    const operationsOn = allowedOperations(call, 'GROUP', ids)
    for (const group of groups) {
      if (group.errorCode === ErrorCode.NONE) group.authorizedOperations = operationsOn(group.groupId)
    }
  }
  return [...denied.map((groupId) => refused(groupId, ErrorCode.GROUP_AUTHORIZATION_FAILED, null)), ...groups]
}
