import { type Kafka, KafkaError, type TopicInfo } from '@ottla/client'
import { closest, distance } from 'fastest-levenshtein'
import { StreamsError } from '../errors.ts'
import type { Topology, TopologyNode } from '../topology/topology.ts'
import { topicsOf } from './reports.ts'

/** Resolves to the current metadata of the inputs. The broker may create missing outputs and the dead letter topic. */
export async function describeInputs(
  kafka: Kafka,
  { nodes, internalTopics }: Topology,
  deadLetterTopic: string | undefined,
): Promise<Map<string, TopicInfo>> {
  const external = (type: TopologyNode['type']): string[] =>
    [...nodes.values()]
      .flatMap((node) => (node.type === type ? topicsOf(node) : []))
      .filter((topic) => !internalTopics.has(topic))
  const [inputs, outputs] = [
    external('source'),
    [...external('sink'), ...(deadLetterTopic === undefined ? [] : [deadLetterTopic])],
  ]
  await checkSourceTopics(
    kafka,
    inputs.filter((topic) => !outputs.includes(topic)),
  )
  await kafka.engine.topics([...new Set(outputs)], { create: true })
  return new Map((await kafka.engine.currentTopics(inputs)).map((info) => [info.name, info]))
}

/** Throws StreamsError if a topic is missing. Creating it would hide a wrong name, and guess its partitions. */
async function checkSourceTopics(kafka: Kafka, topics: readonly string[]): Promise<void> {
  try {
    await kafka.engine.topics(topics)
  } catch (cause) {
    if (!(cause instanceof KafkaError) || cause.code !== 'UNKNOWN_TOPIC_OR_PARTITION') throw cause
    const names = (await kafka.engine.allTopics()).map(({ name }) => name)
    const missing = topics.find((topic) => !names.includes(topic))
    if (missing === undefined) throw cause
    const nearest = closest(missing, names) as string | undefined
    const isNear = nearest !== undefined && distance(missing, nearest) <= Math.max(2, missing.length / 3)
    throw new StreamsError(
      'MISSING_SOURCE_TOPIC',
      `source topic "${missing}" does not exist. ${isNear ? `Did you mean "${nearest}"? ` : ''}Streams does not create its input: run \`ottla topic create ${missing}\` first`,
      { cause },
    )
  }
}
