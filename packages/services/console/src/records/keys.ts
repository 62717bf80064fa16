/** Writes keys as the topic's own producers do. Other bytes, or another partition, would make a different key. */
import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import type { ProducerRecord } from '@ottla/client'
import { hasBinaryKeys, inferKeyPlacement, type TopicSample } from '@ottla/platform'
import { findFramedKey, sharesKeySchema } from '@ottla/schema/frame'
import { ApiError, type Call } from '../http/route.ts'
import type { KeyFormat } from '../record-types.ts'
import { newestSchema } from './schema-writer.ts'

const COPY_ADVICE =
  'Open a record with this key and copy it or write its tombstone, or choose another encoding for the key'

export interface KeySchemas {
  /** In order of preference. Empty if keys are plain text. */
  readonly ids: readonly number[]
  /** A stored key with the first schema. */
  readonly example?: Uint8Array
}

/**
 * Finds the schemas for a key that was entered as text. A key's bytes include the schema id, so the id of the latest
 * records precedes the latest version. Rejects with ApiError 400 if text cannot become a valid key.
 */
export async function resolveKeySchemas(call: Call, topic: string, sample: TopicSample): Promise<KeySchemas> {
  requireSample(sample)
  const latest = await newestSchema(call.registry, topic, 'key')
  const latestIds = latest.id === null ? [] : [latest.id]
  const framed = findFramedKey(sample.records, latest.id !== null)
  if (framed !== undefined) {
    const { schema } = framed.frame
    if (framed.isInHeader || !('id' in schema)) throw refusal(`The keys of ${topic} name their schema in a header`)
    if (call.registry === null || latest.isUnknown) {
      throw refusal(`The keys of ${topic} have a schema, but ${latest.problem!}`)
    }
    return { ids: [...new Set([schema.id, ...latestIds])], example: new Uint8Array(framed.bytes) }
  }
  if (latest.id !== null) return { ids: latestIds }
  if (hasBinaryKeys(sample)) throw refusal(`The keys of ${topic} are binary, not text`)
  if (latest.isUnknown && sample.records.every(({ key }) => key === null) && (await hasRegistry(call))) {
    throw new ApiError(
      503,
      'INVALID_KEY',
      `The console cannot check whether the keys of ${topic} have a schema: ${latest.problem!.replace(/\.$/, '')}. Try again, or choose another encoding for the key`,
    )
  }
  return { ids: [] }
}

/** Without either sign, the console has only tried a registry's default address. */
async function hasRegistry({ isRegistryConfigured, watcher }: Call): Promise<boolean> {
  return isRegistryConfigured === true || (await watcher.latest()).topics.has(SCHEMAS_TOPIC)
}

/** Throws ApiError 400 if the key of a tombstone, which was entered as text, could be stored with other bytes. */
export function checkTombstoneKeys(topic: string, records: readonly ProducerRecord[], sample: TopicSample): void {
  const sampled = [...sample.records, ...sample.oldest]
  if (records.every(({ key, value }) => value != null || sharesKeySchema(sampled, Buffer.from(key!)))) return
  throw refusal(`Some keys of ${topic} have another schema version or none, so this tombstone could miss its key`)
}

/** Describes how `resolveKeySchemas` would treat a key. */
export async function describeKeyFormat(call: Call, topic: string, sample: TopicSample): Promise<KeyFormat> {
  try {
    return { schemaId: (await resolveKeySchemas(call, topic, sample)).ids[0] ?? null, problem: null }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return { schemaId: null, problem: error.message }
  }
}

/** Sends keyed records without a partition to the one in which the topic's producers put their key. */
export function placeByKey(topic: string, records: readonly ProducerRecord[], sample: TopicSample): ProducerRecord[] {
  const { partitionOf, tombstonePartitionOf } = inferKeyPlacement(sample)
  return records.map((record) => {
    const { key, value, partition } = record
    if (key == null || partition !== undefined) return record
    requireSample(sample)
    const found = (value == null ? tombstonePartitionOf : partitionOf)(Buffer.from(key))
    if (found !== 'unknown') return found === undefined ? record : { ...record, partition: found }
    const message = `The keys of ${topic} follow no known partitioner, or partitions were added, so this tombstone could miss its key. Specify the partition, or open a record with this key and write its tombstone`
    throw new ApiError(400, 'UNKNOWN_PARTITIONER', message)
  })
}

/** Throws ApiError 503 if the topic could not be read. */
export function requireSample({ failure }: TopicSample): void {
  if (failure === null) return
  throw new ApiError(503, 'UNAVAILABLE', `The console could not inspect the topic's keys: ${failure}. Try again`)
}

function refusal(problem: string): ApiError {
  return new ApiError(400, 'INVALID_KEY', `${problem.replace(/\.$/, '')}. ${COPY_ADVICE}`)
}
