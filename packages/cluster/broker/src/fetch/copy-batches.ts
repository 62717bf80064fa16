/** Reads of a log for code that is not a fetch. */
import type { PartitionLog, ReadResult } from '@ottla/log'
import { ErrorCode } from '@ottla/protocol'
import type { Broker } from '../broker.ts'

/** Whole batches in the log's own memory. They are valid until `release`, which the reader must call once. */
export type HeldBatches = Pick<ReadResult, 'chunks' | 'release'>

/**
 * Copies about `maxBytes` of whole batches below the high watermark, from the one that contains `offset`. The first batch is copied even if it is larger.
 * Resolves to null if the offset is outside of the log, or if the disk fails.
 */
export async function copyBatches(log: PartitionLog, offset: number, maxBytes: number): Promise<Buffer | null> {
  const held = await holdBatches(log, offset, maxBytes)
  if (held === null) return null
  const bytes = Buffer.concat(held.chunks)
  held.release()
  return bytes
}

/**
 * Like `copyBatches`, but without the copy. It checks no permission and counts for no quota. Also null if this broker does not lead the partition, or
 * has no records at `offset`. A leader that is cut off from the others does not know that a new leader has more records.
 */
export async function holdFromLeader(
  { replicas }: Broker,
  place: { readonly topic: string; readonly partition: number },
  offset: number,
  maxBytes: number,
): Promise<HeldBatches | null> {
  const replica = replicas.findByName(place.topic, place.partition)
  if (typeof replica === 'number' || !replica.isLeader || replica.log === null) return null
  if (offset >= replica.log.highWatermark) return null
  return await holdBatches(replica.log, offset, maxBytes)
}

async function holdBatches(log: PartitionLog, offset: number, maxBytes: number): Promise<HeldBatches | null> {
  const reading = log.read(offset, maxBytes, { limitOffset: log.highWatermark })
  // Without `retain`, bytes from memory are valid only until the next `await`.
  const result = reading instanceof Promise ? await reading : reading
  if (result.errorCode !== ErrorCode.NONE) return null
  result.retain()
  return result
}
