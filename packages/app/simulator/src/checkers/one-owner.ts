/**
 * In one generation of a group, each partition has one owner, and each member owns the partitions that the leader
 * assigned to it. A static member that comes back with another member id is the same owner.
 */

import { pushAll } from '@ottla/base/arrays'
import type { SyncOp } from '../group-ops.ts'
import type { History, Op } from '../history.ts'
import { type Checker, groupBy } from './checker.ts'

export const oneOwnerPerPartition: Checker = {
  name: 'G3',
  check: (history) => {
    const syncs = history.of('sync').filter(({ outcome }) => outcome !== 'refused')
    const found: string[] = []
    for (const group of groupBy(syncs, (op) => `${op.group} generation ${op.generation}`)) {
      pushAll(found, [...sharedPartitions(group), ...assignmentMismatches(history, group)])
    }
    return found
  },
}

type Generation = readonly [name: string, syncs: readonly Op<SyncOp>[]]

function ownerOf({ instanceId, memberId }: Pick<SyncOp, 'instanceId' | 'memberId'>): string {
  return instanceId ?? memberId
}

function* sharedPartitions([name, syncs]: Generation): Generator<string> {
  const owners = new Map<string, string>()
  for (const op of syncs) {
    if (op.outcome !== 'ok') continue
    for (const partition of op.received) {
      const owner = owners.get(partition)
      if (owner !== undefined && owner !== ownerOf(op)) yield `${name}: ${owner} and ${ownerOf(op)} own ${partition}`
      owners.set(partition, ownerOf(op))
    }
  }
}

function* assignmentMismatches(history: History, [name, syncs]: Generation): Generator<string> {
  const assignments = syncs.flatMap(({ sent }) => sent ?? [])
  for (const op of syncs) {
    if (op.outcome !== 'ok') continue
    const ids = idsOf(history, op)
    const given = assignments.some((sent) => {
      const shares = ids.flatMap((id) => sent.get(id) ?? [])
      return shares.join() === op.received.join()
    })
    if (!given) yield `${name}: ${ownerOf(op)} owns ${op.received.join(' ')}, but no leader assigned this to it`
  }
}

/**
 * All member ids that this member had. If the response to its JoinGroup was lost, only the leader of the group knows
 * the id. A leader that joins with a version before 5 is not told the instance ids, but a member id begins with it.
 */
function idsOf(history: History, { group, memberId, instanceId }: SyncOp): string[] {
  if (instanceId === null) return [memberId]
  const joins = history.of('join').filter((op) => op.group === group)
  const assignedIds = joins.flatMap((op) => (op.instanceId === instanceId ? [op.assignedId] : []))
  const idsSeenByLeader = joins.flatMap(({ members }) =>
    members.map((m) => m.memberId).filter((id) => id.startsWith(`${instanceId}-`)),
  )
  return [...new Set([memberId, ...assignedIds, ...idsSeenByLeader])]
}
