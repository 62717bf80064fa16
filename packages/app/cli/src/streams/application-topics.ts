/**
 * Finds the topics of an application that has no manifest, such as one in Java. Names alone cannot:
 * `shop-eu-counts-changelog` may be the store `counts` of `shop-eu`, or the store `eu-counts` of `shop`.
 */
import { forEachConcurrently } from '@ottla/base'
import { topicPolicy } from '@ottla/base/system-topics'
import { type Kafka, KafkaError, partial } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { applicationsAmong, couldBeInternal, type RebuildSubject } from '@ottla/platform'

const CONCURRENT_OFFSET_REQUESTS = 16

/** What the user has declared instead of a manifest. */
export interface TopicOptions {
  readonly inputTopic: readonly string[]
  readonly tableTopic: readonly string[]
  readonly intermediateTopic: readonly string[]
  readonly internalTopic: readonly string[]
  readonly keepTopic: readonly string[]
}

interface Candidates {
  /** The existing topics that are named like internal topics of this application. */
  readonly all: readonly string[]
  /** Those that belong to it. */
  readonly internal: readonly string[]
  /** Those whose owner is unknown, each with the reason for the doubt, such as `may belong to shop-eu`. */
  readonly ambiguous: ReadonlyMap<string, string>
}

/** `isPartial` is true if streams start later than tables do, so that each input needs a role. */
export async function undeclaredSubject(
  kafka: Kafka,
  id: string,
  options: TopicOptions,
  isPartial: boolean,
): Promise<RebuildSubject> {
  const { inputTopic, tableTopic, intermediateTopic } = options
  const names = (await kafka.admin().topics.list({ internal: true })).map(({ name }) => name)
  const committed = (await kafka.admin().groups.committed(id)).map(({ topic }) => topic)
  const internalTopics = topicsToDelete(await findCandidates(kafka, id, names, committed), options)
  const named = [...inputTopic, ...tableTopic, ...intermediateTopic]
  const sources = [...new Set([...names.filter((name) => committed.includes(name)), ...named])]
  // A mistyped id can be a prefix of the ids of other applications, so topic names alone are no evidence.
  if (sources.length === 0) {
    const message = `"${id}" has no manifest and no offsets. If they have expired, specify its input topics with --input-topic`
    throw new CliError(message, { exitCode: 3 })
  }
  const inputs = sources.filter((topic) => !internalTopics.includes(topic))
  const unnamed = inputs.filter((topic) => !named.includes(topic))
  if (isPartial && inputs.length > 1 && unnamed.length > 0) {
    throw new CliError(
      `${id} has no manifest that says which inputs are tables, and a table must be read from its start. Name each of ${unnamed.join(', ')} with --input-topic or --table-topic`,
    )
  }
  return {
    id,
    manifest: null,
    inputs: inputs.map((topic) => ({ topic, roles: tableTopic.includes(topic) ? ['table'] : [], startOffsets: [] })),
    intermediateTopics: intermediateTopic,
    internalTopics,
  }
}

async function findCandidates(
  kafka: Kafka,
  applicationId: string,
  names: readonly string[],
  committed: readonly string[],
): Promise<Candidates> {
  const all = names.filter((name) => couldBeInternal(name, applicationId))
  // Stores are restored without the group, so a changelog that the group reads is an input, such as a CDC topic.
  const deletable = all.filter((name) => !(topicPolicy(name).isChangelog && committed.includes(name)))
  const otherGroups = (await kafka.admin().groups.list())
    .map(({ groupId }) => groupId)
    .filter((id) => id !== applicationId)
  const others = [...applicationsAmong(names).filter((id) => id !== applicationId), ...otherGroups]
  const readers = await findReaders(kafka, deletable, otherGroups)
  const created = await createdByStreams(kafka, deletable)
  const ambiguous = new Map<string, string>()
  for (const name of deletable) {
    const other = others.find((id) => couldBeInternal(name, id)) ?? readers.get(name)
    if (other !== undefined) ambiguous.set(name, `may belong to ${other}`)
    else if (!created.has(name)) ambiguous.set(name, 'may be an output')
  }
  return { all, internal: deletable.filter((name) => !ambiguous.has(name)), ambiguous }
}

function topicsToDelete({ all, internal, ambiguous }: Candidates, options: TopicOptions): string[] {
  const { internalTopic, keepTopic, inputTopic, tableTopic, intermediateTopic } = options
  const unknown = [...internalTopic, ...keepTopic].find((topic) => !all.includes(topic))
  if (unknown !== undefined) {
    throw new CliError(`${unknown} is not an internal topic of this application`, { exitCode: 2 })
  }
  const kept = [...keepTopic, ...inputTopic, ...tableTopic, ...intermediateTopic]
  const undecided = [...ambiguous].filter(([topic]) => !kept.includes(topic) && !internalTopic.includes(topic))
  if (undecided.length > 0) {
    const doubts = undecided.map(([topic, doubt]) => `${topic} ${doubt}`).join(', ')
    throw new CliError(`${doubts}. Name each of these topics with --internal-topic or --keep-topic`)
  }
  return [...new Set([...internal, ...internalTopic])].filter((topic) => !kept.includes(topic))
}

/** Ottla and Java both override the timestamp type of every internal topic, which other topics rarely do. */
async function createdByStreams(kafka: Kafka, topics: readonly string[]): Promise<Set<string>> {
  const resources = topics.map((name) => ({ type: 'topic', name }) as const)
  const { succeeded } = await partial(kafka.admin().configs.describe(resources))
  const overriding = succeeded.filter(({ entries }) =>
    entries.some(({ name, source }) => name === 'message.timestamp.type' && source === 'topic'),
  )
  return new Set(overriding.map(({ name }) => name))
}

/** Maps each topic to one of the groups that have offsets for it. Such a topic may be an output. */
async function findReaders(
  kafka: Kafka,
  topics: readonly string[],
  groupIds: readonly string[],
): Promise<Map<string, string>> {
  const readers = new Map<string, string>()
  await forEachConcurrently(groupIds, CONCURRENT_OFFSET_REQUESTS, async (groupId) => {
    try {
      const offsets = await kafka.admin().groups.committed(groupId)
      for (const { topic } of offsets) {
        if (topics.includes(topic)) readers.set(topic, groupId)
      }
    } catch (error) {
      // The list can include share groups, and groups that the user may not describe.
      const code = error instanceof KafkaError ? error.code : null
      if (code !== 'GROUP_ID_NOT_FOUND' && code !== 'GROUP_AUTHORIZATION_FAILED') throw error
    }
  })
  return readers
}
