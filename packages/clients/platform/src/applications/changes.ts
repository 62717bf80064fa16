/** What changes to topics and offsets would do to the applications that depend on them. */
import { isRedriveHelper, isSqlGroup, topicPolicy } from '@ottla/base/system-topics'
import type { Kafka, TopicPartition } from '@ottla/client'
import {
  type Applications,
  combine,
  findApplications,
  type Impact,
  impactOfRepeats,
  readersOf,
  storeNames,
  undeclaredReaders,
} from './applications.ts'
import { couldBeInternal, manifestTopic, partTopic } from './manifest.ts'

/** The way to more partitions that keeps every result exact. */
export const ADD_PARTITIONS_ADVICE = 'Copy the topic to a larger one with `ottla copy`, and rebuild on that'

export async function impactOfAddingPartitions(
  kafka: Kafka,
  applications: Applications,
  topic: string,
): Promise<Impact> {
  const effects: string[] = []
  const problems: string[] = []
  for (const { id, manifest } of applications.declared) {
    if (topic === manifestTopic(id) || manifest.parts.some((part) => partTopic(id, part) === topic)) {
      problems.push(`${topic} is an internal topic of ${id}, which decides its partitions`)
    } else if (manifest.outputs.includes(topic)) {
      effects.push(`${id} writes some keys of ${topic} to other partitions than their earlier results`)
    }
  }
  for (const { id, manifest } of await readersOf(kafka, applications, topic)) {
    const { stores, keyedStores, orderedStores } = manifest.inputs.find((input) => input.topic === topic)!
    if (keyedStores.length > 0) {
      problems.push(
        `${id} would stop, because the keys of ${topic} would move away from its ${storeNames(keyedStores)}`,
      )
    } else if (orderedStores.length > 0) {
      problems.push(
        `${id} keeps its ${storeNames(orderedStores)}, but may receive the records of a moved key out of order`,
      )
    } else {
      effects.push(
        stores.length > 0 ? `${id} keeps its ${storeNames(stores)}, behind a repartition topic` : `${id} continues`,
      )
    }
  }
  return combine([{ effects, problems }, undeclaredReaders(applications, topic)])
}

export async function impactOfDeletingTopic(kafka: Kafka, applications: Applications, topic: string): Promise<Impact> {
  const problems = (await readersOf(kafka, applications, topic)).map(({ id }) => `${id} reads ${topic}`)
  return combine([{ effects: [], problems }, undeclaredReaders(applications, topic)])
}

/** Omits a group's retry and repartition topics. They hold copies of input records, which a replay writes again. */
export function replayedTopics(groupId: string, topics: readonly string[]): string[] {
  const isRepartition = (topic: string): boolean => couldBeInternal(topic, groupId) && !topicPolicy(topic).isChangelog
  return topics.filter((topic) => !isRedriveHelper(topic) && !isRepartition(topic))
}

export interface OffsetChange extends Impact {
  /** What to commit. An application's offsets keep their metadata, which says which results it has emitted. */
  readonly offsets: readonly (TopicPartition & { readonly offset: number; readonly metadata?: string })[]
}

/** Checks a move of any group's offsets. Only the group of an application has an impact. */
export async function planOffsetChange(
  kafka: Kafka,
  groupId: string,
  moves: OffsetChange['offsets'],
): Promise<OffsetChange> {
  const offsets = moves.map(({ topic, partition, offset }) => ({ topic, partition, offset }))
  if (!(await mayBeApplication(kafka, groupId))) return { offsets, effects: [], problems: [] }
  const applications = await findApplications(kafka)
  const manifest = applications.declared.find(({ id }) => id === groupId)?.manifest
  if (manifest === undefined && !applications.undeclared.some(({ id }) => id === groupId)) {
    return { offsets, effects: [], problems: [] }
  }
  const committed = await kafka.admin().groups.committed(groupId)
  const currentOf = (move: TopicPartition) =>
    committed.find(({ topic, partition }) => topic === move.topic && partition === move.partition)
  const topicsWhere = (isMoved: (change: number) => boolean): string[] => [
    ...new Set(
      moves.filter((move) => isMoved(move.offset - (currentOf(move) ?? move).offset)).map(({ topic }) => topic),
    ),
  ]
  const rewound = topicsWhere((change) => change < 0)
  const problems = rewound.flatMap((topic) => {
    const stores = manifest?.inputs.find((input) => input.topic === topic)?.stores
    if (stores?.length === 0) return []
    return `${groupId} keeps its ${stores === undefined ? 'state' : storeNames(stores)}, so it would count records of ${topic} twice`
  })
  const effects = topicsWhere((change) => change > 0).map(
    (topic) => `the results of ${groupId} will lack the skipped records of ${topic}`,
  )
  const repeated = rewound.length === 0 ? [] : (manifest?.outputs ?? [])
  return {
    ...combine([{ effects, problems }, await impactOfRepeats(kafka, applications, repeated, [groupId])]),
    offsets: offsets.map((move) => ({
      ...move,
      metadata: rewound.length === 0 ? (currentOf(move)?.metadata ?? '') : '',
    })),
  }
}

async function mayBeApplication(kafka: Kafka, groupId: string): Promise<boolean> {
  const topics = await kafka.admin().topics.list({ internal: true })
  return (
    isSqlGroup(groupId) || topics.some(({ name }) => name === manifestTopic(groupId) || couldBeInternal(name, groupId))
  )
}
