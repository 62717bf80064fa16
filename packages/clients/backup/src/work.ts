/** What the long operations share. */
import { batchSizeInBytes } from '@ottla/protocol'

export interface Observer {
  /** Called often. A new step begins at 0 again. */
  readonly onProgress?: (step: string, done: number, total: number) => void
  /** Called once for each thing that is not as it was in the source. */
  readonly onWarning?: (text: string) => void
}

const AT_ONCE = 8

/** Works on a few items at a time. After an error it begins no more, and rejects when the others have ended. */
export async function eachOf<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  const next = items.values()
  const errors: unknown[] = []
  const worker = async (): Promise<void> => {
    for (const item of next) {
      if (errors.length > 0) return
      await work(item).catch((error: unknown) => errors.push(error))
    }
  }
  await Promise.all(Array.from({ length: AT_ONCE }, worker))
  if (errors.length > 0) throw errors[0]
}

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
