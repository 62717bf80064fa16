/** Reads the topics that hold encryption keys. */

import { DATA_KEY_TOPIC, isKeyTopic, PERSON_KEY_TOPIC } from '@ottla/base/system-topics'
import { type Kafka, partial, type TopicPartition } from '@ottla/client'
import { listOffsets, listSourceTopics, readCommitted } from '../source.ts'
import { partitionName } from '../work.ts'
import { type KeyPartition, type KeyTopic, toKeyRecords } from './keyring.ts'

/** A registry whose schemas are not in `_schemas` appends a suffix. */
const DEFAULT_KEY_TOPICS = [DATA_KEY_TOPIC, PERSON_KEY_TOPIC]

export interface ClusterKeys {
  readonly topics: readonly KeyTopic[]
  /** The key topics that this user may not describe. Brokers do not reveal whether they exist. */
  readonly hiddenTopics: readonly string[]
}

export async function readClusterKeys(kafka: Kafka): Promise<ClusterKeys> {
  const topics: KeyTopic[] = []
  for (const topic of await listSourceTopics(kafka, isKeyTopic)) {
    const starts = await listOffsets(kafka, topic.partitions, 'start')
    const ends = await listOffsets(kafka, topic.partitions, 'end')
    const partitions = []
    for (const at of topic.partitions) {
      partitions.push(await readPartition(kafka, at, starts.get(partitionName(at))!, ends.get(partitionName(at))!))
    }
    topics.push({ ...topic, partitions })
  }
  const { failed } = await partial(kafka.admin().topics.describe(DEFAULT_KEY_TOPICS))
  return {
    topics,
    hiddenTopics: DEFAULT_KEY_TOPICS.filter((name) => failed.get(name)?.code === 'TOPIC_AUTHORIZATION_FAILED'),
  }
}

async function readPartition(
  kafka: Kafka,
  partition: TopicPartition,
  start: number,
  end: number,
): Promise<KeyPartition> {
  const latest = new Map<string, KeyPartition['records'][number]>()
  for await (const records of readCommitted(kafka, { ...partition, from: start, to: end })) {
    for (const record of toKeyRecords(records)) {
      latest.delete(record.key)
      latest.set(record.key, record)
    }
  }
  return { start, end, records: [...latest.values()] }
}
