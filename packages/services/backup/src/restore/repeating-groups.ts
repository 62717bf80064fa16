/**
 * Deleting a topic deletes its offsets, so only the backup still shows who read it, and only up to its own time. Nor
 * does an idle group show whether it is a stream processor. Any group that may read restored records again counts.
 */
import type { Kafka } from '@ottla/client'
import type { SavedGroup } from '../format.ts'
import type { RestorePlan } from './plan.ts'

/** Connect's workers and the registries form groups that read no topics. */
const COORDINATION_PROTOCOLS = ['connect', 'sr']

/** `plan` is that of the whole cluster. */
export async function findRepeatingGroups(kafka: Kafka, plan: RestorePlan, topic: string): Promise<string[]> {
  const cuts = plan.cuts.filter(({ log, offset }) => log.topic === topic && offset > log.start)
  if (cuts.length === 0) return []
  const live = (await kafka.admin().groups.list()).filter(
    ({ protocolType }) => !COORDINATION_PROTOCOLS.includes(protocolType),
  )
  // The offsets of a group with members cannot be restored.
  const active = new Set(live.flatMap(({ groupId, state }) => (/^(Empty|Dead)$/.test(state) ? [] : groupId)))
  const repeats = ({ groupId, offsets }: SavedGroup): boolean => {
    const own = new Map(offsets.flatMap((saved) => (saved.topic === topic ? [[saved.partition, saved.offset]] : [])))
    return (
      own.size > 0 && (active.has(groupId) || cuts.some(({ log, offset }) => (own.get(log.partition) ?? 0) < offset))
    )
  }
  const known = new Set(plan.groups.flatMap(({ groupId, offsets }) => (offsets.length > 0 ? groupId : [])))
  const newer = live.filter(({ groupId }) => !known.has(groupId))
  return [...plan.groups.filter(repeats), ...newer].map(({ groupId }) => groupId).sort()
}
