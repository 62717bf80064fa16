/**
 * A Streams application or SQL query keeps state and results that match its offsets. Restoring one of its inputs
 * rewinds the offsets but not the rest.
 */
import { topicPolicy } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import { applicationsAmong, findApplications, ownersOfInternalTopics } from '@ottla/platform'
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

function applicationsOf(topics: readonly string[], groupIds: readonly string[]): Set<string> {
  return new Set([...applicationsAmong(topics), ...ownersOfInternalTopics(topics, groupIds)])
}
