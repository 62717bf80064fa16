/** Summarizes how the stored records of a topic are encoded and partitioned. */
import { type ConsumerRecord, type Kafka, KafkaError, type OffsetRange } from '@ottla/client'
import { fetchTopicRights, inferPartitioner, isBinaryKey, type Partitioner, rangesToSample } from '@ottla/platform'
import { findFramedKey, hasValueSchema, keySchemaOf, type SchemaPayload } from '@ottla/schema/frame'
import type { Caller } from '@ottla/service-kit'
import { GatewayError } from '../errors.ts'
import { readAt } from './read.ts'

const FETCH_BYTES = 64 * 1024
const RECORDS_PER_RANGE = 10
/** Longer keys are ignored, which bounds the size of a sample. */
const MAX_KEY_BYTES = 1024
const UNREADABLE_BATCH_CODE = 50_002

export interface TopicProfile {
  readonly partitionCount: number
  readonly isCompacted: boolean
  /** True if no sampled key is plain text. */
  readonly hasBinaryKeys: boolean
  /** True if all sampled values name a schema. */
  readonly hasValueSchemas: boolean
  /** The distinct results of `keySchemaOf`. */
  readonly keySchemas: readonly (string | undefined)[]
  /** The first and the last sampled key that begin with a schema id. */
  readonly exampleKeys: readonly SchemaPayload[]
  /** null if no known partitioner explains all sampled keys. */
  readonly partitioner: Partitioner | null
}

/** The quota that fetched records are charged to. */
export interface ReadMemory {
  readonly reserveRead: (bytes: number) => void
  releaseReads(): void
}

export interface SampleOptions {
  /** By default, only the newest records are read. */
  readonly includesOldest?: boolean
  readonly timeoutMs: number
}

interface SampledRecord {
  readonly key: Buffer | null
  readonly keySchema: string | undefined
  /** null for a tombstone. */
  readonly valueHasSchema: boolean | null
  readonly partition: number
}

/** Resolves to null if the topic is empty, or if the caller may not read it. Rejects if it cannot be read in time. */
export async function loadTopicProfile(
  caller: Caller,
  topic: string,
  memory: ReadMemory,
  { includesOldest = false, timeoutMs }: SampleOptions,
): Promise<TopicProfile | null> {
  const { kafka, cpu } = caller
  const deadline = kafka.engine.deadline(timeoutMs)
  // Attempting a read instead would put a denial into the broker's audit log for every write-only user.
  const rights = await deadline.within(fetchTopicRights(kafka, topic)).catch((error: unknown) => {
    if (error instanceof KafkaError && error.code === 'UNSUPPORTED_VERSION') return null
    throw error
  })
  if (rights === null || rights.isMissing || !rights.mayRead) return null
  const [{ partitionCount, hasOfflinePartitions, newest, oldest }, isCompacted] = await deadline.within(
    Promise.all([
      rangesToSample(kafka, topic, { totalTimeoutMs: timeoutMs, isolation: 'committed' }),
      rights.mayDescribeConfigs && fetchIsCompacted(kafka, topic, timeoutMs),
    ]),
  )
  let records: SampledRecord[] = []
  for (const range of includesOldest ? [...newest, ...oldest] : newest) {
    records = records.concat(await sampleRange(caller, range, memory, deadline.leftMs))
  }
  if (records.length > 0) return await cpu.run(() => ({ isCompacted, ...summarize(records, partitionCount) }))
  if (hasOfflinePartitions) throw new GatewayError(503, 'some partitions have no leader')
  return null
}

async function fetchIsCompacted(kafka: Kafka, name: string, totalTimeoutMs: number): Promise<boolean> {
  const options = { keys: ['cleanup.policy'], totalTimeoutMs }
  const [described] = await kafka.admin().configs.describe({ type: 'topic', name }, options)
  return described!.entries.some(({ value }) => value?.includes('compact'))
}

async function sampleRange(
  caller: Caller,
  range: OffsetRange,
  memory: ReadMemory,
  totalTimeoutMs: number,
): Promise<SampledRecord[]> {
  try {
    const options = { reserve: memory.reserveRead, totalTimeoutMs }
    const { records } = await readAt(caller, range, range.from, FETCH_BYTES, options)
    return records.slice(0, RECORDS_PER_RANGE).map(toSampledRecord)
  } catch (error) {
    // Otherwise, one corrupt batch would block the topic's tombstones for good.
    if (error instanceof GatewayError && error.code === UNREADABLE_BATCH_CODE) return []
    throw error
  } finally {
    memory.releaseReads()
  }
}

function toSampledRecord(record: ConsumerRecord): SampledRecord {
  const { key, value, headers, partition } = record
  const isUsable = key !== null && key.length > 0 && key.length <= MAX_KEY_BYTES
  return {
    // A view would retain the whole batch, and a pooled copy the whole pool.
    key: isUsable ? Buffer.from(new Uint8Array(key).buffer) : null,
    keySchema: keySchemaOf(record),
    valueHasSchema: value && hasValueSchema({ value, headers }),
    partition,
  }
}

function summarize(records: readonly SampledRecord[], partitionCount: number): Omit<TopicProfile, 'isCompacted'> {
  const keyed = records.flatMap(({ key, ...rest }) => (key === null ? [] : { key, ...rest }))
  const framed = keyed.flatMap(({ key }) => findFramedKey([{ key, headers: {} }], true) ?? [])
  const valueKinds = new Set(records.map(({ valueHasSchema }) => valueHasSchema))
  return {
    partitionCount,
    hasBinaryKeys: keyed.length > 0 && keyed.every(({ key, keySchema }) => keySchema !== undefined || isBinaryKey(key)),
    hasValueSchemas: valueKinds.has(true) && !valueKinds.has(false),
    keySchemas: [...new Set(keyed.map(({ keySchema }) => keySchema))],
    exampleKeys: framed.filter((_, index) => index === 0 || index === framed.length - 1),
    partitioner: inferPartitioner(keyed, partitionCount),
  }
}
