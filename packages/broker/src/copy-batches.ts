/** Reads of a log for code that keeps the bytes. Fetches send the log's own memory instead. */
import type { PartitionLog } from '@ottla/log'
import { ErrorCode } from '@ottla/protocol'
import type { Broker } from './broker.ts'

/**
 * Copies about `maxBytes` of whole batches below the high watermark, from the one that contains `offset`. The first batch is copied even if it is larger.
 * Resolves to null if the offset is outside of the log, or if the disk fails.
 */
export async function copyBatches(log: PartitionLog, offset: number, maxBytes: number): Promise<Buffer | null> {
  const reading = log.read(offset, maxBytes, { limitOffset: log.highWatermark })
  // Bytes from memory are valid only until the next `await`.
  const result = reading instanceof Promise ? await reading : reading
  if (result.errorCode !== ErrorCode.NONE) return null
  // The release gives the buffer of a file read back for the next read.
  result.retain()
  const bytes = Buffer.concat(result.chunks)
  result.release()
  return bytes
}

/** Like `copyBatches`, and also null if this broker does not lead the partition. It checks no permission and counts for no quota. */
export async function copyFromLeader(
  { replicas }: Broker,
  place: { readonly topic: string; readonly partition: number },
  offset: number,
  maxBytes: number,
): Promise<Buffer | null> {
  const replica = replicas.findByName(place.topic, place.partition)
  if (typeof replica === 'number' || !replica.isLeader || replica.log === null) return null
  return await copyBatches(replica.log, offset, maxBytes)
}
