/** Chooses the schema of a typed key, and refuses records that conflict with those that the topic stores. */
import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import { KafkaError } from '@ottla/client'
import {
  type CheckedWrite,
  findOrderConflict,
  findWriteConflict,
  inspectStoredRecords,
  type StoredRecords,
  type WriteConflict,
} from '@ottla/platform'
import { ApiError, type Call } from '../http/route.ts'
import type { KeyFormat, TopicSchema } from '../record-types.ts'
import { newestSchema } from './schema-writer.ts'

const COPY_ADVICE = 'Open a record with this key and copy it or write its tombstone'
const REFUSALS: Readonly<Record<WriteConflict['kind'], readonly [code: string, remedy: string]>> = {
  text: ['INVALID_KEY', `${COPY_ADVICE}, or choose another encoding for the key`],
  key: ['INVALID_KEY', `${COPY_ADVICE}, or choose another encoding for the key`],
  partition: ['UNKNOWN_PARTITIONER', `${COPY_ADVICE}, or specify the partition`],
  message: ['INVALID_RECORD', 'Specify the Protobuf message'],
}

/** The latest version of TOPIC-key. Rejects with ApiError 503 if the cluster's registry cannot tell. */
export async function fetchKeySchema(call: Call, topic: string): Promise<TopicSchema> {
  const latest = await newestSchema(call.registry, topic, 'key')
  if (!latest.isUnknown || !(await hasRegistry(call))) return latest
  throw new ApiError(
    503,
    'INVALID_KEY',
    `The console cannot check whether the keys of ${topic} have a schema: ${latest.problem!.replace(/\.$/, '')}. Try again, or choose another encoding for the key`,
  )
}

/** Without either sign, the console has only tried a registry's default address. */
async function hasRegistry({ isRegistryConfigured, watcher }: Call): Promise<boolean> {
  return isRegistryConfigured === true || (await watcher.latest()).topics.has(SCHEMAS_TOPIC)
}

/** Describes how a typed key would be written. */
export async function describeKeyFormat(call: Call, topic: string): Promise<KeyFormat> {
  try {
    const { id } = await fetchKeySchema(call, topic)
    const isBinary = id === null && (await inspect(call, topic))?.hasBinaryKeys === true
    const problem = `The keys of ${topic} are binary or have a schema, but the subject ${topic}-key was not found`
    return { schemaId: id, problem: isBinary ? problem : null }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    return { schemaId: null, problem: error.message }
  }
}

/** Rejects with ApiError 400 for a conflict, or 503 if the topic cannot be read. */
export async function refuseConflicts(call: Call, topic: string, writes: readonly CheckedWrite[]): Promise<void> {
  const isExplicit = ({ key, partition, keyEncoding, valueEncoding }: CheckedWrite): boolean =>
    valueEncoding !== 'PROTOBUF' && (key === null || (keyEncoding === 'exact' && partition !== undefined))
  if (writes.every(isExplicit)) return
  const stored = await inspect(call, topic)
  for (const write of writes) {
    const conflict = findWriteConflict(stored, write) ?? findOrderConflict(stored, write)
    if (conflict === null) continue
    const [code, remedy] = REFUSALS[conflict.kind]
    throw new ApiError(400, code, `In ${topic}, ${conflict.problem}. ${remedy}`)
  }
}

function inspect({ kafka }: Call, topic: string): Promise<StoredRecords | null> {
  return inspectStoredRecords(kafka, topic).catch((error: unknown) => {
    if (!(error instanceof KafkaError)) throw error
    const message = `The console could not inspect the topic's records: ${error.message}. Try again`
    throw new ApiError(503, 'UNAVAILABLE', message)
  })
}
