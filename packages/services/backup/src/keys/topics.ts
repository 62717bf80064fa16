/** Reads the topics that hold encryption keys. */
import { DATA_KEY_TOPIC, isKeyTopic, PERSON_KEY_TOPIC } from '@ottla/base/system-topics'
import { type Kafka, partial, type TopicPartition } from '@ottla/client'
import { AbortedBatches, batchNextOffset, isControlBatch } from '@ottla/protocol'
import { fetchFrom, offsetsOf, sourceTopics } from '../source.ts'
import { recordsOf } from '../transactions.ts'
import { nameOf } from '../work.ts'
import type { KeyPartition, KeyTopic } from './keyring.ts'

/** A registry whose schemas are not in `_schemas` appends a suffix. */
const DEFAULT_NAMES = [DATA_KEY_TOPIC, PERSON_KEY_TOPIC]

export interface ClusterKeys {
  readonly topics: readonly KeyTopic[]
  /** The key topics that this user may not describe. Brokers do not reveal whether they exist. */
  readonly hiddenTopics: readonly string[]
}

export async function readClusterKeys(kafka: Kafka): Promise<ClusterKeys> {
  const topics: KeyTopic[] = []
  for (const topic of await sourceTopics(kafka, isKeyTopic)) {
    const starts = await offsetsOf(kafka, topic.partitions, 'start')
    const ends = await offsetsOf(kafka, topic.partitions, 'end')
    const partitions = []
    for (const at of topic.partitions) {
      partitions.push(await readPartition(kafka, at, starts.get(nameOf(at))!, ends.get(nameOf(at))!))
    }
    topics.push({ ...topic, partitions })
  }
  const { failed } = await partial(kafka.admin().topics.describe(DEFAULT_NAMES))
  return {
    topics,
    hiddenTopics: DEFAULT_NAMES.filter((name) => failed.get(name)?.code === 'TOPIC_AUTHORIZATION_FAILED'),
  }
}

async function readPartition(kafka: Kafka, at: TopicPartition, start: number, end: number): Promise<KeyPartition> {
  const latest = new Map<string, KeyPartition['records'][number]>()
  let offset = start
  while (offset < end) {
    const { batches, aborted } = await fetchFrom(kafka, at, { offset, end, mayHaveHoles: true, isCommitted: true })
    const filter = new AbortedBatches(aborted)
    offset = batches.length === 0 ? end : batchNextOffset(batches.at(-1)!, 0)
    for (const batch of batches) {
      if (filter.isAborted(batch, 0) || isControlBatch(batch, 0)) continue
      for (const record of keyedRecordsOf(batch).filter((one) => one.offset >= start)) {
        latest.delete(record.key)
        latest.set(record.key, record)
      }
    }
  }
  return { start, end: offset, records: [...latest.values()] }
}

export function keyedRecordsOf(batch: Buffer): KeyPartition['records'] {
  return recordsOf(batch).flatMap(({ offset, key, value }) =>
    key === null ? [] : { offset, key: key.toString('latin1'), value: value?.toString('latin1') ?? null },
  )
}
