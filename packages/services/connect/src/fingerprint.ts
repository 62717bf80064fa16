/**
 * A restore or a mirror copies records with their offsets into a log with another identity. Only the content of a
 * record can then tell whether two logs share their history up to an offset.
 */
import { createHash } from 'node:crypto'
import { type ConsumerRecord, type Kafka, readRanges } from '@ottla/client'
import type { TopicOffset } from './connector.ts'

/** 16 hexadecimal digits. They are stored in file names, ids and offsets, so the algorithm must not change. */
export function digestOf(parts: readonly (string | Uint8Array | null)[]): string {
  const hash = createHash('sha256')
  for (const part of parts) hash.update(`${part === null ? -1 : Buffer.byteLength(part)}:`).update(part ?? '')
  return hash.digest('hex').slice(0, 16)
}

export function fingerprintOf({ timestamp, key, value }: ConsumerRecord): string {
  return digestOf([String(timestamp), key, value])
}

/** Resolves to null if the log has no record at this offset. Rejects with a KafkaError, or when `signal` aborts. */
export async function fingerprintAt(kafka: Kafka, position: TopicOffset, signal: AbortSignal): Promise<string | null> {
  const { topic, partition, offset } = position
  const [end] = await kafka.admin().offsets.list([{ topic, partition }], 'end', { signal })
  if (offset >= end!.offset) return null
  let fingerprint: string | null = null
  await readRanges(
    kafka,
    [{ topic, partition, from: offset, to: offset + 1 }],
    async ([record]) => {
      if (record!.offset === offset) fingerprint = fingerprintOf(record!)
      return record!
    },
    { signal, isolationLevel: 'read_uncommitted', maxPartitionFetchBytes: 1, fetchMaxWaitMs: 0 },
  )
  signal.throwIfAborted()
  return fingerprint
}
