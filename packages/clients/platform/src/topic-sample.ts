/** Some records of a topic, from which a tool learns how the topic's own producers write keys. */
import { crc32 } from '@ottla/base'
import {
  type ConsumerRecord,
  type Kafka,
  KafkaError,
  type OffsetRange,
  partitionOfKey,
  readRanges,
} from '@ottla/client'

const TIMEOUT_MS = 5000
const MAX_PARTITIONS = 8
const RECORDS_PER_PARTITION = 10
/** Another partitioner than the default is chosen only if a match by chance is less likely than one in this many. */
const MIN_ODDS = 1000

type SampledRecord = Pick<ConsumerRecord, 'partition' | 'timestamp' | 'key' | 'value' | 'headers'>

export interface TopicSample {
  readonly partitionCount: number
  /** The latest records, newest first. Empty if the topic is missing or empty, or if the user may only write. */
  readonly records: readonly SampledRecord[]
  /** The first records of the same partitions, which may predate added partitions. */
  readonly oldest: readonly SampledRecord[]
  /** Why the topic could not be read. The sample then proves nothing. */
  readonly failure: string | null
}

const EMPTY_SAMPLE: TopicSample = { partitionCount: 0, records: [], oldest: [], failure: null }

export async function sampleTopic(kafka: Kafka, topic: string): Promise<TopicSample> {
  try {
    return await readSample(kafka, topic)
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    const isFinal = error.code === 'UNKNOWN_TOPIC_OR_PARTITION' || error.code === 'TOPIC_AUTHORIZATION_FAILED'
    return isFinal ? EMPTY_SAMPLE : { ...EMPTY_SAMPLE, failure: error.message }
  }
}

interface SampleRanges {
  readonly partitionCount: number
  readonly hasOfflinePartitions: boolean
  /** The last offsets of some partitions that have records. */
  readonly newest: readonly OffsetRange[]
  /** The offsets before those, of which a sample takes only the first records. */
  readonly oldest: readonly OffsetRange[]
}

/** Chooses what to sample, for callers that do their own reading. Rejects with KafkaError. */
export async function rangesToSample(
  kafka: Kafka,
  topic: string,
  call: { readonly totalTimeoutMs: number; readonly isolation?: 'committed' },
): Promise<SampleRanges> {
  const { offsets, topics } = kafka.admin()
  // `describe` fails fast for a missing topic, whereas `list` would wait for its creation.
  const { partitions } = (await topics.describe(topic, { totalTimeoutMs: call.totalTimeoutMs }))[0]!
  const online = partitions.flatMap(({ index, leader }) => (leader < 0 ? [] : { topic, partition: index }))
  const [starts, ends] = await Promise.all([offsets.list(online, 'start', call), offsets.list(online, 'end', call)])
  const ranges = online
    .map((partition, index) => ({ ...partition, from: starts[index]!.offset, to: ends[index]!.offset }))
    .filter(({ from, to }) => from < to)
    .slice(0, MAX_PARTITIONS)
  const newest = ranges.map((range) => ({ ...range, from: Math.max(range.from, range.to - RECORDS_PER_PARTITION) }))
  const oldest = ranges
    .map((range, index) => ({ ...range, to: newest[index]!.from }))
    .filter(({ from, to }) => from < to)
  return { partitionCount: partitions.length, hasOfflinePartitions: online.length < partitions.length, newest, oldest }
}

async function readSample(kafka: Kafka, topic: string): Promise<TopicSample> {
  const ranges = await rangesToSample(kafka, topic, { totalTimeoutMs: TIMEOUT_MS })
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const read = async (slices: readonly OffsetRange[]): Promise<SampledRecord[]> => {
    const records: SampledRecord[] = []
    const keep = async (batch: readonly ConsumerRecord[]): Promise<null> => {
      for (const record of batch) records.push(record)
      return null
    }
    await readRanges(kafka, slices, keep, { isolationLevel: 'read_uncommitted', signal })
    return records
  }
  const [newest, oldest] = await Promise.all([
    read(ranges.newest),
    Promise.all(ranges.oldest.map((range) => readFirst(kafka, range, signal))),
  ])
  const failure = signal.aborted
    ? `reading ${topic} timed out`
    : newest.length === 0 && ranges.hasOfflinePartitions
      ? `some partitions of ${topic} have no leader`
      : null
  const records = newest.reverse().sort((a, b) => b.timestamp - a.timestamp)
  return { partitionCount: ranges.partitionCount, records, oldest: oldest.flat(), failure }
}

/** Compaction leaves gaps, so the first records can be anywhere in the range. */
async function readFirst(kafka: Kafka, range: OffsetRange, signal: AbortSignal) {
  let first: readonly SampledRecord[] = []
  const keep = async (batch: readonly ConsumerRecord[]): Promise<ConsumerRecord> => {
    first = batch.slice(0, RECORDS_PER_PARTITION)
    return batch[0]!
  }
  await readRanges(kafka, [range], keep, { isolationLevel: 'read_uncommitted', signal })
  return first
}

/** Numbers, UUIDs and Protobuf messages contain control characters even where they are valid UTF-8. */
export function isBinaryKey(key: Uint8Array): boolean {
  return key.some((byte) => byte < 0x20 && byte !== 0x09) || new TextDecoder().decode(key).includes('\ufffd')
}

export function hasBinaryKeys({ records }: TopicSample): boolean {
  const keyed = withKeys(records)
  return keyed.length > 0 && keyed.every(({ key }) => isBinaryKey(key))
}

interface PlacedKey {
  readonly key: Buffer
  readonly partition: number
}

function withKeys(records: readonly SampledRecord[]): PlacedKey[] {
  return records.flatMap(({ key, partition }) => (key === null || key.length === 0 ? [] : { key, partition }))
}

export type Partitioner = (key: Uint8Array, partitionCount: number) => number

/** The defaults of librdkafka, and of Sarama and kafka-go. */
const OTHER_PARTITIONERS: readonly Partitioner[] = [
  (key, count) => crc32(key) % count,
  (key, count) => Math.abs(key.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5 | 0) % count),
]

/** The common partitioner that explains all keys, preferably `partitionOfKey`. null if there is none. */
export function inferPartitioner(keys: readonly PlacedKey[], partitionCount: number): Partitioner | null {
  const explains = (partitioner: Partitioner): boolean =>
    keys.every(({ key, partition }) => partitioner(key, partitionCount) === partition)
  if (explains(partitionOfKey)) return partitionOfKey
  const distinctKeys = new Set(keys.map(({ key }) => key.toString('latin1'))).size
  return partitionCount ** distinctKeys >= MIN_ODDS ? (OTHER_PARTITIONERS.find(explains) ?? null) : null
}

/** `default`: the producer's own partitioner agrees with the sample. `unknown`: no common one does. */
type Placement = (key: Uint8Array) => number | 'default' | 'unknown'

function inferPlacement(records: readonly SampledRecord[], partitionCount: number): Placement {
  const keyed = withKeys(records)
  const partitioner = inferPartitioner(keyed, partitionCount)
  if (partitioner === partitionOfKey) return () => 'default'
  if (partitioner !== null) return (key) => partitioner(key, partitionCount)
  return (key) => keyed.find((record) => record.key.equals(key))?.partition ?? 'unknown'
}

export interface KeyPlacement {
  /** The partition in which the topic's producers put this key today. undefined selects the default partitioner. */
  readonly partitionOf: (key: Uint8Array) => number | undefined
  /** Like `partitionOf`, but `unknown` unless old records agree too, which they do not after partitions were added. */
  readonly tombstonePartitionOf: (key: Uint8Array) => number | undefined | 'unknown'
}

export function inferKeyPlacement({ partitionCount, records, oldest, failure }: TopicSample): KeyPlacement {
  const today = inferPlacement(records, partitionCount)
  const always = inferPlacement([...records, ...oldest], partitionCount)
  return {
    partitionOf(key) {
      const found = today(key)
      return typeof found === 'number' ? found : undefined
    },
    tombstonePartitionOf(key) {
      const found = failure === null ? always(key) : 'unknown'
      return found === 'default' ? undefined : found
    },
  }
}
