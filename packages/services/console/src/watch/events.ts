/** Derives events from two consecutive snapshots. */
import type { ClusterEvent } from '../api-types.ts'
import { lagThresholdMs, timeLagOf } from './group-status.ts'
import { type ClusterSnapshot, type GroupState, lacksResponse } from './snapshot.ts'

type AddEvent = (kind: ClusterEvent['kind'], subject: string, text: string) => void

export function eventsBetween(before: ClusterSnapshot, after: ClusterSnapshot): ClusterEvent[] {
  const events: ClusterEvent[] = []
  const add: AddEvent = (kind, subject, text) => void events.push({ time: after.time, kind, subject, text })
  diffTopics(before, after, add)
  diffGroups(before, after, add)
  diffBrokers(before, after, add)
  return events
}

function diffTopics(before: ClusterSnapshot, after: ClusterSnapshot, add: AddEvent): void {
  for (const [name, { info }] of after.topics) {
    const old = before.topics.get(name)?.info
    if (info.isInternal) continue
    if (old === undefined) {
      add('topic', name, 'created')
    } else if (old.id !== info.id) {
      add('topic', name, 'deleted and recreated')
    } else if (old.partitions.length < info.partitions.length) {
      add('topic', name, `now has ${info.partitions.length} partitions`)
    }
  }
  for (const name of before.topics.keys()) {
    if (!after.topics.has(name)) add('topic', name, 'deleted')
  }
}

function diffGroups(before: ClusterSnapshot, after: ClusterSnapshot, add: AddEvent): void {
  for (const [id, group] of after.groups) {
    // The group's coordinator may have been unresponsive, so the group may not be new.
    if (!before.hasAllGroups && !before.groups.has(id)) continue
    const text = groupChange(before.groups.get(id), group)
    if (text !== null) add('group', id, text)
  }
  for (const id of before.groups.keys()) {
    if (!after.groups.has(id)) add('group', id, 'deleted')
  }
}

function diffBrokers(before: ClusterSnapshot, after: ClusterSnapshot, add: AddEvent): void {
  const running = (snapshot: ClusterSnapshot): Set<number> =>
    new Set(snapshot.cluster.brokers.filter(({ isFenced }) => !isFenced).map(({ id }) => id))
  const then = running(before)
  const now = running(after)
  for (const id of then) {
    if (!now.has(id)) add('broker', String(id), 'stopped')
  }
  for (const id of now) {
    if (!then.has(id)) add('broker', String(id), 'started')
  }
  for (const id of now) {
    if (after.unresponsiveBrokers.has(id) === before.unresponsiveBrokers.has(id)) continue
    add('broker', String(id), after.unresponsiveBrokers.has(id) ? 'stopped responding' : 'is responding again')
  }
}

function groupChange(old: GroupState | undefined, group: GroupState): string | null {
  const count = group.members.length
  const members = `${count} ${count === 1 ? 'member' : 'members'}`
  if (old === undefined) return count === 0 ? 'appeared' : `started with ${members}`
  if (old.members.length > 0 && count === 0) return 'lost its last member'
  if (old.members.length !== count) return `now has ${members}`
  if (lacksResponse(old) || lacksResponse(group)) return null
  const [wasLate, isLate] = [old, group].map((state) => (timeLagOf(state) ?? 0) >= lagThresholdMs(group))
  if (isLate && !wasLate) return 'fell behind'
  return wasLate && !isLate ? 'caught up' : null
}
