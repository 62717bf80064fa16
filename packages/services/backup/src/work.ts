/** What the long operations share. */
import { batchSizeInBytes } from '@ottla/protocol'

export interface Observer {
  /** Called often. A new step begins at 0 again. */
  readonly onProgress?: (step: string, done: number, total: number) => void
  /** Called once for each thing that is not as it was in the source. */
  readonly onWarning?: (text: string) => void
}

/** How many partitions, groups or objects are processed at a time. */
export const CONCURRENCY = 8

/** Begins a step. The result adds to its progress. */
export function stepOf({ onProgress }: Observer, step: string, total: number): (amount: number) => void {
  let done = 0
  onProgress?.(step, 0, total)
  return (amount) => onProgress?.(step, (done += amount), total)
}

/** `bytes` must be whole batches. */
export function* batchesOf(bytes: Buffer): Generator<Buffer> {
  for (let at = 0, size = 0; at < bytes.length; at += size) {
    size = batchSizeInBytes(bytes, at)
    yield bytes.subarray(at, at + size)
  }
}

export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)
export const nameOf = ({ topic, partition }: { topic: string; partition: number }): string => `${topic}-${partition}`
export const timeText = (ms: number): string => new Date(ms).toISOString()
