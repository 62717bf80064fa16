/**
 * A Streams application or SQL query keeps state and results that match its offsets. Restoring one of its inputs
 * rewinds the offsets but not the rest.
 */
import { topicPolicy } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import { couldBeInternal, lastReportedSteps, reportingApplications } from '@ottla/platform'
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
  const reporters = reportingApplications(names)
  const readers: string[] = []
  for (const id of current) {
    const steps = reporters.includes(id) ? await lastReportedSteps(kafka, id) : []
    const isSource = steps.some((step) => step.type === 'source' && step.topics.includes(topic))
    if (hasRead(id) || isSource || (steps.length === 0 && !savedInputs.has(id))) readers.push(id)
  }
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

/** Java's applications write no reports. An internal topic belongs to the longest group id that fits its name. */
function applicationsOf(topics: readonly string[], groupIds: readonly string[]): Set<string> {
  const reporters = reportingApplications(topics)
  const longestFirst = [...reporters, ...groupIds].sort((a, b) => b.length - a.length)
  return new Set([
    ...reporters,
    ...topics.flatMap((name) => longestFirst.find((id) => couldBeInternal(name, id)) ?? []),
  ])
}
