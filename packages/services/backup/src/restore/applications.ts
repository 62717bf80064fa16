/**
 * A Streams application or SQL query keeps state and results that match its offsets. Restoring one of its inputs
 * rewinds the offsets but not the rest.
 */
import { GROUP_TOPIC, topicPolicy } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import {
  applicationsAmong,
  findApplications,
  type Manifest,
  ownersOfInternalTopics,
  writtenTopics,
} from '@ottla/platform'
import { partitionName } from '../work.ts'
import type { RestorePlan } from './plan.ts'

interface AffectedApplications {
  /** They read the topic, or nothing shows that they do not. */
  readonly readers: readonly string[]
  /** They read it at the time of the backup, but their state has since been deleted. */
  readonly gone: readonly string[]
  /** They are known to read only other topics. */
  readonly unaffected: readonly string[]
  /** The internal topics of applications whose group is gone, and whose inputs are therefore unknown. */
  readonly orphanedTopics: readonly string[]
}

/** `plan` is that of the whole cluster. */
export async function findAffectedApplications(
  kafka: Kafka,
  plan: RestorePlan,
  topic: string,
): Promise<AffectedApplications> {
  const { topics, groups } = kafka.admin()
  const names = (await topics.list({ internal: true })).map(({ name }) => name)
  const groupIds = [...plan.groups, ...(await groups.list())].map(({ groupId }) => groupId)
  const current = applicationsOf(names, groupIds)
  const savedInputs = new Map(
    plan.groups.map(({ groupId, offsets }) => [groupId, offsets.map((offset) => offset.topic)]),
  )
  const hasRead = (id: string): boolean => savedInputs.get(id)?.includes(topic) === true
  const { declared } = await findApplications(kafka)
  const readers = [...current].filter((id) => {
    const inputs = declared.find((application) => application.id === id)?.manifest.inputs
    return hasRead(id) || (inputs?.some((input) => input.topic === topic) ?? !savedInputs.has(id))
  })
  const savedNames = plan.topics.map(({ name }) => name)
  const gone = [...applicationsOf(savedNames, groupIds)].filter((id) => hasRead(id) && !current.has(id))
  const orphanedTopics = names.filter(
    (name) => topicPolicy(name).owner === 'Streams' && ![...current].some((id) => name.startsWith(`${id}-`)),
  )
  return {
    readers: readers.sort(),
    gone,
    unaffected: [...current].filter((id) => !readers.includes(id)),
    orphanedTopics,
  }
}

/** Returns why an application must not continue from what a restore of the whole cluster brings back, or null. */
export function findInexactness({ losses, cuts, groups }: RestorePlan, id: string, manifest: Manifest): string | null {
  const written = writtenTopics(id, manifest)
  if (written.length === 0) return null
  const loss = [GROUP_TOPIC, ...written].flatMap((topic) => losses.get(topic) ?? [])[0]
  if (loss !== undefined) return loss
  // Input that the backup lacks does no harm once it was processed, unless the offsets are restored without it.
  const offsets = new Map(
    groups.find(({ groupId }) => groupId === id)?.offsets.map((entry) => [partitionName(entry), entry.offset]),
  )
  const behind = cuts.find(({ log, offset }) => {
    const committed = offsets.get(partitionName(log))
    return committed !== undefined && (log.heldBack !== undefined || committed > Math.max(log.start, offset))
  })
  return behind === undefined ? null : `it has processed records of ${behind.log.topic} that were not restored`
}

function applicationsOf(topics: readonly string[], groupIds: readonly string[]): Set<string> {
  return new Set([...applicationsAmong(topics), ...ownersOfInternalTopics(topics, groupIds)])
}
