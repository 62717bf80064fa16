/** Progress reporting and helpers for backup, verification and restore. */
import { batchSizeInBytes } from '@ottla/protocol'

export interface ProgressObserver {
  /** Called frequently. `done` restarts at 0 with each step. */
  readonly onProgress?: (step: string, done: number, total: number) => void
  /** Called once for each deviation from the source. */
  readonly onWarning?: (text: string) => void
}

export interface TransferOptions extends ProgressObserver {
  /** Limits the average rate at which records are written to or read from the store. Default: unlimited. */
  readonly bytesPerSecond?: number | undefined
}

/** How many partitions, groups or objects are processed at a time. */
export const CONCURRENCY = 8

/** Returns a function that advances the step's progress. */
export function startStep({ onProgress }: ProgressObserver, step: string, total: number): (amount: number) => void {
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
export const partitionName = ({ topic, partition }: { topic: string; partition: number }): string =>
  `${topic}-${partition}`
export const formatTime = (ms: number): string => new Date(ms).toISOString()
