/** Detects rebalances by comparing snapshots. One between two polls shows only if members or assignments changed. */
import type { GroupMember } from '@ottla/client'
import type { MemberSample, Rebalance, RebalanceList } from '../api-types.ts'
import { isRebalancing } from './group-status.ts'
import type { ClusterSnapshot, GroupState } from './snapshot.ts'

const MAX_PER_GROUP = 100
const MAX_TOTAL = 2000
const MAX_NAMES = 10
/** While its coordinator changes, a group can be missing in the list. */
const MISSING_GROUP_TTL_MS = 60_000
const NO_MEMBERS: MemberSample = { count: 0, names: [] }

type Members = readonly GroupMember[]
type ObservedGroup = Pick<GroupState, 'state' | 'members' | 'isDescribed'>

interface GroupHistory {
  since: number
  /** The members when the group was last described. */
  members: Members
  /** The last stable state. null if none has been observed. */
  lastStable: { readonly members: Members; readonly time: number } | null
  running: Rebalance | null
  /** Completed rebalances, oldest first. */
  readonly completed: Rebalance[]
  missingSince: number | null
}

export class RebalanceLog {
  readonly #groups = new Map<string, GroupHistory>()
  /** The group of each completed rebalance, oldest first. */
  readonly #owners = new Map<Rebalance, GroupHistory>()
  /** The time of the last poll, if every broker listed its groups. */
  #listedAt: number | null = null

  update({
    time,
    groups,
    unresponsiveBrokers,
  }: Pick<ClusterSnapshot, 'time' | 'unresponsiveBrokers'> & { groups: ReadonlyMap<string, ObservedGroup> }): void {
    for (const [id, history] of this.#groups) {
      history.missingSince = groups.has(id) ? null : (history.missingSince ?? time)
      if (time - (history.missingSince ?? time) < MISSING_GROUP_TTL_MS) continue
      for (const rebalance of history.completed) this.#owners.delete(rebalance)
      this.#groups.delete(id)
    }
    let isComplete = unresponsiveBrokers.size === 0
    for (const [id, group] of groups) {
      if (group.isDescribed) this.#compare(this.#groups.get(id) ?? this.#begin(id, group, time), group, time)
      else if (!this.#groups.has(id)) isComplete = false
    }
    this.#listedAt = isComplete ? time : null
  }

  of(id: string): Omit<RebalanceList, 'time'> {
    const { since = null, completed = [], running = null } = this.#groups.get(id) ?? {}
    return { since, rebalances: [...completed, ...(running === null ? [] : [running])].reverse() }
  }

  /** A group that was not in the last list is new, so its members have just joined. */
  #begin(id: string, group: ObservedGroup, now: number): GroupHistory {
    const [time, members] = this.#listedAt === null ? [now, group.members] : [this.#listedAt, []]
    const lastStable = this.#listedAt === null && isRebalancing(group) ? null : { members, time }
    const history: GroupHistory = { since: time, members, lastStable, running: null, completed: [], missingSince: null }
    this.#groups.set(id, history)
    return history
  }

  #compare(history: GroupHistory, group: ObservedGroup, time: number): void {
    const { members } = group
    const { lastStable, running, members: before } = history
    const isOver = !isRebalancing(group)
    history.members = members
    if (isOver) history.lastStable = { members, time }
    if (isOver && running === null && isSame(before, members)) return
    const soFar = running ?? { time, atLeastMs: 0, joined: NO_MEMBERS, left: NO_MEMBERS }
    const seen: Rebalance = {
      time: soFar.time,
      atLeastMs: isOver ? soFar.atLeastMs : time - soFar.time,
      isOver,
      atMostMs: isOver && lastStable !== null ? time - lastStable.time : null,
      joined: addMembers(soFar.joined, membersOnlyIn(members, before)),
      left: addMembers(soFar.left, membersOnlyIn(before, members)),
      members: members.length,
      moved: isOver && lastStable !== null ? countMovedPartitions(lastStable.members, members) : null,
    }
    history.running = isOver ? null : seen
    // Without a change, the coordinator has only listed the members or partitions in another order.
    if (isOver && (running !== null || seen.joined.count + seen.left.count + seen.moved! > 0)) {
      this.#recordCompleted(history, seen)
    }
  }

  #recordCompleted(history: GroupHistory, rebalance: Rebalance): void {
    history.completed.push(rebalance)
    this.#owners.set(rebalance, history)
    if (history.completed.length > MAX_PER_GROUP) this.#dropOldest(history)
    if (this.#owners.size > MAX_TOTAL) this.#dropOldest(this.#owners.values().next().value!)
  }

  #dropOldest(history: GroupHistory): void {
    const oldest = history.completed.shift()!
    this.#owners.delete(oldest)
    history.since = oldest.time + oldest.atLeastMs
  }
}

/** A static member gets a new member id when it restarts, without a rebalance. */
function idOf({ instanceId, memberId }: GroupMember): string {
  return instanceId ?? memberId
}

/** A fast path for the common case that nothing has changed. */
function isSame(before: Members, after: Members): boolean {
  const isEqual = ({ memberId, assignment }: GroupMember, index: number): boolean => {
    const old = before[index]!
    if (old.memberId !== memberId || old.assignment.length !== assignment.length) return false
    return old.assignment.every(
      ({ topic, partition }, n) => topic === assignment[n]!.topic && partition === assignment[n]!.partition,
    )
  }
  return before.length === after.length && after.every(isEqual)
}

function membersOnlyIn(these: Members, others: Members): Members {
  const ids = new Set(others.map(idOf))
  return these.filter((member) => !ids.has(idOf(member)))
}

function addMembers({ count, names }: MemberSample, more: Members): MemberSample {
  const all = [...names, ...more.map(({ instanceId, clientId }) => instanceId ?? clientId)]
  return { count: count + more.length, names: all.slice(0, MAX_NAMES) }
}

/** In a share group, a partition can have several members. */
function countMovedPartitions(before: Members, after: Members): number {
  const pairsOf = (members: Members): Map<string, string> =>
    new Map(
      members.flatMap((member) =>
        member.assignment.map(({ topic, partition }) => [
          `${topic} ${partition} ${idOf(member)}`,
          `${topic} ${partition}`,
        ]),
      ),
    )
  const then = pairsOf(before)
  const now = pairsOf(after)
  return new Set([...then, ...now].filter(([pair]) => then.has(pair) !== now.has(pair)).map(([, location]) => location))
    .size
}
