/** Log reads outside the fetch path. */
import type { PartitionLog } from '@ottla/log'
import { ErrorCode } from '@ottla/protocol'

/**
 * Copies about `maxBytes` of whole batches below the high watermark, from the one that contains `offset`. The first
 * batch is copied even if it is larger. Resolves to null if the offset is outside of the log, or if the disk fails.
 */
export async function copyBatches(log: PartitionLog, offset: number, maxBytes: number): Promise<Buffer | null> {
  const reading = log.read(offset, maxBytes, { limitOffset: log.highWatermark })
  // Bytes from memory are valid only until the next `await`.
  const result = reading instanceof Promise ? await reading : reading
  if (result.errorCode !== ErrorCode.NONE) return null
  result.retain()
  const bytes = Buffer.concat(result.chunks)
  result.release()
  return bytes
}
