import { type EncryptionObserver, type RegistryConnection, readFailureCause } from '@ottla/base'
import { isThenable } from '../callbacks.ts'
import { KafkaError, toError } from '../errors.ts'
import type { Serde, Topic } from '../topic.ts'
import type { ConsumerRecord } from './record.ts'

/** The wait before a record is deserialized again after a registry or KMS outage. */
export const OUTAGE_BACKOFF_MS = 1000

/** Records with deserialized keys and values. */
export interface DeserializedRecords {
  /** The records before the first unreadable one. */
  readonly records: ConsumerRecord<unknown, unknown>[]
  /** The error of the first unreadable record. null if all records are readable. */
  readonly error: KafkaError | null
}

type MutableRecord = Omit<ConsumerRecord, 'key' | 'value'> & { key: unknown; value: unknown }

export function deserialize(
  topic: Topic<unknown, unknown>,
  raw: readonly ConsumerRecord[],
  registry: RegistryConnection | undefined,
  encryption?: EncryptionObserver,
): DeserializedRecords | Promise<DeserializedRecords> {
  const records: ConsumerRecord<unknown, unknown>[] = []
  const pending: Promise<void>[] = []
  let error: KafkaError | null = null
  const truncateAt = (index: number, reason: KafkaError): void => {
    if (index >= records.length && error !== null) return
    records.length = index
    error = reason
  }
  for (const [i, record] of raw.entries()) {
    const decoded: MutableRecord = { ...record }
    records.push(decoded)
    for (const part of ['key', 'value'] as const) {
      const bytes = record[part]
      if (bytes === null) continue
      try {
        const result = (topic[part] as Serde<unknown>).deserialize(bytes, {
          topic: topic.name,
          part,
          registry,
          headers: record.headers,
          encryption,
        })
        if (isThenable(result)) {
          const store = (value: unknown): void => {
            decoded[part] = value
          }
          pending.push(
            Promise.resolve(result).then(store, (cause: unknown) =>
              truncateAt(i, deserializationError(part, record, cause)),
            ),
          )
        } else {
          decoded[part] = result
        }
      } catch (cause) {
        truncateAt(i, deserializationError(part, record, cause))
      }
    }
    if (error !== null) break
  }
  return pending.length === 0 ? { records, error } : Promise.all(pending).then(() => ({ records, error }))
}

function deserializationError(
  part: 'key' | 'value',
  { topic, partition, offset }: ConsumerRecord,
  cause: unknown,
): KafkaError {
  const reason = toError(cause).message
  if (readFailureCause(cause) === 'setup') {
    return new KafkaError('INVALID_ARGUMENT', reason, { topic, partition, cause })
  }
  const message =
    `the ${part} of the record at offset ${offset} of topic "${topic}" partition ${partition} cannot be read: ${reason}. ` +
    `To skip this record, seek to offset ${offset + 1}.`
  return new KafkaError('INVALID_RECORD', message, { topic, partition, cause })
}
