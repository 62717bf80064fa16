import { setTimeout as pause } from 'node:timers/promises'
import type { TaskContext } from '../connector.ts'

const FIRST_PAUSE_MS = 300
const LONGEST_PAUSE_MS = 10_000

/** Calls `read` again, after growing pauses, while its failures can pass. */
export async function* reconnecting<T>(
  { signal, waits }: Pick<TaskContext<never>, 'signal' | 'waits'>,
  read: () => AsyncIterable<T>,
  canPass: (error: unknown) => boolean,
  system = 'the database',
): AsyncIterable<T> {
  for (let pauseMs = FIRST_PAUSE_MS; !signal.aborted; pauseMs = Math.min(pauseMs * 2, LONGEST_PAUSE_MS)) {
    try {
      for await (const records of read()) {
        pauseMs = FIRST_PAUSE_MS
        waits(null)
        yield records
      }
      return
    } catch (error) {
      if (signal.aborted) return
      const { message } = error as Error
      if (!canPass(error)) throw new Error(`${system} cannot be read: ${message}`, { cause: error })
      waits(message)
      await pause(pauseMs, undefined, { signal }).catch(() => {})
    }
  }
}
