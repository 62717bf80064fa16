import type { MemberRequest } from './advance.ts'
import { type ConsumerRecord, patternRecord, patternTombstone } from './consumer-records.ts'
import { compile } from './patterns.ts'
import type { ConsumerScope } from './scope.ts'
import type { StoredConsumerGroup } from './stored-group.ts'
import type { Members, ResolvedPatterns } from './subscriptions.ts'

/**
 * Finds the topics for the patterns of all members. Returns records for the patterns whose topics have changed. If a
 * pattern cannot be checked now, it keeps its old topics, and `isComplete` is false. Throws GroupError for a wrong
 * pattern.
 */
export function resolvePatterns(
  { topics }: ConsumerScope,
  group: StoredConsumerGroup,
  members: Members,
  { groupId, describable }: Pick<MemberRequest, 'groupId' | 'describable'>,
  now: number,
): { readonly patterns: ResolvedPatterns; readonly records: ConsumerRecord[]; readonly isComplete: boolean } {
  const patterns = new Map<string, readonly string[]>()
  const records: ConsumerRecord[] = []
  const used = new Set([...members.values()].flatMap(({ subscribedTopicRegex }) => subscribedTopicRegex || []))
  let isComplete = true
  for (const pattern of used) {
    const before = group.patterns.get(pattern)
    const matches = compile(pattern)
    if (describable === null) {
      isComplete = false
      patterns.set(pattern, before?.topics ?? [])
      continue
    }
    const matching = [...topics.names()].filter(matches).sort()
    const allowed = describable(matching)
    const names = matching.filter((name) => allowed.has(name))
    patterns.set(pattern, names)
    if (before?.topics.join() !== names.join()) {
      records.push(patternRecord(groupId, pattern, names, topics.version, now))
    }
  }
  for (const pattern of group.patterns.keys()) {
    if (!used.has(pattern)) records.push(patternTombstone(groupId, pattern))
  }
  return { patterns, records, isComplete }
}
