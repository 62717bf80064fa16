/** The latest records of a topic, from which a tool learns how the topic's own producers write keys. */
import { crc32 } from '@ottla/base'
import { type ConsumerRecord, type Kafka, KafkaError, partitionOfKey, readRanges } from '@ottla/client'

const TIMEOUT_MS = 2000
const MAX_PARTITIONS = 8
const RECORDS_PER_PARTITION = 10
/** Another partitioner than the default is chosen only if a match by chance is less likely than one in this many. */
const MIN_ODDS = 1000

export interface TopicSample {
  readonly partitionCount: number
  /** Newest first. Empty if the topic is missing, empty or slow, or if the user may only write. */
  readonly records: readonly Pick<ConsumerRecord, 'partition' | 'timestamp' | 'key' | 'value' | 'headers'>[]
}

export async function sampleTopic(kafka: Kafka, topic: string): Promise<TopicSample> {
  const records: ConsumerRecord[] = []
  let partitionCount = 0
  try {
    const { offsets, topics } = kafka.admin()
    const call = { totalTimeoutMs: TIMEOUT_MS }
    // `describe` fails fast for a missing topic, whereas `list` would wait for its creation.
    await topics.describe(topic, call)
    const [starts, ends] = await Promise.all([offsets.list(topic, 'start', call), offsets.list(topic, 'end', call)])
    partitionCount = ends.length
    const ranges = ends
      .map(({ partition, offset: to }, index) => {
        return { topic, partition, from: Math.max(starts[index]!.offset, to - RECORDS_PER_PARTITION), to }
      })
      .filter(({ from, to }) => from < to)
    const keep = async (batch: readonly ConsumerRecord[]): Promise<null> => {
      for (const record of batch) records.push(record)
      return null
    }
    const options = { isolationLevel: 'read_uncommitted', signal: AbortSignal.timeout(TIMEOUT_MS) } as const
    await readRanges(kafka, ranges.slice(0, MAX_PARTITIONS), keep, options)
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
  }
  return { partitionCount, records: records.reverse().sort((a, b) => b.timestamp - a.timestamp) }
}

type Partitioner = (key: Uint8Array, partitionCount: number) => number

/** The defaults of librdkafka, and of Sarama and kafka-go. */
const OTHER_PARTITIONERS: readonly Partitioner[] = [
  (key, count) => crc32(key) % count,
  (key, count) => Math.abs(key.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5 | 0) % count),
]

/**
 * Returns a function that finds a key's partition. It returns `default` if the producer's own partitioner agrees with
 * the sample, and `unknown` if no common one does, for example after partitions were added.
 */
export function inferKeyPlacement(sample: TopicSample): (key: Uint8Array) => number | 'default' | 'unknown' {
  const { partitionCount, records } = sample
  const keyed = records.flatMap(({ key, partition }) => (key === null || key.length === 0 ? [] : { key, partition }))
  const explains = (partitioner: Partitioner): boolean =>
    keyed.every(({ key, partition }) => partitioner(key, partitionCount) === partition)
  if (explains(partitionOfKey)) return () => 'default'
  const distinctKeys = new Set(keyed.map(({ key }) => key.toString('latin1'))).size
  const other = partitionCount ** distinctKeys >= MIN_ODDS ? OTHER_PARTITIONERS.find(explains) : undefined
  if (other !== undefined) return (key) => other(key, partitionCount)
  return (key) => keyed.find((record) => record.key.equals(key))?.partition ?? 'unknown'
}
